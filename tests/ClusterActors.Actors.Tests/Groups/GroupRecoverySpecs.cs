using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Worker.Clients;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>A member gets every accepted message once and in order, or learns of the gap.</summary>
public sealed class GroupRecoverySpecs
{
    private const string NoResending = "worker.groups.resendMemory = 0";

    private static async Task ExpectAsync(FramePeer member, params string[] texts)
    {
        foreach (var text in texts)
            Assert.Equal(text, await member.ReadTextAsync());
    }

    private static void Keep(RelayedWorker worker, params string[] ids) =>
        Assert.All(ids, id => Assert.True(worker.Host.SendToGroup("tea", id, keepAs: id)));

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Messages_are_resent_after_a_lost_link_and_arrive_once_and_in_order()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        var member = await fleet.Two.JoinAsync("tea");
        await fleet.AgreesAsync("tea", 1);
        fleet.One.Host.TellWorkers("0");
        await Eventually.EqualsAsync(1, () => fleet.Two.Handler.Told.Count, "contents");

        // These two arrive, but the sender does not learn of that.
        fleet.Two.Relay.DropReplies();
        Keep(fleet.One, "1");
        fleet.One.Host.TellWorkers("1");
        await ExpectAsync(member, "1");
        await Eventually.EqualsAsync(2, () => fleet.Two.Handler.Told.Count, "contents");
        fleet.Two.Relay.Cut();
        Keep(fleet.One, "2", "3");
        fleet.One.Host.TellWorkers("2");
        fleet.Two.Relay.Heal();
        Keep(fleet.One, "4");

