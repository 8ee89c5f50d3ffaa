using Akka.Actor;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Protocol.Messages;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Tests.Leadership.Registers;

/// <summary>Nodes with real disks keep registers while holders come and go.</summary>
public sealed class RegisterFleetSpecs : IAsyncLifetime
{
    private static readonly string[] Three = ["m:1", "m:2", "m:3"];

    private readonly AuthorityFleet _fleet = AuthorityFleet.Of();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    private AuthorityNode[] Start(params string[] names)
    {
        var nodes = names.Select(name => _fleet.Start(name, Three)).ToArray();
        foreach (var node in nodes)
            Link(node);
        return nodes;
    }

    private void Link(AuthorityNode node)
    {
        foreach (var other in Three.Where(other => other != node.Name))
        {
            node.Link(other);
            _fleet.Find(other)?.Link(node.Name);
        }
    }

    private async Task<AuthorityNode> HolderAsync(AuthorityNode[] nodes)
    {
        await _fleet.PassUntilAsync(() => nodes.Any(node => node.Gate.Epoch is not null), "one holds authority");
        return nodes.First(node => node.Gate.Epoch is not null);
    }

    private static async Task<Reply> AskAsync(AuthorityNode node, RegisterRequest request) =>
        (await node.Authority.Ask<LeadershipQueries.RegisterAnswer>(new LeadershipQueries.Register(request), Eventually.Limit)).Reply;

