using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Akka.Actor;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;
using ClusterActors.Membership.Remote;

namespace ClusterActors.Membership.Tests.Remote;

/// <summary>The test actor owns a connection from this member to another.</summary>
public class BulkConnectionSpecs : FleetKit
{
    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Messages_arrive_in_order_with_the_address_of_their_sender()
    {
        var (connection, _, receiver) = await ConnectAsync();
        byte[][] messages = [.. Enumerable.Range(1, 3000).Select(number => Enumerable.Repeat((byte)number, number % 500 == 0 ? 120_000 : number).ToArray())];

        foreach (var message in messages)
        {
            while (!connection.HasRoom)
                await ExpectMsgAsync<BulkEvent.Drained>(Eventually.Limit);
            connection.Send(message);
        }

        connection.Close();
        foreach (var message in messages)
        {
            var received = await receiver.ExpectMsgAsync<BulkEvent.Received>(Eventually.Limit);
            Assert.True(received.Peer == Self.SelfAddress && received.Message.Span.SequenceEqual(message), $"{received.Peer}: {received.Message.Length} bytes");
        }

        await receiver.ExpectMsgAsync<BulkEvent.InputEnded>(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_connection_that_is_not_read_fills_up_while_Akka_messages_still_arrive()
    {
        var other = Another(Secrets.Own);
        TransportOf(Sys).Connect(other.SelfAddress, TestActor);
        var connection = (await ExpectMsgAsync<BulkEvent.Opened>(Eventually.Limit)).Connection;
        var guardian = Sys.ActorSelection($"{other.SelfAddress}/user");

        var sent = 0;
        for (; connection.HasRoom; await guardian.ResolveOne(Eventually.Limit))
        {
            Assert.True(++sent < 200, "The connection has taken 20 MB.");
            connection.Send(new byte[100_000]);
        }

        var receiver = CreateTestProbe(other.System);
        TransportOf(other.System).Receive(receiver);
        Assert.Equal(sent, await receiver.ReceiveNAsync(sent, Eventually.Limit).OfType<BulkEvent.Received>().CountAsync());
        await ExpectMsgAsync<BulkEvent.Drained>(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_member_with_another_secret_is_refused()
    {
        TransportOf(Sys).Connect(Another(Secrets.Other).SelfAddress, TestActor);

        Assert.Contains("knows the secret", (await ExpectMsgAsync<BulkEvent.Refused>(Eventually.Limit)).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_is_too_old_is_refused_after_a_successful_handshake()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var options = new FleetIdentity(Secrets.Own).Server;
        options.ApplicationProtocols = [new SslApplicationProtocol("cluster-actors-bulk/1"), new SslApplicationProtocol("cluster-actors/2")];

        TransportOf(Sys).Connect(Self.SelfAddress.WithPort(((IPEndPoint)listener.LocalEndpoint).Port), TestActor);
        using var client = await listener.AcceptTcpClientAsync();
        await using var stream = new SslStream(client.GetStream());
        await stream.AuthenticateAsServerAsync(options);

        Assert.Contains("too old", (await ExpectMsgAsync<BulkEvent.Refused>(Eventually.Limit)).Reason, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Only_a_connection_whose_bytes_reach_no_process_is_closed_with_one_warning()
    {
        var (healthy, _, receiver) = await ConnectAsync();
        healthy.Send([1]);
        await receiver.ExpectMsgAsync<BulkEvent.Received>(Eventually.Limit);
        using var listener = new TcpListener(IPAddress.Loopback, 0);

        await EventFilter.Warning(contains: "has confirmed nothing for 10 s").ExpectOneAsync(Eventually.Limit, async () =>
        {
            var (lost, stream) = await ConnectToSilentPeerAsync(listener, "cluster-actors-bulk/2");
            await using var peer = stream;
            Assert.Same(lost, (await ExpectMsgAsync<BulkEvent.Closed>(Eventually.Limit)).Connection);
        });

        healthy.Send([2]);
        await receiver.ExpectMsgAsync<BulkEvent.Received>(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_start_of_a_large_message_is_confirmed()
    {
        TransportOf(Sys).Receive(TestActor);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, Port);
        await using var stream = new SslStream(client.GetStream());
        await stream.AuthenticateAsClientAsync(new FleetIdentity(Secrets.Own).BulkClient);

        await stream.WriteAsync((byte[])[.. BitConverter.GetBytes(100_000), .. new byte[300]]);

        var confirmation = new byte[sizeof(int) + sizeof(long)];
        while (BitConverter.ToInt64(confirmation, sizeof(int)) == 0)
            await stream.ReadExactlyAsync(confirmation).AsTask().WaitAsync(Eventually.Limit);
        Assert.Equal(300, BitConverter.ToInt64(confirmation, sizeof(int)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_withdrawn_secret_closes_the_connection()
    {
        var (_, other, _) = await ConnectAsync();

        TlsOf(other).Replace([Secrets.Other]);

        await ExpectMsgAsync<BulkEvent.Closed>(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_connection_survives_a_rotation_of_the_secret()
    {
        var (connection, other, receiver) = await ConnectAsync();

        TlsOf(other).Replace([Secrets.Own, Secrets.Other]);
        TlsOf(Sys).Replace([Secrets.Own, Secrets.Other]);
        await ReachesAsync();
        await ReachesAsync();
        TlsOf(other).Replace([Secrets.Other]);

        await ReachesAsync();

        async Task ReachesAsync()
        {
            connection.Send([1]);
            await receiver.ExpectMsgAsync<BulkEvent.Received>(Eventually.Limit);
        }
    }

    private static FleetTransport TransportOf(ActorSystem system) => NodeParts.Find<FleetTransport>(system)!;

    private static FleetTls TlsOf(ActorSystem system) => system.Settings.Setup.Get<FleetTls>().Value;

    /// <summary>The peer's kernel acknowledges all bytes, as that of a proxy does.</summary>
    private async Task<(IBulkConnection Connection, SslStream Peer)> ConnectToSilentPeerAsync(TcpListener listener, string protocol)
    {
        listener.Start();
        var options = new FleetIdentity(Secrets.Own).Server;
        options.ApplicationProtocols = [new SslApplicationProtocol(protocol)];
        TransportOf(Sys).Connect(Self.SelfAddress.WithPort(((IPEndPoint)listener.LocalEndpoint).Port), TestActor);
        var stream = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
        await stream.AuthenticateAsServerAsync(options);
        return ((await ExpectMsgAsync<BulkEvent.Opened>(Eventually.Limit)).Connection, stream);
    }

    private async Task<(IBulkConnection Connection, ActorSystem Other, TestProbe Receiver)> ConnectAsync()
    {
        var other = Another(Secrets.Own);
        var receiver = CreateTestProbe(other.System);
        TransportOf(other.System).Receive(receiver);
        TransportOf(Sys).Connect(other.SelfAddress, TestActor);
        var opened = await ExpectMsgAsync<BulkEvent.Opened>(Eventually.Limit);
        Assert.Equal(other.SelfAddress, opened.Peer);
        return (opened.Connection, other.System, receiver);
    }
}
