using Akka.Actor;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Tests.Leadership;

/// <summary>A single manager that votes alone: it holds authority at once, and for as long as it runs.</summary>
public sealed class LeadershipActorSpecs : IAsyncLifetime
{
    private static readonly string[] Lone = ["m:1"];

    private readonly AuthorityFleet _fleet = AuthorityFleet.Of();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    private async Task<AuthorityNode> HolderAsync()
    {
        var holder = _fleet.Start("m:1", Lone);
        await holder.HoldsAsync();
        return holder;
    }

    private static CommandRequest AddTwo => new(new ServerCommand.AddThreads(2)) { Seq = "s" };

    private static LeadershipCommands.Order Order(ScriptedActor link, PeerKind kind = PeerKind.ClusterActors) =>
        new(link.Ref, new LinkId(7), kind, AddTwo);

    private static PeerStatus Standing(string name, int role = 1) =>
        new(name, "r", VoterSet.Create(["m:1"], TimeSpan.FromSeconds(30)).Id, $"n{name.Replace(':', '-')}", role, 0, null);

    [Fact]
    public async Task A_node_defers_requests_and_does_not_participate_until_its_port_is_open()
    {
        var node = _fleet.Start("m:1", Lone, opens: false);
        var asked = node.MoveAsync("nm-1");
        Assert.Null(node.Gate.Newest);

        node.Open();

        await node.HoldsAsync();
        Assert.NotNull(await asked);
    }

    [Fact]
    public async Task A_sole_manager_leads_at_epoch_1_and_at_epoch_2_after_a_restart()
    {
        var first = await HolderAsync();
        var epoch = first.Gate.Epoch!.Value;
        await _fleet.KillAsync(first);

        var second = await HolderAsync();

        Assert.Equal(1, epoch);
        Assert.Equal(2, second.Gate.Epoch);
    }

    [Fact]
    public async Task The_manager_actor_is_notified_of_the_new_leader()
    {
        var holder = await HolderAsync();

        Assert.Equal(new LeadershipEvents.LeaderChanged("m:1", 1, IsSelf: true), (await holder.Manager.NextAsync<LeadershipEvents.LeaderChanged>()).Message);
    }

    [Fact]
    public async Task A_non_leader_refuses_an_order()
    {
        var node = _fleet.Start("m:9", Lone);
        var link = new ScriptedActor(_fleet.System, "link");

        node.Authority.Tell(Order(link), node.Manager.Ref);

        var (answered, _) = await node.Manager.NextAsync<ManagerEvents.CommandAnswered>();
        Assert.Equal((7L, "not-authority", "s"), (answered.Link.Value, answered.Reply.Code, answered.Reply.Seq));
        Assert.Equal(0, link.Waiting);
    }

    [Fact]
    public async Task An_order_waits_until_the_worker_acknowledges_the_claim_and_is_then_sent_with_the_epoch()
    {
        var holder = await HolderAsync();
        await holder.Manager.NextAsync<LeadershipEvents.LeaderChanged>();
        var link = new ScriptedActor(_fleet.System, "link");
        holder.Authority.Tell(new LeadershipEvents.StatusReceived(link.Ref, Accepted: true, Standing("w:1")));
        await link.NextAsync<PeerNotices.Introduce>();
        await link.NextAsync<PeerNotices.Announce>();
        var take = (WorkerRequest.Claim)(await link.NextAsync<PeerNotices.Notify>()).Message.Message;

        holder.Authority.Tell(Order(link), holder.Manager.Ref);
        holder.Authority.Tell(new LeadershipEvents.MessageReceived(link.Ref, new WorkerReply(
            new ManagerRun("w:1", "r"), take.Set, take.From.Run, take.Seq, take.Epoch, FenceVerdict.Accepted, take.Epoch)));

        var sent = (await link.NextAsync<LinkCommands.Send>()).Message.Request;
        Assert.Equal(AddTwo with { Epoch = 1, From = "m:1", Run = take.From.Run }, sent);
    }

    [Fact]
    public async Task An_existing_CshBBrain_server_is_commanded_without_having_acknowledged()
    {
        var holder = await HolderAsync();
        var link = new ScriptedActor(_fleet.System, "link");

        holder.Authority.Tell(Order(link, PeerKind.CshBBrain), holder.Manager.Ref);

        Assert.Equal(1, (await link.NextAsync<LinkCommands.Send>()).Message.Request.Epoch);
    }

    [Fact]
    public async Task A_link_that_changes_its_name_counts_as_one_server()
    {
        var holder = await HolderAsync();
        var link = new ScriptedActor(_fleet.System, "link");
        for (var i = 1; i <= 20; i++)
            holder.Authority.Tell(new LeadershipEvents.StatusReceived(link.Ref, Accepted: true, Standing($"w:{i}")));

        await Eventually.HoldsAsync(() => holder.Gate.Newest!.Servers.ContainsKey("w:20"), "the last name is known");

        Assert.Single(holder.Gate.Newest!.Servers);
        await Eventually.EqualsAsync("w:20", () => string.Join(' ', holder.Gate.Newest!.State.Workers), "workers");
    }

