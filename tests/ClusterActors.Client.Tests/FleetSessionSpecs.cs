using System.Globalization;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Client.Tests;

public class FleetSessionSpecs
{
    [Fact]
    public async Task A_session_reports_a_lost_worker_reconnects_to_another_and_resends_nothing()
    {
        await using var first = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            Assert.Equal("hello", await connection.ReadTextAsync());
            await connection.SendAsync([0x88, 0x09, 0x03, 0xe9, .. "restart"u8]);
            await connection.ReadToEndAsync();
        });
        await using var second = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            await connection.SendTextAsync("welcome");

            // Nothing may come in front of the close.
            await connection.FinishAsync();
        });
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Allocation(first.Address), Allocation(second.Address)));
        var told = new List<string>();
        await using (var managers = Managers.ClientOf(manager.Address))
        {
            var session = new FleetClient(managers).Open();
            Assert.False(await session.SendAsync("too early"));
            await foreach (var happened in session.ListenAsync())
            {
                told.Add(happened switch
                {
                    SessionEvent.Connected connected => $"at {connected.Allocation.Worker}",
                    SessionEvent.Received received => received.Message.Text,
                    SessionEvent.Lost lost => lost.Reason.Message,
                    _ => throw new InvalidOperationException($"{happened}"),
                });
                if (told.Count == 1)
                    Assert.True(await session.SendAsync("hello"));
                if (happened is SessionEvent.Received)
                    break;
            }

            Assert.False(session.IsConnected);
        }

        Assert.Equal(
            [$"at {first.Address}", $"The worker at {first.Address} closed the connection with code 1001: restart.", $"at {second.Address}", "welcome"],
            told);
        await second.PlayedAsync();
        await manager.PlayedAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_session_leaves_a_silent_worker_within_a_minute_only_if_a_probe_connection_also_fails(bool isFrozen)
    {
        var (time, tried) = (new FakeTimeProvider(), new TaskCompletionSource());
        await using var worker = ScriptedServer.Start(
            async connection =>
            {
                Assert.Equal("15", (await connection.AcceptAsync())["Heartbeat"]);
                Assert.Equal((0x89, ""), await connection.ReadFrameAsync());
                await tried.Task;
                if (!isFrozen)
                {
                    await connection.SendTextAsync("that took a while");
                    await connection.FinishAsync();
                }

                await connection.ReadToEndAsync();
            },
            async connection =>
            {
                var request = await connection.ReadHandshakeAsync();
                if (!isFrozen)
                    await connection.SendAsync(ScriptedConnection.Response(request, "Clusters"));
                tried.SetResult();
                await connection.ReadToEndAsync();
            });
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Allocation(worker.Address)));
        await using var managers = new ManagerClient([manager.Address], time: time);

        // The second call throws, as it would while the identity provider is unreachable.
        var tokens = new Queue<string>(["only-token"]);
        var settings = new ClientSettings { Token = _ => ValueTask.FromResult(tokens.Dequeue()) };
        await using var news = new FleetClient(managers, settings, time).Open().ListenAsync().GetAsyncEnumerator();
        Assert.True(await news.MoveNextAsync());
        var next = news.MoveNextAsync().AsTask();

        for (var i = 0; i < 5; i++)
            time.Advance(TimeSpan.FromSeconds(5));
        await tried.Task;
        if (isFrozen)
            time.Advance(TimeSpan.FromSeconds(10));
        Assert.True(await next);

        if (isFrozen)
            Assert.Equal($"The worker at {worker.Address} has stopped responding and accepts no new connection.", Assert.IsType<SessionEvent.Lost>(news.Current).Reason.Message);
        else
            Assert.Equal("that took a while", Assert.IsType<SessionEvent.Received>(news.Current).Message.Text);
    }

    [Theory]
    [InlineData(true, 125, false)]
    [InlineData(true, 150, true)]
    [InlineData(false, 150, false)]
    public async Task A_connection_is_left_after_150_seconds_without_heartbeats_although_the_worker_accepts_others(bool hasHeartbeats, int seconds, bool isLost)
    {
        var (time, probes, waited) = (new FakeTimeProvider(), 0, new TaskCompletionSource());
        await using var worker = ScriptedServer.Start(
            async connection =>
            {
                await connection.AcceptAsync();
                if (hasHeartbeats)
                    await connection.SendAsync([0x89, 25, .. "clusteractors:heartbeat=0"u8]);
                await connection.SendTextAsync("welcome");
                await waited.Task;
                if (isLost)
                    return;
                await connection.SendTextAsync("that took a while");
                await connection.ReadToEndAsync();
            },
            AnswerProbeAsync, AnswerProbeAsync, AnswerProbeAsync, AnswerProbeAsync, AnswerProbeAsync, AnswerProbeAsync);
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Allocation(worker.Address)));
        await using var managers = new ManagerClient([manager.Address], time: time);
        await using var link = await new FleetClient(managers, time: time).ConnectAsync();
        Assert.Equal("welcome", (await link.ReceiveAsync()).Text);
        var next = link.ReceiveAsync();

        for (var round = 1; round <= seconds / 25; round++)
        {
            time.Advance(TimeSpan.FromSeconds(25));
            await Eventually.HoldsAsync(() => next.IsCompleted || Volatile.Read(ref probes) == round, "the client probes the worker or leaves");
        }

        waited.SetResult();
        if (isLost)
            Assert.Contains("has sent no heartbeat for 150 s", (await Assert.ThrowsAsync<ConnectionLostException>(() => next)).Message);
        else
            Assert.Equal("that took a while", (await next).Text);

        // Closing waits for the worker's close frame on the fake clock.
        var closing = link.DisposeAsync().AsTask();
        await Eventually.HoldsAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(1));
                return closing.IsCompleted;
            },
            "the connection closes");

        async Task AnswerProbeAsync(ScriptedConnection connection)
        {
            await connection.AcceptAsync();
            await connection.FinishAsync();
            Interlocked.Increment(ref probes);
        }
    }

    [Theory]
    [InlineData(0, 0, 0.5, 1)]
    [InlineData(1, 0, 0.5, 2)]
    [InlineData(3, 0, 1, 10)]
    [InlineData(int.MaxValue, 0, 1, 10)]
    [InlineData(0, 25, 0.5, 12.5)]
    [InlineData(9, 25, 0, 0)]
    public void The_reconnect_window_doubles_from_2_s_to_10_s_unless_the_worker_sets_it(int failures, int spread, double random, double seconds) =>
        Assert.Equal(seconds, ReconnectPause.Of(failures, TimeSpan.FromSeconds(spread), random).TotalSeconds);

    private static string Allocation(ServerAddress worker) =>
        string.Create(CultureInfo.InvariantCulture, $"action=1000&ip={worker.Host}&port={worker.Port}&node=alpha&lease=tok_1&expires=10");
}
