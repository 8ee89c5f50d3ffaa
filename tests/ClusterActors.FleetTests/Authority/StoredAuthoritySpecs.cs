using ClusterActors.Client;

namespace ClusterActors.FleetTests.Authority;

/// <summary>What a server keeps about authority is lost, damaged, or cannot be written.</summary>
public sealed class StoredAuthoritySpecs(FleetOfThree fleet) : AuthoritySpecs(fleet.Fleet), IClassFixture<FleetOfThree>
{
    // Becomes the node with its data directory, which it finds as it is, on a disk without any room.
    private const string WithFullDisk =
        "cp -r \"$0\" \"$0.kept\" && mount -t tmpfs -o size=64k none \"$0\" && cp -r \"$0.kept/.\" \"$0\" && rm -r \"$0.kept\" && { cat /dev/zero > \"$0/filler\" 2>/dev/null; exec \"$@\"; }";

    [Fact]
    public async Task The_fleet_elects_a_leader_after_all_nodes_are_killed_and_restarted()
    {
        await Task.WhenAll(Cluster.Members.Select(member => member.KillAsync()));

        await Cluster.HealAsync();

        await Load.IsServedAsync(Epoch);
        await Load.AssertAllWasInOrderAsync();
    }

    [Fact]
    public async Task A_voter_whose_ballot_is_corrupt_is_excluded_until_it_is_readmitted()
    {
        var victim = Cluster.AnotherThan(Holder);
        await victim.KillAsync();
        var bytes = await File.ReadAllBytesAsync(victim.Ballot);
        for (var i = bytes.Length / 3; i < bytes.Length / 2; i++)
            bytes[i] ^= 0x11;
        await File.WriteAllBytesAsync(victim.Ballot, bytes);

        await victim.StartAsync();

        await HasLoggedAsync(victim, "cannot be used");
        await IsReadmittedAsync(victim);
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_voter_whose_ballot_is_missing_is_excluded_until_it_is_readmitted()
    {
        var victim = Cluster.AnotherThan(Holder);
        await victim.KillAsync();
        File.Delete(victim.Ballot);

        await victim.StartAsync();

        await HasLoggedAsync(victim, "knows an earlier ballot of it, which was lost");
        await IsReadmittedAsync(victim);
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_voter_with_an_unusable_data_directory_does_not_start_and_the_others_elect_a_leader()
    {
        var victim = Cluster.AnotherThan(Holder);
        await victim.KillAsync();
        Directory.Move(victim.Folder, victim.Folder + ".aside");
        await File.WriteAllTextAsync(victim.Folder, "not a directory");

        victim.Launch();
        Assert.Equal(3, await victim.EndAsync());
        Assert.Contains("(dataDirectory), cannot be used", victim.Newest, StringComparison.Ordinal);
        await IsDoneWithoutAsync(victim);

        File.Delete(victim.Folder);
        Directory.Move(victim.Folder + ".aside", victim.Folder);
        await VotesAsync(victim);
    }

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task The_other_voters_elect_a_leader_when_the_disk_of_one_is_full()
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        var victim = Cluster.AnotherThan(Holder);
        await victim.KillAsync();
        victim.Outer = ["unshare", "--mount", "sh", "-c", WithFullDisk, victim.Folder];

        await victim.StartAsync();
        victim.Outer = [];
        await IsDoneWithoutAsync(victim);
        await HasLoggedAsync(victim, "cannot be written");

        await victim.KillAsync();
        await VotesAsync(victim);
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task A_worker_that_lost_its_fence_queries_the_voters_and_obeys_the_leader_again()
    {
        var worker = Cluster.Workers[0];
        await worker.KillAsync();
        File.Delete(worker.Fence);
        var newer = (await HandOverAsync(Cluster.AnotherThan(Holder))).Epoch!.Value;

        await worker.StartAsync();

        // On a busy machine, another election may follow the handover.
        await Load.IsServedAsync(Epoch);
        await Eventually.HoldsAsync(
            () => AuditTrail.NewestEpoch(worker.Newest.Split('\n')) >= newer, () => $"{worker.Node} obeys epoch {newer} or a later one\n{worker.Newest}");
        await HasLoggedAsync(worker, "the highest that a majority of the voters reported");
        Assert.True(File.Exists(worker.Fence));
        await Load.AssertAllWasInOrderAsync();
    }

    private async Task IsReadmittedAsync(FleetMember victim)
    {
        await Load.IsServedAsync();
        await using (var operators = new ManagerClient([victim.Address]))
            await operators.ReadmitAsync("spec");
        await VotesAsync(victim);
    }

    /// <summary>The others elect each other.</summary>
    private async Task IsDoneWithoutAsync(FleetMember victim)
    {
        await Load.IsServedAsync();
        var target = Cluster.Voters.Single(voter => voter != victim && voter != Holder);
        Assert.Equal(target.Address, (await HandOverAsync(target)).Address);
        await Load.IsServedAsync(Epoch);
    }

    /// <summary>It makes the majority when another is killed.</summary>
    private async Task VotesAsync(FleetMember victim)
    {
        await Cluster.HealAsync();
        var (holder, epoch) = await Cluster.HolderAsync();
        if (holder == victim)
        {
            holder = Cluster.AnotherThan(victim);
            epoch = (await HandOverAsync(holder)).Epoch!.Value;
        }

        await holder.KillAsync();
        await Load.IsServedAsync(epoch);
        await Load.AssertAllWasInOrderAsync();
    }

    private static Task HasLoggedAsync(FleetMember member, string words) =>
        Eventually.HoldsAsync(() => member.Newest.Contains(words, StringComparison.Ordinal), () => $"{member.Node} says \"{words}\"\n{member.Newest}");
}
