using Akka.Actor;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>A burst slows its sender down or is refused; what was accepted arrives.</summary>
public sealed class GroupBackpressureSpecs
{
    private const string LargeOutput = "connection.outputLimit = 128MiB";

    private static readonly byte[] Large = new byte[512 * 1024];

    private static async Task<(RelayedFleet Fleet, FramePeer Member)> StartAsync(string hocon = "")
    {
        var fleet = await RelayedFleet.StartAsync(hocon);
        var member = await fleet.Two.JoinAsync("tea");
        await fleet.AgreesAsync("tea", 1);
        return (fleet, member);
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    public async Task Every_message_of_a_burst_arrives()
    {
        var (fleet, member) = await StartAsync(LargeOutput);
        await using var _ = fleet;
        var quiet = await fleet.Two.JoinAsync("quiet");

        for (var i = 0; i < 100_000; i++)
            Assert.True(fleet.One.Host.SendToGroup("tea", $"{i}"));
        Assert.True(fleet.One.Host.SendToGroup("quiet", "hello"));
        for (var i = 0; i < 20_000; i++)
            Assert.True(fleet.One.Host.TellWorkers($"{i}"));

        for (var i = 0; i < 100_000; i++)
            Assert.Equal($"{i}", await member.ReadAnyTextAsync());
        Assert.Equal("hello", await quiet.ReadTextAsync());
        await Eventually.EqualsAsync(20_000, () => fleet.Two.Handler.Told.Count, "contents");
        Assert.Equal(Enumerable.Range(0, 20_000).Select(i => $"{i}"), fleet.Two.Handler.Told);
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    public async Task A_send_returns_false_when_too_much_is_in_flight_and_the_accepted_messages_arrive()
    {
        var (fleet, member) = await StartAsync($"{LargeOutput}, worker.groups.resendMemory = 1GiB");
        await using var _ = fleet;
        fleet.Two.Relay.Hold();

        var accepted = 0;
        while (fleet.One.Host.SendToGroup("tea", MessageKind.Binary, Large))
            accepted++;
        fleet.Two.Relay.Heal();
        Assert.True(await fleet.One.Host.SendToGroupAsync("tea", "last"));

        Assert.InRange(accepted, 128, 1024);
        await fleet.One.Meter.ShowsAsync("delivery.refused_messages", 1);
        for (var i = 0; i < accepted; i++)
            Assert.Equal(Large.Length, (await member.ReadAsync()).Payload.Length);
        Assert.Equal("last", await member.ReadTextAsync());
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Awaitable_sends_and_sending_clients_wait_for_a_slow_worker_while_local_members_do_not()
    {
        var (fleet, member) = await StartAsync(LargeOutput);
        await using var _ = fleet;
        var (host, speaker) = (fleet.One.Host, await fleet.One.JoinAsync("chat"));
        await fleet.Two.JoinAsync("chat");
        fleet.Two.Relay.Hold();
        for (var i = 0; i < 8; i++)
            Assert.True(host.SendToGroup("tea", MessageKind.Binary, Large));
        using var cancel = new CancellationTokenSource();

        var waiting = host.SendToGroupAsync("tea", "waited").AsTask();
        var cancelled = host.SendToGroupAsync("tea", "never", cancellation: cancel.Token).AsTask();
        await cancel.CancelAsync();
        await speaker.SendAsync(Wire.Masked("to chat hello"));
        Assert.Equal("hello", await speaker.ReadTextAsync());
        await speaker.SendAsync(Wire.Masked("echo"));
        var echo = speaker.ReadTextAsync();
        await fleet.One.Host.Groups.WhoIsInAsync("nobody");

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        // Both may go on only when the budget is free, which happens early if the machine is so slow that w-2 counts as stalled.
        Assert.False((waiting.IsCompleted || echo.IsCompleted) && fleet.One.Door.Budget.IsCongested);
        fleet.Two.Relay.Heal();
        Assert.True(await waiting);
        Assert.Equal("echo", await echo);
        for (var i = 0; i < 8; i++)
            await member.ReadAsync();
        Assert.Equal("waited", await member.ReadTextAsync());
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_unreachable_worker_does_not_slow_senders_down()
    {
        var (fleet, _) = await StartAsync("worker.groups.resendMemory = 1MiB");
        await using var _ = fleet;

        fleet.Two.Relay.Cut();

        for (var i = 0; i < 20; i++)
        {
            Assert.True(await fleet.One.Host.SendToGroupAsync("tea", MessageKind.Binary, Large));
            Assert.True(await fleet.One.Host.SendToFleetAsync(new ExchangeMessage(MessageKind.Binary, Large)));
        }

        await fleet.One.CountedAsync("delivery.dropped_messages");
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_flush_completes_when_the_other_workers_have_received_all_messages()
    {
        var (fleet, member) = await StartAsync();
        await using var _ = fleet;

        for (var i = 0; i < 200; i++)
        {
            Assert.True(await fleet.One.Host.TellWorkersAsync($"{i}"));
            Assert.True(await fleet.One.Host.SendToGroupAsync("tea", $"{i}"));
        }

        await fleet.One.Door.FlushAsync();
        fleet.Two.Relay.Cut();

        Assert.Equal(200, fleet.Two.Handler.Told.Count);
        for (var i = 0; i < 200; i++)
            Assert.Equal($"{i}", await member.ReadTextAsync());
    }

    [RelayFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_stopping_node_logs_its_unsent_messages_and_refuses_further_sends()
    {
        var (fleet, _) = await StartAsync();
        await using var _ = fleet;
        fleet.Two.Relay.Cut();
        for (var i = 0; i < 3; i++)
            Assert.True(fleet.One.Host.SendToGroup("tea", "unsent"));
        await fleet.One.Door.FlushAsync();

        // Stopping only these actors keeps the log of the test running.
        await VitalWatchFeature.EndAsync(fleet.One.Node.System);
        fleet.One.Node.System.ActorSelection("/user/groups").Tell(PoisonPill.Instance);
        fleet.One.Node.System.ActorSelection("/user/exchange").Tell(PoisonPill.Instance);

        await fleet.One.Meter.ShowsAsync("delivery.dropped_messages", 3);
        await fleet.One.Node.HasLoggedAsync("Dropped 3 unconfirmed group messages for w-2: this node is stopping");
        Assert.False(await fleet.One.Host.SendToUserAsync("ann", "too late"));
        await Eventually.HoldsAsync(() => !fleet.One.Host.TellWorkers("too late"), "broadcasts are refused");
        await fleet.One.Door.FlushAsync();
    }
}