        await ExpectAsync(member, "2", "3", "4");
        await Eventually.HoldsAsync(() => fleet.Two.Handler.Told.Contains("2"), "the last content has arrived");
        Assert.Equal(["0", "1", "2"], fleet.Two.Handler.Told);
        await fleet.One.CountedAsync("delivery.resent_messages");
        Assert.Empty(fleet.Two.Handler.Gaps);
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_gap_closes_the_connection_that_has_missed_a_message_to_its_id()
    {
        await using var fleet = await RelayedFleet.StartAsync(NoResending);
        var (missing, other) = (await fleet.Two.ConnectAsync(), await fleet.Two.ConnectAsync());
        await fleet.AgreesAsync("tea", 0);
        fleet.One.Host.SendToConnection(other.Client.ConnectionId, "1");
        await ExpectAsync(other.Peer, "1");
        await fleet.One.Door.FlushAsync();

        fleet.Two.Relay.Cut();
        fleet.One.Host.SendToConnection(missing.Client.ConnectionId, "lost");
        await fleet.One.Meter.ShowsAsync("delivery.dropped_messages", 1);
        fleet.Two.Relay.Heal();

        Assert.Equal(3010, (await missing.Peer.ReadAsync()).CloseCode);
        await Eventually.EqualsAsync(1, () => fleet.Two.Handler.Gaps.Count, "gap notices");
        Assert.Equal([missing.Client.ConnectionId], fleet.Two.Handler.Gaps.Single().Connections);

        // Until the sender has the reply to its notice, it still drops what it cannot keep.
        await fleet.AgreesAsync("tea", 0);
        fleet.One.Host.SendToConnection(other.Client.ConnectionId, "2");
        await ExpectAsync(other.Peer, "2");
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_gap_closes_only_the_affected_members_and_the_replay_fills_it()
    {
        await using var fleet = await RelayedFleet.StartAsync(NoResending);
        var (member, other) = (await fleet.Two.JoinAsync("tea"), await fleet.Two.JoinAsync("coffee"));
        await fleet.AgreesAsync("tea", 1);
        Keep(fleet.One, "1");
        await ExpectAsync(member, "1");
        await fleet.One.Door.FlushAsync();

        fleet.Two.Relay.Cut();
        Keep(fleet.One, "2", "3");
        await fleet.One.Meter.ShowsAsync("delivery.dropped_messages", 2);
        Keep(fleet.Two, "local");
        await ExpectAsync(member, "local");
        fleet.Two.Relay.Heal();

        Assert.Equal(3010, (await member.ReadAsync()).CloseCode);
        member.Dispose();
        await Eventually.EqualsAsync(1, () => fleet.Two.Handler.Gaps.Count, "gap notices");
        var gap = fleet.Two.Handler.Gaps.Single();
        Assert.Equal(("w-1", "tea", 0, false), (gap.From, Assert.Single(gap.Groups), gap.Users.Count, gap.Broadcasts));
        await fleet.One.Node.HasLoggedAsync("unconfirmed group messages for w-2");
        await fleet.Two.Node.HasLoggedAsync("missed messages from w-1 for 1 groups");
        await fleet.Two.Meter.ShowsAsync("delivery.gaps", 1);
        await fleet.Two.Meter.ShowsAsync("client.closed_connections message_gap", 1);
        await fleet.AgreesAsync("coffee", 1);
        fleet.One.Host.SendToGroup("coffee", "still here");
        await ExpectAsync(other, "still here");

        var (again, client) = await fleet.Two.ConnectAsync();
        Assert.True(await fleet.Two.Host.Groups.AddAsync(client, "tea", after: "1"));
        await ExpectAsync(again, "local", "2", "3");
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_lost_broadcast_closes_only_the_clients_that_it_was_for()
    {
        await using var fleet = await RelayedFleet.StartAsync(NoResending);
        var (early, _) = await fleet.Two.ConnectAsync();
        fleet.One.Host.SendToFleet("first");
        await ExpectAsync(early, "first");
        await fleet.One.Door.FlushAsync();

        fleet.Two.Relay.Cut();
        Assert.True(fleet.One.Host.SendToFleet("lost"));
        await fleet.One.Meter.ShowsAsync("delivery.dropped_messages", 1);
        var (late, _) = await fleet.Two.ConnectAsync();
        fleet.Two.Relay.Heal();

        Assert.Equal(3010, (await early.ReadAsync()).CloseCode);
        await Eventually.HoldsAsync(() => fleet.Two.Handler.Gaps.Any(gap => gap.Broadcasts), "the handler is told");
        fleet.Two.Host.SendToAll("still here");
        await ExpectAsync(late, "still here");
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task With_closeOnGap_off_only_the_handler_learns_of_a_gap()
    {
        await using var fleet = await RelayedFleet.StartAsync($"{NoResending}, worker.groups.closeOnGap = off");
        var (ann, client) = await fleet.Two.ConnectAsync("ann");
        await fleet.Two.Host.Groups.AddAsync(client, "tea");
        await fleet.AgreesAsync("tea", 1);

        fleet.Two.Relay.Cut();
        Assert.True(fleet.One.Host.SendToUser("ann", "lost"));
        Assert.True(fleet.One.Host.TellWorkers("lost"));
        await fleet.One.Meter.ShowsAsync("delivery.dropped_messages", 2);
        fleet.Two.Relay.Heal();

        await Eventually.EqualsAsync(2, () => fleet.Two.Handler.Gaps.Count, "gap notices");
        Assert.Contains(fleet.Two.Handler.Gaps, gap => gap is { From: "w-1", Users: ["ann"], Groups: [], Broadcasts: false });
        Assert.Contains(fleet.Two.Handler.Gaps, gap => gap is { From: "w-1", Users: [], Groups: [], Broadcasts: true });
        await fleet.One.Door.FlushAsync();
        await fleet.AgreesAsync("tea", 1);
        fleet.One.Host.SendToUser("ann", "later");
        await ExpectAsync(ann, "later");
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_unresponsive_worker_is_listed_as_unanswered_and_makes_a_replay_incomplete()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        await fleet.Two.JoinAsync("tea");
        await fleet.AgreesAsync("tea", 1);
        Keep(fleet.One, "1");

        fleet.Two.Relay.Cut();

        for (var i = 0; i < 3; i++)
            Assert.Equal(["w-2"], (await fleet.One.Host.Groups.WhoIsInAsync("tea")).Unanswered);
        var (_, client) = await fleet.One.ConnectAsync();
        Assert.False(await fleet.One.Host.Groups.AddAsync(client, "tea", after: "1"));
        fleet.Two.Relay.Heal();
        await fleet.AgreesAsync("tea", 2);
        Assert.True(await fleet.One.Host.Groups.AddAsync(client, "tea", after: "1"));
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_worker_that_has_shut_down_is_not_listed_as_unanswered()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        await fleet.Two.JoinAsync("tea");
        await fleet.AgreesAsync("tea", 1);

        await fleet.RemoveAsync(fleet.Two);

        await fleet.AgreesAsync("tea", 0);
    }

    [RelayTheory]
    [InlineData(0)]
    [InlineData(400)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_member_that_joined_while_its_worker_was_cut_off_learns_of_the_gap(int latencyMs)
    {
        await using var fleet = await RelayedFleet.StartAsync();
        var witness = await fleet.Two.JoinAsync("coffee");
        await fleet.AgreesAsync("coffee", 1);

        // w-1 still reaches w-2, but does not hear of new groups there.
        fleet.One.Relay.Cut();
        var (member, quiet) = (await fleet.Two.JoinAsync("tea"), await fleet.Two.JoinAsync("quiet"));
        fleet.One.Host.SendToGroup("tea", "withheld");
        fleet.One.Host.SendToGroup("coffee", "arrives");
        await ExpectAsync(witness, "arrives");
        fleet.One.Relay.Latency = TimeSpan.FromMilliseconds(latencyMs);
        fleet.One.Relay.Heal();

        // A list of wanted groups expires, so on a very slow machine the message is sent after all.
        var frame = await member.ReadAsync();
        Assert.True(frame.Opcode == Wire.CloseOpcode ? frame.CloseCode == 3010 : frame.Text == "withheld", $"the member got {frame}");
        fleet.One.Relay.Latency = TimeSpan.Zero;
        await fleet.AgreesAsync("quiet", 1);
        fleet.One.Host.SendToGroup("quiet", "still here");
        await ExpectAsync(quiet, "still here");
    }

    [RelayTheory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_late_member_is_closed_before_a_later_message_and_only_if_it_has_missed_one(bool isForHistory)
    {
        await using var fleet = await RelayedFleet.StartAsync();
        var witness = await fleet.Two.JoinAsync("coffee");
        await fleet.AgreesAsync("coffee", 1);

        // w-2 cannot ask for withheld messages, so the later ones are sure to come first.
        fleet.One.Relay.Cut();
        var (member, quiet) = (await fleet.Two.JoinAsync("tea"), await fleet.Two.JoinAsync("quiet"));
        fleet.One.Host.SendToGroup("tea", "withheld");
        await ReachWitnessAsync();

        // A worker gets messages that it has not asked for as the keeper of a history, and after a lost link.
        if (!isForHistory)
        {
            fleet.Two.Relay.Cut();
            fleet.Two.Relay.Heal();
            await ReachWitnessAsync();
        }

        foreach (var (group, text) in new[] { ("tea", "1"), ("tea", "2"), ("quiet", "1"), ("quiet", "2") })
            fleet.One.Host.SendToGroup(group, text, keepAs: isForHistory ? text : null);

        var frame = await member.ReadAsync();
        Assert.True(frame.Opcode == Wire.CloseOpcode && frame.CloseCode == 3010, $"the member got {frame}");
        await ExpectAsync(quiet, "1", "2");
        fleet.One.Relay.Heal();
        await fleet.AgreesAsync("quiet", 1);
        fleet.One.Host.SendToGroup("quiet", "3");
        await ExpectAsync(quiet, "3");
        await fleet.Two.Meter.ShowsAsync("delivery.gaps", 1);

        Task ReachWitnessAsync()
        {
            fleet.One.Host.SendToGroup("coffee", "arrives");
            return ExpectAsync(witness, "arrives");
        }
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_user_is_reachable_from_other_workers_once_the_login_is_published()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        await fleet.Two.JoinAsync("tea");
        await fleet.AgreesAsync("tea", 1);

        for (var i = 0; i < 20; i++)
        {
            var (peer, client) = await fleet.Two.ConnectAsync();
            var handle = (ClientHandle)client;
            Assert.True(fleet.Two.Door.AddToOwnAsync(handle).IsCompleted, "an anonymous client waits for nothing");
            handle.Admission = Actors.Worker.ClientAdmission.Accept($"user {i}");

            await fleet.Two.Door.AddToOwnAsync(handle);

            Assert.True(fleet.One.Host.SendToUser($"user {i}", "welcome"));
            await ExpectAsync(peer, "welcome");
        }
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    public async Task A_frozen_worker_delays_only_the_first_login()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        await fleet.Two.JoinAsync("tea");
        await fleet.AgreesAsync("tea", 1);
        fleet.One.Relay.Hold();

        var (_, first) = await fleet.Two.ConnectAsync("ann");
        await fleet.Two.Door.AddToOwnAsync((ClientHandle)first);
        var (_, second) = await fleet.Two.ConnectAsync("bo");
        var published = fleet.Two.Door.AddToOwnAsync((ClientHandle)second);

        // The question passes through the same mailbox afterwards, and is answered without waiting too.
        Assert.Equal(["w-1"], (await fleet.Two.Host.Groups.WhoIsInAsync("tea")).Unanswered);
        Assert.True(published.IsCompleted);
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    public async Task A_worker_that_restarts_while_no_manager_runs_sends_and_receives()
    {
        await using var fleet = await RelayedFleet.StartAsync();
        var here = await fleet.One.JoinAsync("tea");
        await fleet.Two.JoinAsync("tea");
        await fleet.AgreesAsync("tea", 2);
        var port = fleet.Two.Node.ClusterPort;
        await fleet.Manager.LeaveAsync();
        await fleet.RemoveAsync(fleet.Two);
        fleet.One.Host.SendToGroup("tea", "before the restart");
        await ExpectAsync(here, "before the restart");
        await Task.Delay(TimeSpan.FromSeconds(0.5)); // The next message must not share a batch with this one.

        await fleet.AddAsync("w-2", port);
        var there = await fleet.Two.JoinAsync("tea");
        await fleet.AgreesAsync("tea", 2);
        fleet.Two.Host.SendToGroup("tea", "from w-2");
        await ExpectAsync(here, "from w-2");
        fleet.One.Host.SendToGroup("tea", "from w-1");
        fleet.Two.Host.TellWorkers("news");

        await ExpectAsync(there, "from w-2", "from w-1");
        await Eventually.HoldsAsync(() => fleet.One.Handler.Told.Contains("news"), "the broadcast has arrived");
    }
}
