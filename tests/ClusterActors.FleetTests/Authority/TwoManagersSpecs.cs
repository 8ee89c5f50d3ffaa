using ClusterActors.Client;

namespace ClusterActors.FleetTests.Authority;

/// <summary>Fleets of two managers, with and without a third that votes.</summary>
public static class TwoManagersSpecs
{
    [Trait("Category", "Soak")]
    public sealed class WithAWitness
    {
        [Fact]
        public async Task The_other_manager_takes_over_when_either_manager_is_killed()
        {
            await using var fleet = new VotingFleet(managers: 2, workers: 2, hasWitness: true, settings: Timing.Short);
            await fleet.HealAsync();
            await using var load = fleet.Load();
            for (var turn = 0; turn < 2; turn++)
            {
                await fleet.HealAsync();
                var (holder, epoch) = await fleet.HolderAsync();
                await load.IsServedAsync();

                await holder.KillAsync();

                await load.IsServedAsync(epoch);
                Assert.NotEqual(holder, (await fleet.HolderAsync(epoch)).Member);
            }

            await load.AssertAllWasInOrderAsync();
        }
    }

    [Trait("Category", "Soak")]
    public sealed class WithoutAWitness
    {
        [Fact]
        public async Task The_surviving_manager_reports_the_lost_majority_and_leads_after_force_authority()
        {
            await using var fleet = new VotingFleet(managers: 2, workers: 1, settings: Timing.Short);
            await fleet.HealAsync();
            await using var load = fleet.Load();
            await load.IsServedAsync();
            var (holder, epoch) = await fleet.HolderAsync();
            var left = fleet.AnotherThan(holder);

            await holder.KillAsync();

            await StatusSaysAsync(left, "1 of 2 voters can be reached and 2 are needed");
            await using (var operators = new ManagerClient([left.Address]))
                await operators.ForceAuthorityAsync([left.Address], "spec");
            await load.IsServedAsync(epoch);
            var (next, newer) = await fleet.HolderAsync(epoch);
            Assert.Equal(left, next);

            await holder.StartAsync();

            await Eventually.HoldsAsync(
                async () => await Fleet.ViewAsync(holder.Address) is { } view && view.Holder == left.Address.ToString() && view.Voters.Count == 1,
                () => $"{holder.Node} follows\n{holder.Newest}");
            await load.IsServedAsync(newer - 1);
            await load.AssertAllWasInOrderAsync();
        }

        private static Task StatusSaysAsync(FleetMember manager, string words)
        {
            var seen = "";
            return Eventually.HoldsAsync(
                async () =>
                {
                    await using var status = NodeProcess.Start("status", "--manager", manager.Address.ToString());
                    await status.EndAsync();
                    seen = status.Output;
                    return seen.Contains(words, StringComparison.Ordinal);
                },
                () => $"\"{words}\" in {seen}");
        }
    }
}
