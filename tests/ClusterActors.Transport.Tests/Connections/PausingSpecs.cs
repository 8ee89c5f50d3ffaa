using Akka.Actor;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Tests.Harness;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

public abstract class PausingSpecs(TestEngine engine) : TransportContract(engine)
{
    public sealed class With_epoll() : PausingSpecs(TestEngine.Epoll);

    public sealed class With_sockets() : PausingSpecs(TestEngine.Sockets);

    private static readonly TestConnection.Do Resume = new(connection => connection.ResumeReading());

    [Fact]
    public async Task Unconsumed_bytes_are_delivered_again_when_reading_resumes()
    {
        var (peer, server) = await PairAsync(connection => Props.Create(() => new PausingConnection(connection, Journal, false)));
        await peer.SendAsync("abc"u8.ToArray());
        Assert.Equal("abc"u8.ToArray(), await ArrivedAsync());

        server.Actor.Tell(Resume);
        Assert.Equal("bc"u8.ToArray(), await ArrivedAsync());
        server.Actor.Tell(Resume);
        Assert.Equal("c"u8.ToArray(), await ArrivedAsync());
    }

    [Fact]
    public async Task Bytes_that_arrive_during_a_pause_are_delivered_after_the_unconsumed_bytes()
    {
        var (peer, server) = await PairAsync(connection => Props.Create(() => new PausingConnection(connection, Journal, false)));
        await peer.SendAsync("ab"u8.ToArray());
        Assert.Equal("ab"u8.ToArray(), await ArrivedAsync());

        await peer.SendAsync("c"u8.ToArray());
        await Host.RoundAsync();
        Assert.True(Journal.IsEmpty);

        server.Actor.Tell(Resume);
        Assert.Equal("b"u8.ToArray(), await ArrivedAsync());
        server.Actor.Tell(Resume);
        Assert.Equal("c"u8.ToArray(), await ArrivedAsync());
    }

    [Fact]
    public async Task Resuming_within_a_delivery_delivers_the_remaining_bytes_immediately()
    {
        var (peer, _) = await PairAsync(connection => Props.Create(() => new PausingConnection(connection, Journal, true)));

        await peer.SendAsync("abc"u8.ToArray());

        Assert.Equal("abc"u8.ToArray(), await ArrivedAsync());
        Assert.Equal("bc"u8.ToArray(), await ArrivedAsync());
        Assert.Equal("c"u8.ToArray(), await ArrivedAsync());
    }

    [Fact]
    public async Task A_pause_between_deliveries_delays_the_next_delivery_until_reading_resumes()
    {
        var (peer, server) = await PairAsync(connection => Props.Create(() => new RecordingConnection(connection, Journal)));
        await TestConnection.DoAsync(server.Actor, connection => connection.PauseReading());
        await peer.SendAsync("abc"u8.ToArray());
        await Host.RoundAsync();
        Assert.True(Journal.IsEmpty);

        server.Actor.Tell(Resume);
        Assert.Equal("abc"u8.ToArray(), await ArrivedAsync());
    }

    [Fact]
    public async Task Many_pauses_lose_nothing()
    {
        var (peer, server) = await PairAsync(connection => Props.Create(() => new PausingConnection(connection, Journal, false)));
        var bytes = Random(500);

        await peer.SendSplitAsync(bytes, 7);
        var firsts = new List<byte>();
        while (firsts.Count < bytes.Length)
        {
            firsts.Add((await ArrivedAsync())[0]);
            server.Actor.Tell(Resume);
        }

        Assert.Equal(bytes, firsts);
    }

    [Fact]
    public async Task End_of_stream_is_reported_only_after_reading_resumes()
    {
        var (peer, server) = await PairAsync(connection => Props.Create(() => new RecordingConnection(connection, Journal)));
        await TestConnection.DoAsync(server.Actor, connection => connection.PauseReading());
        await peer.SendAsync("last words"u8.ToArray());
        peer.FinishSending();
        await Host.RoundAsync();
        Assert.True(Journal.IsEmpty);

        server.Actor.Tell(Resume);
        Assert.Equal("last words"u8.ToArray(), await ArrivedAsync());
        Assert.Equal(ConnectionEnd.EndOfStream, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
    }

    private async Task<byte[]> ArrivedAsync() => (await Journal.NextAsync<ConnectionNews.Arrived>()).Bytes;
}