    /// <summary>Asks whoever holds authority until one of them answers with what a register says.</summary>
    private async Task<RegisterReply> SayAsync(AuthorityNode[] nodes, RegisterRequest request)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        RegisterReply? said;
        Reply reply;
        while (!RegisterReply.TryRead(reply = await AskAsync(await HolderAsync(nodes), request), out said, out _))
            Assert.False(limit.IsCancellationRequested, $"never answered, but {reply}");
        return said!;
    }

    private Task HasAsync(AuthorityNode node, string value) => _fleet.PassUntilAsync(
        () => node.Registers.Load() is Stored<RegisterReplica>.Found found && found.Value.Registers.Values.Any(register => register.Value == value), $"{node.Id} has {value}");

    /// <summary>Returns a condition that keeps asking the current leader, because the moving clock can end an epoch.</summary>
    private static Func<bool> IsRefused(AuthorityNode[] nodes, VoterChangeRequest request, string reason)
    {
        Task<Reply>? reply = null;
        return () =>
        {
            if (reply is { IsCompletedSuccessfully: true, Result.Msg: { } text } && text.Contains(reason, StringComparison.Ordinal))
                return true;
            if (reply is not { IsCompleted: false } && nodes.FirstOrDefault(node => node.Gate.Epoch is not null) is { } leader)
                reply = leader.AskAsync(new LeadershipQueries.ChangeVoters(request, "10.0.0.9"));
            return false;
        };
    }

    private static RegisterRequest Set(string name, long revision, string value) => new(name) { Revision = revision, Value = value };

    [Fact]
    public async Task A_sole_manager_keeps_its_registers_across_a_restart()
    {
        var node = _fleet.Start("m:1", ["m:1"]);
        Assert.Equal(new RegisterReply(1, "v"), await SayAsync([node], Set("x", 0, "v")));
        await _fleet.KillAsync(node);

        var back = _fleet.Start("m:1", ["m:1"]);

        Assert.Equal(new RegisterReply(1, "v"), await SayAsync([back], new RegisterRequest("x")));
        Assert.Equal(new RegisterReply(1, "v", IsConflict: true), await SayAsync([back], Set("x", 0, "other")));
    }

    [Fact]
    public async Task A_sole_manager_that_lost_its_ballot_serves_registers_written_at_a_higher_epoch()
    {
        var node = _fleet.Start("m:1", ["m:1"]);
        _ = await SayAsync([node], Set("x", 0, "v"));
        await _fleet.KillAsync(node);
        node = _fleet.Start("m:1", ["m:1"]);
        _ = await SayAsync([node], new RegisterRequest("x")); // at a second epoch
        await _fleet.KillAsync(node);
        File.Delete(node.Ballots.FilePath);

        var back = _fleet.Start("m:1", ["m:1"]);

        Assert.Equal(new RegisterReply(1, "v"), await SayAsync([back], new RegisterRequest("x")));
    }

    [Fact]
    public async Task After_a_handover_the_new_leader_serves_the_registers_and_the_old_leader_refuses()
    {
        var nodes = Start(Three);
        Assert.Equal(new RegisterReply(1, "v"), await SayAsync(nodes, Set("x", 0, "v")));
        var first = await HolderAsync(nodes);
        var next = nodes.First(node => node != first);

        var moved = await first.MoveAsync(next);

        Assert.True(moved.IsDone, $"{moved}");
        Assert.Equal(FailureCode.NotAuthority, (await AskAsync(first, new RegisterRequest("x"))).Code);
        Assert.Equal(new RegisterReply(2, "w"), await SayAsync([next], Set("x", 1, "w")));
    }

    [Fact]
    public async Task A_voter_recovers_damaged_registers_and_the_fleet_then_survives_losing_another_voter()
    {
        var nodes = Start(Three);
        Assert.Equal(new RegisterReply(1, "v"), await SayAsync(nodes, Set("x", 0, "v")));
        var holder = await HolderAsync(nodes);
        var (lost, other) = (nodes.First(node => node != holder), nodes.Last(node => node != holder));
        await _fleet.KillAsync(lost);
        await File.WriteAllTextAsync(lost.Registers.FilePath, "damaged");

        var back = _fleet.Start(lost.Name, Three);
        Link(back);

        await HasAsync(back, "v");
        await _fleet.HasLoggedAsync("this voter recovers them from the other voters");
        Assert.True(File.Exists(back.Registers.FilePath + ".damaged-1"));
        await _fleet.KillAsync(other);
        Assert.Equal(new RegisterReply(2, "w"), await SayAsync([holder, back], Set("x", 1, "w")));
    }

    [Fact]
    public async Task A_voter_that_lost_its_disk_recovers_the_registers_after_readmission()
    {
        var nodes = Start(Three);
        Assert.Equal(new RegisterReply(1, "v"), await SayAsync(nodes, Set("x", 0, "v")));
        var holder = await HolderAsync(nodes);
        var lost = nodes.First(node => node != holder);
        await _fleet.KillAsync(lost);
        Directory.Delete(Path.GetDirectoryName(lost.Registers.FilePath)!, recursive: true);
        var back = _fleet.Start(lost.Name, Three);
        Link(back);
        await Eventually.HoldsAsync(() => back.Gate.Newest?.State.Voter!.NeedsReadmission == true, "it is known by its earlier ballot");
        Assert.False(File.Exists(back.Registers.FilePath));

        _ = back.AskAsync(new LeadershipQueries.Readmit(new ReadmitRequest(), "10.0.0.9"));

        await HasAsync(back, "v");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_leader_without_complete_replicas_names_the_voter_that_it_waits_for_until_that_is_back_or_left_out(bool isLeftOut)
    {
        var nodes = Start(Three);
        await SayAsync(nodes, Set("x", 0, "v"));
        await HasAsync(nodes[2], "v");
        foreach (var node in nodes)
            await _fleet.KillAsync(node);
        File.Delete(nodes[0].Registers.FilePath);
        File.Delete(nodes[1].Registers.FilePath);

        nodes = Start("m:1", "m:2");

        const string Reason = "because the leader waits for m:3.";
        await _fleet.PassUntilAsync(() => _fleet.Log.Any(line => line.Contains(Reason, StringComparison.Ordinal)), "the leader has warned");
        await _fleet.PassUntilAsync(IsRefused(nodes, new VoterChangeRequest("m:3", Adds: false), Reason), "a removal names the cause");

        if (isLeftOut)
            Assert.True((await nodes[0].AskAsync(new LeadershipQueries.Force(new ForceAuthorityRequest(["m:1", "m:2"]), "10.0.0.9"))).IsDone);
        else
            nodes = [.. nodes, .. Start("m:3")];
        Assert.Equal(isLeftOut ? null : "v", (await SayAsync(nodes, new RegisterRequest("x"))).Value);
        await Eventually.HoldsAsync(() => nodes.All(node => node.Gate.RegistersProblem is null), "the problem has ended");
    }

    [Fact]
    public async Task The_last_surviving_voter_serves_the_registers_after_force_authority()
    {
        var nodes = Start(Three);
        Assert.Equal(new RegisterReply(1, "v"), await SayAsync(nodes, Set("x", 0, "v")));
        var left = nodes[2];
        await HasAsync(left, "v");
        await _fleet.KillAsync(nodes[0]);
        await _fleet.KillAsync(nodes[1]);

        var forced = await left.AskAsync(new LeadershipQueries.Force(new ForceAuthorityRequest([left.Name]), "10.0.0.9"));

        Assert.True(forced.IsDone, $"{forced}");
        Assert.Equal(new RegisterReply(2, "w"), await SayAsync([left], Set("x", 1, "w")));
    }
}
