using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>Several nodes decide who commands: elections, handovers, takeovers, and what operators are told of them.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class AuthorityFleetSpecs : IAsyncLifetime
{
    private static readonly string[] Three = ["m:1", "m:2", "m:3"];

    private readonly AuthorityFleet _fleet = AuthorityFleet.Of();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    /// <summary>Three managers, of which one holds authority; that one first.</summary>
    private async Task<AuthorityNode[]> ManagersAsync()
    {
        var nodes = Three.Select(name => _fleet.Start(name, Three)).ToArray();

        // Whoever was started first found nobody to dial.
        foreach (var node in nodes)
        {
            foreach (var other in nodes.Where(other => other != node))
                node.Link(other.Name);
        }

        return await OrderAsync(nodes);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(60)]
    public async Task The_voters_adopt_a_new_lease_when_the_last_one_has_restarted_with_it(int seconds)
    {
        var (nodes, before) = (await ManagersAsync(), _fleet.Lease);

        // A first leader that ends before a majority has its registers looks like a loss of disks to the next one.
        await _fleet.PassUntilAsync(() => nodes.Any(node => node.Gate.Registers is not null), "the leader serves the registers");
        _fleet.Lease = TimeSpan.FromSeconds(seconds);

        for (var i = nodes.Length - 1; i >= 0; i--)
        {
            Assert.All(nodes, node => Assert.Equal(before, node.Gate.Newest!.State.Settings.Lease));
            await _fleet.KillAsync(nodes[i]);
            var started = nodes[i] = _fleet.Start(nodes[i].Name, Three);
            foreach (var other in nodes.Where(other => other != started))
            {
                started.Link(other.Name);
                other.Link(started.Name);
            }

            await Eventually.HoldsAsync(() => started.Gate.Newest is not null, "the voter has started");
        }

        await _fleet.PassUntilAsync(
            () => nodes.Any(node => node.Gate.Registers is not null)
                && nodes.All(node => node.Gate.Newest!.State.Voter is { Pending: null, Ballot: var ballot } && ballot.Voters.Lease == _fleet.Lease
                    && ballot.LongestLease == _fleet.Lease),
            "a leader acts, and every ballot has the new lease alone");
        Assert.DoesNotContain(_fleet.Log, line => line.Contains("still had all registers", StringComparison.Ordinal));
    }

    private async Task<AuthorityNode[]> OrderAsync(AuthorityNode[] nodes)
    {
        await _fleet.PassUntilAsync(() => nodes.Any(node => node.Gate.Epoch is not null), "one holds authority");
        return [.. nodes.OrderBy(node => node.Gate.Epoch is null)];
    }

    private AuthorityNode Worker(string name, AuthorityNode[] managers)
    {
        var worker = _fleet.Start(name, Three, role: 1, new Fence(0, null));
        foreach (var manager in managers)
            worker.Link(manager.Name);
        return worker;
    }

    private static Task TakenAsync(AuthorityNode holder, params AuthorityNode[] workers) => Eventually.HoldsAsync(
        () => workers.All(worker => holder.Gate.Newest!.State.MayCommand(worker.Name, holder.Gate.Now)), "the workers are taken");

    private async Task<Reply> OutcomeAsync(Task<Reply> asked)
    {
        await _fleet.PassUntilAsync(() => asked.IsCompleted, "there is an outcome");
        return await asked;
    }

    [Fact]
    public async Task Three_managers_elect_one_leader_and_all_of_them_know_it()
    {
        var managers = await ManagersAsync();

        var holder = managers[0];
        await Eventually.HoldsAsync(() => managers.All(manager => manager.Gate.Leader?.Node == holder.Name), "everybody knows the holder");
        Assert.Single(managers, manager => manager.Gate.Epoch is not null);
    }

    [Fact]
    public async Task When_the_leader_dies_another_manager_takes_over_only_after_the_old_lease_has_expired()
    {
        var managers = await ManagersAsync();
        var (old, epoch) = (managers[0], managers[0].Gate.Epoch!.Value);

        await _fleet.KillAsync(old);
        await _fleet.PassUntilAsync(
            () =>
            {
                var next = managers[1..].FirstOrDefault(manager => manager.Gate.Epoch > epoch);
                Assert.False(next is not null && old.Gate.Epoch is not null, "two may act");
                return next is not null;
            },
            "another one holds authority");
    }

    [Fact]
    public async Task A_handover_moves_leadership_to_the_target_and_replies_with_its_address()
    {
        var managers = await ManagersAsync();
        var target = managers[1];
        var epoch = managers[0].Gate.Epoch!.Value;
        await Eventually.HoldsAsync(() => managers[0].Gate.Newest!.Servers.ContainsKey(target.Name), "they are linked");

        var reply = await managers[0].MoveAsync(target);

        Assert.True(reply.IsDone, $"{reply}");
        Assert.Equal((target.Id, "m", target.Name[2..]), (reply.Find("node"), reply.Find("ip"), reply.Find("port")));
        Assert.True(long.Parse(reply.Find("epoch")!) > epoch);
        await target.HoldsAsync();
        Assert.Null(managers[0].Gate.Epoch);
        await _fleet.HasLoggedAsync($"audit: authority moves to {target.Id} by ann from 10.0.0.9");
    }

    [Fact]
    public async Task A_handover_to_a_worker_makes_it_a_manager_that_the_workers_report_to()
    {
        var managers = await ManagersAsync();
        var (target, other) = (Worker("w:1", managers), Worker("w:2", managers));
        await TakenAsync(managers[0], target, other);

        var reply = await managers[0].MoveAsync(target);

        Assert.True(reply.IsDone, $"{reply}");
        Assert.Equal(target.Id, reply.Find("node"));
        await target.HoldsAsync();
        Assert.Equal((1, 0), (target.Managers, other.Managers));
        Assert.Contains(new GatewayCommands.DialManager("w:1", Reports: true), other.Dials);
        Assert.Contains(new GatewayCommands.DialManager("w:1", Reports: true), target.Dials); // itself, to report there
        await TakenAsync(target, other);
    }

    [Fact]
    public async Task A_worker_that_starts_later_finds_a_leader_that_is_not_in_its_configuration()
    {
        var managers = await ManagersAsync();
        var target = Worker("w:1", managers);
        await TakenAsync(managers[0], target);
        var moved = await managers[0].MoveAsync(target);
        Assert.True(moved.IsDone, $"{moved}");

        var late = Worker("w:2", managers);

        await Eventually.HoldsAsync(() => late.Dials.Contains(new GatewayCommands.DialManager("w:1", Reports: true)), "it dials the holder");
        await TakenAsync(target, late);
    }

    [Fact]
    public async Task A_worker_that_became_leader_is_only_a_worker_again_after_a_restart()
    {
        var managers = await ManagersAsync();
        var target = Worker("w:1", managers);
        await TakenAsync(managers[0], target);
        var moved = await managers[0].MoveAsync(target);
        Assert.True(moved.IsDone, $"{moved}");
        await _fleet.KillAsync(target);

        var back = Worker("w:1", managers);

        await _fleet.PassUntilAsync(() => managers.Any(manager => manager.Gate.Epoch is not null), "a manager holds authority again");
        await Eventually.HoldsAsync(() => back.Gate.Newest!.Servers.Count == 3, "it is linked");
        Assert.Equal(0, back.Managers);
    }

    [Fact]
    public async Task A_handover_to_an_unknown_node_is_refused_with_the_list_of_connected_servers()
    {
        var managers = await ManagersAsync();
        await Eventually.HoldsAsync(() => managers[0].Gate.Newest!.Servers.Count == 2, "they are linked");

        var reply = await managers[0].MoveAsync("nobody");

        Assert.Equal("unknown-node", reply.Code);
        Assert.EndsWith($"connected servers: {string.Join(", ", managers[1..].Select(manager => manager.Id).Order())}", reply.Msg, StringComparison.Ordinal);
        Assert.NotNull(managers[0].Gate.Epoch);
    }

    [Fact]
    public async Task A_non_leader_refuses_a_handover_and_names_the_leader()
    {
        var managers = await ManagersAsync();
        await Eventually.HoldsAsync(() => managers[1].Gate.Leader is not null, "the holder is heard of");

        foreach (var target in (AuthorityNode[])[managers[1], managers[2]])
        {
            var reply = await managers[1].MoveAsync(target);
            Assert.Equal(("not-authority", "m", managers[0].Name[2..]), (reply.Code, reply.Find("ip"), reply.Find("port")));
        }
    }

    [Fact]
    public async Task A_takeover_request_to_the_current_leader_succeeds_immediately()
    {
        var holder = (await ManagersAsync())[0];

        var reply = await holder.MoveAsync(holder);

        Assert.Equal((true, $"{holder.Gate.Epoch}", "0"), (reply.IsDone, reply.Find("epoch"), reply.Find("took")));
    }

    [Fact]
    public async Task A_takeover_without_a_majority_fails_with_the_reason()
    {
        var node = _fleet.Start("m:1", Three); // the others never start

        var reply = await OutcomeAsync(node.MoveAsync(node));

        Assert.Equal("not-authority", reply.Code);
        Assert.Equal(
            "nm-1 was not elected: 1 of 3 voters can be reached and 2 are needed; m:2, m:3 cannot be reached (if they are permanently lost, use force-authority)", reply.Msg);
    }

    [Fact]
    public async Task A_second_takeover_request_is_refused_while_the_first_is_pending()
    {
        var node = _fleet.Start("m:1", Three);

        var first = node.MoveAsync(node);
        var second = await node.MoveAsync(node);

        Assert.Equal("conflict", second.Code);
        Assert.Contains("is already taking over; wait for the result", second.Msg, StringComparison.Ordinal);
        Assert.Contains("was not elected", (await OutcomeAsync(first)).Msg, StringComparison.Ordinal);
        Assert.Contains("was not elected", (await OutcomeAsync(node.MoveAsync(node))).Msg, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_that_leaves_hands_leadership_over_to_another_manager()
    {
        var managers = await ManagersAsync();
        var epoch = managers[0].Gate.Epoch!.Value;
        await Eventually.HoldsAsync(() => Successor.Of(managers[0].Gate.Newest!, managers[0].Gate.Now) is not null, "another one votes");

        await managers[0].Authority.Ask<LeadershipEvents.LeaveCompleted>(new LeadershipCommands.Leave(), Eventually.Limit);

        Assert.Null(managers[0].Gate.Epoch);
        await Eventually.HoldsAsync(() => managers[1..].Any(manager => manager.Gate.Epoch > epoch), "another one holds it");
    }

    [Fact]
    public async Task A_leader_that_leaves_hands_nothing_over_to_managers_that_stop_too()
    {
        var leader = (await ManagersAsync())[0];
        await Eventually.HoldsAsync(
            () => leader.Gate.Newest!.Servers.Count == 2 && Successor.Of(leader.Gate.Newest, leader.Gate.Now) is not null, "another one votes");
        var leave = new LeadershipCommands.Leave { AlsoStopping = [.. leader.Gate.Newest!.Servers.Values.Select(server => server.Status.Node)] };

        await leader.Authority.Ask<LeadershipEvents.LeaveCompleted>(leave, Eventually.Limit);

        Assert.NotNull(leader.Gate.Epoch);
    }

    [Fact]
    public async Task Force_authority_makes_a_server_the_leader_when_the_other_voters_are_lost()
    {
        var node = _fleet.Start("m:1", Three);
        await Eventually.HoldsAsync(() => node.Gate.Newest is not null, "it takes part");

        var reply = await node.AskAsync(new LeadershipQueries.Force(new ForceAuthorityRequest(["m:1"]) { By = "ann" }, "10.0.0.9"));

        Assert.True(reply.IsDone, $"{reply}");
        Assert.Equal(("nm-1", "m:1", "30000"), (reply.Find("node"), reply.Find("voters"), reply.Find("silent")));
        await _fleet.PassUntilAsync(() => node.Gate.Epoch is not null, "it holds authority");
        Assert.True(node.Gate.Epoch > LeadershipSettings.ForcedEpochs);
    }

    [Fact]
    public async Task A_voter_that_lost_its_ballot_votes_again_when_it_is_readmitted()
    {
        var managers = await ManagersAsync();
        await Eventually.HoldsAsync(() => managers.All(manager => manager.Gate.Newest!.State.Voter!.Ballot.Admitted), "all vote");
        var lost = managers[2];
        await _fleet.KillAsync(lost);
        File.Delete(lost.Ballots.FilePath);
        var back = _fleet.Start(lost.Name, Three);
        back.Link(managers[0].Name);
        back.Link(managers[1].Name);
        await Eventually.HoldsAsync(() => back.Gate.Newest?.State.Voter!.NeedsReadmission == true, "it is known by its earlier ballot");
        await _fleet.HasLoggedAsync($"run 'readmit {back.Id}'");

        var asked = back.AskAsync(new LeadershipQueries.Readmit(new ReadmitRequest { By = "ann" }, "10.0.0.9"));
        await Eventually.HoldsAsync(() => back.Gate.Newest!.State.Voter!.Readmission?.AdmittedAt is not null, "the others have answered");

        var reply = await OutcomeAsync(asked); // the lease is longer than an operator is kept waiting
        Assert.Equal("timeout", reply.Code);
        Assert.StartsWith($"the other voters have replied; {back.Id} can vote in ", reply.Msg, StringComparison.Ordinal);
        await _fleet.PassUntilAsync(() => back.Gate.Newest!.State.Voter!.Ballot.Admitted, "it votes again");
        Assert.Equal("bad-request", (await back.AskAsync(new LeadershipQueries.Readmit(new ReadmitRequest(), "10.0.0.9"))).Code);
    }
}