    [Fact]
    public async Task A_voter_with_another_address_is_the_reason_for_no_leader_until_its_link_closes()
    {
        var node = _fleet.Start("m:1", ["m:1", "m:2"]);
        var link = new ScriptedActor(_fleet.System, "link");

        node.Authority.Tell(new LeadershipEvents.LinkOpened(link.Ref, "m:2"));
        node.Authority.Tell(new LeadershipEvents.StatusReceived(link.Ref, Accepted: false, Standing("new:2", role: 2)));

        await _fleet.HasLoggedAsync("The server dialed as m:2 calls itself new:2");
        await Eventually.HoldsAsync(() => Why().Contains("the server dialed as m:2 calls itself new:2", StringComparison.Ordinal), Why);
        Assert.DoesNotContain("force-authority", Why(), StringComparison.Ordinal);

        _fleet.System.Stop(link.Ref);

        await Eventually.HoldsAsync(() => Why().Contains("m:2 cannot be reached (if they are permanently lost", StringComparison.Ordinal), Why);

        string Why() => NoLeader.Why(node.Gate.Newest!, node.Gate.Now);
    }

    [Fact]
    public async Task A_worker_is_removed_when_its_last_link_closes()
    {
        var holder = await HolderAsync();
        var first = new ScriptedActor(_fleet.System, "first");
        var second = new ScriptedActor(_fleet.System, "second");
        foreach (var link in (ScriptedActor[])[first, second])
            holder.Authority.Tell(new LeadershipEvents.StatusReceived(link.Ref, Accepted: true, Standing("w:1")));
        await second.NextAsync<PeerNotices.Introduce>();
        _fleet.System.Stop(first.Ref);
        holder.Authority.Tell(new LeadershipEvents.StatusReceived(second.Ref, Accepted: true, Standing("w:1") with { Workers = 5 }));
        await Eventually.HoldsAsync(() => holder.Gate.Newest!.Servers["w:1"].Status.Workers == 5, "the news");
        Assert.Single(holder.Gate.Newest!.State.Workers);

        _fleet.System.Stop(second.Ref);

        await Eventually.HoldsAsync(() => holder.Gate.Newest!.State.Workers.IsEmpty && holder.Gate.Newest.Servers.IsEmpty, "it is gone");
    }

    [Fact]
    public async Task A_leave_without_a_successor_completes_without_a_handover()
    {
        var holder = await HolderAsync();

        await holder.Authority.Ask<LeadershipEvents.LeaveCompleted>(new LeadershipCommands.Leave(), Eventually.Limit);

        Assert.NotNull(holder.Gate.Epoch);
    }

    [Fact]
    public async Task A_message_flood_that_outruns_the_disk_is_logged_and_the_node_keeps_replying()
    {
        var holder = await HolderAsync();
        var link = new ScriptedActor(_fleet.System, "link");
        var set = holder.Gate.Newest!.State.Voters.Id;
        for (var epoch = 100; epoch < 100 + (30 * LeadershipSettings.MaxWaiting); epoch++)
            holder.Authority.Tell(new LeadershipEvents.MessageReceived(link.Ref, new VoterRequest.Renew(new ManagerRun("m:8", "r"), set, epoch, epoch)));

        await _fleet.HasLoggedAsync("Too many leadership messages are waiting for the disk");

        Assert.NotNull((await holder.MoveAsync("nobody")).Code);
        Assert.DoesNotContain(_fleet.Log, line => line.Contains("NullReference", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Force_and_readmit_are_refused_by_a_server_that_does_not_vote()
    {
        var node = _fleet.Start("w:1", Lone, role: 1);

        var forced = await node.AskAsync(new LeadershipQueries.Force(new ForceAuthorityRequest(["w:1"]), "10.0.0.9"));
        var readmitted = await node.AskAsync(new LeadershipQueries.Readmit(new ReadmitRequest { By = "ann" }, "10.0.0.9"));

        Assert.Equal(("bad-request", "w:1 is not a voter; send the request to one of m:1"), (forced.Code, forced.Msg));
        Assert.Equal("bad-request", readmitted.Code);
        await _fleet.HasLoggedAsync("audit: readmit this voter by ann from 10.0.0.9");
    }

    [Fact]
    public async Task A_force_request_refused_after_a_pending_ballot_write_still_gets_a_reply()
    {
        var holder = await HolderAsync();
        var link = new ScriptedActor(_fleet.System, "link");
        var set = holder.Gate.Newest!.State.Voters.Id;
        for (var round = 0; round < 2; round++)
        {
            holder.Authority.Tell(new LeadershipEvents.MessageReceived(link.Ref, new VoterRequest.Renew(new ManagerRun("m:8", "r"), set, round, 100 + round)));

            var forced = await holder.AskAsync(new LeadershipQueries.Force(new ForceAuthorityRequest(["m:9"]), "10.0.0.9"));

            Assert.Equal("bad-request", forced.Code);
            Assert.Contains("m:1 is not one of the new voters", forced.Msg, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_failed_ballot_write_is_logged_and_fails_the_force_request()
    {
        var holder = await HolderAsync();
        var before = holder.Gate.Newest!.State.Voters.Id;
        Directory.CreateDirectory(holder.Ballots.FilePath + ".tmp");

        var forced = await holder.AskAsync(new LeadershipQueries.Force(new ForceAuthorityRequest(["m:1"]), "10.0.0.9"));

        Assert.Equal("internal", forced.Code);
        Assert.Equal(before, holder.Gate.Newest.State.Voters.Id);
        await _fleet.HasLoggedAsync("The ballot cannot be written, so nm-1 does not vote on this");
        Directory.Delete(holder.Ballots.FilePath + ".tmp");
        Assert.True((await holder.AskAsync(new LeadershipQueries.Force(new ForceAuthorityRequest(["m:1"]), "10.0.0.9"))).IsDone);
    }
}
