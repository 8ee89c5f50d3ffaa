using ClusterActors.Rooms.Tests;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Life;

/// <summary>Takes a fleet of processes through the starts, stops, kills and freezes that a seed chooses, while clients check its guarantees.</summary>
[Trait("Category", "Gate")]
public sealed class FleetLifeSpecs(PostgreSqlServer server, ITestOutputHelper output) : IClassFixture<PostgreSqlServer>
{
    private const int SoakEpisodes = 6;

    private readonly LifeJournal _journal = new();

    public static TheoryData<int> SoakSeeds => [.. LifePlan.SelectedSeeds(defaultCount: 8)];

    // The plan is spelled out, so that a change of LifePlan cannot take these episodes out of CI unnoticed.
    [SkippableTheory]
    [InlineData(168, "Stop 3+1+2+0, back as Same")] // a manager and three workers with a handler
    [InlineData(214, "Stop 1+3+0+2, back as AddressOfAnother")] // hubs on the embedded store
    [InlineData(261, "Stop 0+2+1, back as NewName")] // a handler on PostgreSQL
    [InlineData(263, "Kill 0, back as NewName", "Freeze 2+0, back as Same")] // hubs on PostgreSQL
    public Task A_short_life_loses_nothing_and_doubles_nothing(int seed, params string[] episodes)
    {
        var plan = LifePlan.Of(seed, episodes.Length);
        Assert.Equal(episodes, plan.Episodes.Select(episode => $"{episode}"));
        return LiveAsync(plan, waitsUntilForgotten: false);
    }

    [SkippableTheory]
    [MemberData(nameof(SoakSeeds))]
    [Trait("Category", "Soak")]
    public Task A_long_life_loses_nothing_doubles_nothing_and_leaves_nothing_behind(int seed) =>
        LiveAsync(LifePlan.Of(seed, SoakEpisodes), waitsUntilForgotten: true);

    private async Task LiveAsync(LifePlan plan, bool waitsUntilForgotten)
    {
        Requires.Linux("signals and /proc");
        await using var fleet = new LifeFleet(plan, plan.IsOnPostgreSql ? await server.CreateSchemaAsync() : null, _journal);
        await using var load = new LifeLoad(fleet, _journal);
        using var checks = new LifeChecks(fleet, _journal);
        try
        {
            _journal.Step($"{plan}");
            fleet.LaunchAll();
            await HealsAsync();
            foreach (var episode in plan.Episodes)
            {
                await using var players = new LifePlayers(fleet, _journal);
                if (episode.Fault == Fault.Stop)
                    await players.JoinAsync(episode.Victims.Select(index => fleet.Nodes[index]));
                await new ProcessFaults(fleet, _journal).SufferAsync(episode);
                await HealsAsync();
                await players.AssertSavedOnceAsync();
            }

            if (waitsUntilForgotten)
            {
                load.AsksFormerNames = false;
                await load.PresenceIsCompleteAsync();
                await checks.HasForgottenAsync();
                await HealsAsync();
            }

            _journal.AssertNoViolation();
        }
        finally
        {
            output.WriteLine($"{_journal}");
        }

        async Task HealsAsync()
        {
            await load.WorksAsync();
            await checks.IsHealthyAsync();
            _journal.Step("  healthy");
        }
    }
}
