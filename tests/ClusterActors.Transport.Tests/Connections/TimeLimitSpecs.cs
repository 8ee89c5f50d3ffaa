using Akka.Actor;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

public abstract class TimeLimitSpecs(TestEngine engine) : TransportContract(engine)
{
    public sealed class With_epoll() : TimeLimitSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : TimeLimitSpecs(TestEngine.Sockets);

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task DeadlinePassed_is_sent_once_when_the_deadline_expires()
    {
        var (_, server) = await PairAsync(Recording);
        await TestConnection.DoAsync(server.Actor, connection => connection.SetDeadline(5 * Second));

        await Host.AdvanceAsync((5 * Second) - Moment);
        Assert.True(Journal.IsEmpty);
        await Host.AdvanceAsync(Second);
        await Journal.NextAsync<ConnectionEvents.DeadlinePassed>();
        await Host.AdvanceAsync(60 * Second);
        Assert.True(Journal.IsEmpty);
    }

    [Fact]
    public async Task A_later_deadline_replaces_an_earlier_one()
    {
        var (_, server) = await PairAsync(Recording);
        await TestConnection.DoAsync(server.Actor, connection => connection.SetDeadline(5 * Second));
        await TestConnection.DoAsync(server.Actor, connection => connection.SetDeadline(10 * Second));

        await Host.AdvanceAsync(9 * Second);
        Assert.True(Journal.IsEmpty);
        await Host.AdvanceAsync(Second);
        await Journal.NextAsync<ConnectionEvents.DeadlinePassed>();
    }

    [Fact]
    public async Task A_cleared_deadline_does_not_fire()
    {
        var (_, server) = await PairAsync(Recording);
        await TestConnection.DoAsync(server.Actor, connection => connection.SetDeadline(5 * Second));
        await TestConnection.DoAsync(server.Actor, connection => connection.SetDeadline(null));

        await Host.AdvanceAsync(60 * Second);
        Assert.True(Journal.IsEmpty);
    }

    [Fact]
    public async Task A_deadline_of_TimeSpan_MaxValue_does_not_fire()
    {
        var (_, server) = await PairAsync(Recording);
        await TestConnection.DoAsync(server.Actor, connection => connection.SetDeadline(TimeSpan.MaxValue));

        await Host.AdvanceAsync(60 * Second);
        Assert.True(Journal.IsEmpty);
    }

    [Fact]
    public async Task WentIdle_is_sent_once_when_the_idle_limit_is_reached()
    {
        var (_, server) = await PairAsync(Recording);
        await TestConnection.DoAsync(server.Actor, connection => connection.SetIdleLimit(5 * Second));

        await Host.AdvanceAsync((5 * Second) - Moment);
        Assert.True(Journal.IsEmpty);
        await Host.AdvanceAsync(Second);
        await Journal.NextAsync<ConnectionEvents.WentIdle>();
        await Host.AdvanceAsync(60 * Second);
        Assert.True(Journal.IsEmpty);
    }

    [Fact]
    public async Task Incoming_bytes_reset_the_idle_time_and_WentIdle_is_sent_again()
    {
        var (peer, server) = await PairAsync(Recording);
        await TestConnection.DoAsync(server.Actor, connection => connection.SetIdleLimit(5 * Second));
        await Host.AdvanceAsync(5 * Second);
        await Journal.NextAsync<ConnectionEvents.WentIdle>();

        await peer.SendAsync("x"u8.ToArray());
        await Journal.NextAsync<ConnectionNews.Arrived>();
        Assert.Equal(TimeSpan.Zero, await TestConnection.AskAsync(server.Actor, connection => connection.IdleTime));
        await Host.AdvanceAsync(4 * Second);
        Assert.True(Journal.IsEmpty);
        Assert.Equal(4 * Second, await TestConnection.AskAsync(server.Actor, connection => connection.IdleTime));
        await Host.AdvanceAsync(Second);
        await Journal.NextAsync<ConnectionEvents.WentIdle>();
    }

    [Fact]
    public async Task Setting_the_idle_limit_again_sends_WentIdle_again()
    {
        var (_, server) = await PairAsync(Recording);
        await TestConnection.DoAsync(server.Actor, connection => connection.SetIdleLimit(5 * Second));
        await Host.AdvanceAsync(5 * Second);
        await Journal.NextAsync<ConnectionEvents.WentIdle>();

        await TestConnection.DoAsync(server.Actor, connection => connection.SetIdleLimit(10 * Second));
        await Host.AdvanceAsync(5 * Second);
        await Journal.NextAsync<ConnectionEvents.WentIdle>();
    }

    [Fact]
    public async Task A_connection_does_not_go_idle_while_reading_is_paused()
    {
        var (_, server) = await PairAsync(Recording);
        await TestConnection.DoAsync(server.Actor, connection => connection.SetIdleLimit(5 * Second));
        await TestConnection.DoAsync(server.Actor, connection => connection.PauseReading());
        await Host.AdvanceAsync(60 * Second);
        Assert.True(Journal.IsEmpty);

        await TestConnection.DoAsync(server.Actor, connection => connection.ResumeReading());
        await Host.AdvanceAsync(4 * Second);
        Assert.True(Journal.IsEmpty);
        await Host.AdvanceAsync(Second);
        await Journal.NextAsync<ConnectionEvents.WentIdle>();
    }

    private Props Recording(Connection connection) => Props.Create(() => new RecordingConnection(connection, Journal));
}
