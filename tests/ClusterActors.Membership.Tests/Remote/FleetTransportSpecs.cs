using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Hosting;
using ClusterActors.Membership.Remote;

namespace ClusterActors.Membership.Tests.Remote;

public static class FleetTransportSpecs
{
    private sealed class ThreadReporter : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(Thread.CurrentThread.Name ?? "");
    }

    public class A_peer_that_knows_the_secret : FleetKit
    {
        [Fact]
        [Trait("Category", "Slow")]
        [Trait("Category", "Gate")]
        public async Task A_node_with_the_secret_joins_with_an_ssl_address()
        {
            var other = Another(Secrets.Own);

            other.Join(Self.SelfAddress);

            await BothAreUp(other);
            Assert.Equal(("akka.ssl.tcp", "akka.ssl.tcp"), (Self.SelfAddress.Protocol, other.SelfAddress.Protocol));
        }

        [Fact]
        [Trait("Category", "Slow")]
        [Trait("Category", "Gate")]
        public async Task Messages_between_members_arrive_complete_and_in_order()
        {
            var other = Another(Secrets.Own);
            other.Join(Self.SelfAddress);
            await BothAreUp(other);
            other.System.ActorOf(actor => actor.ReceiveAny((message, context) => context.Sender.Tell(message)), "echo");
            var echo = Sys.ActorSelection($"{other.SelfAddress}/user/echo");

            // Lengths that fill no record, some records, and nearly the longest frame.
            var messages = Enumerable.Range(0, 3000).Select(i => $"{i} " + new string('x', i % 500 == 0 ? 120_000 : i % 700)).ToList();
            foreach (var message in messages)
                echo.Tell(message, TestActor);

            foreach (var message in messages)
                Assert.Equal(message, await ExpectMsgAsync<string>(Eventually.Limit));
        }

        [Fact]
        [Trait("Category", "Slow")]
        [Trait("Category", "Gate")]
        public async Task A_message_from_a_member_reaches_a_sleeping_actor_without_the_thread_pool()
        {
            var other = Another(Secrets.Own);
            other.System.ActorOf(Props.Create(() => new ThreadReporter()).WithDispatcher(SleepingDispatcher.Name), "thread");
            var reporter = Sys.ActorSelection($"{other.SelfAddress}/user/thread");

            // The pool opens the connection, and takes over when the loop is slow.
            for (var tries = 0; await reporter.Ask<string>("where?", Eventually.Limit) != "io-remote"; tries++)
                Assert.True(tries < 1000, "The actor never ran on the transport's loop.");
        }

        [Fact]
        [Trait("Category", "Slow")]
        [Trait("Category", "Gate")]
        public async Task A_member_that_leaves_is_removed_and_not_marked_unreachable()
        {
            var other = Another(Secrets.Own);
            other.Join(Self.SelfAddress);
            await BothAreUp(other);

            await other.LeaveAsync().WaitAsync(Eventually.Limit);
            await other.System.Terminate().WaitAsync(Eventually.Limit);

            await Eventually.EqualsAsync(1, () => Self.State.Members.Count, "members");
            Assert.Empty(Self.State.Unreachable);
        }
    }

    public class A_peer_with_another_secret : FleetKit
    {
        [Fact]
        public async Task A_node_without_the_fleet_secret_is_refused_when_it_dials()
        {
            var other = Another(Secrets.Other);

            await Refuses(() => Joins(other, Self.SelfAddress));

            IsAloneAndWell();
            Assert.Empty(other.State.Members);
        }

        [Fact]
        public async Task Dialing_a_node_without_the_fleet_secret_fails()
        {
            var other = Another(Secrets.Other);

            await DialsInVain(other.SelfAddress.Port!.Value, () => Task.CompletedTask);

            IsAloneAndWell();
        }
    }

    public class A_peer_without_a_secret : FleetKit
    {
        [Fact]
        public async Task A_node_without_the_fleet_secret_is_refused_when_it_dials()
        {
            var other = Another(secret: null);
            Assert.Equal("akka.tcp", other.SelfAddress.Protocol);

            await Refuses(() => Joins(other, Self.SelfAddress.WithProtocol("akka.tcp")));

            IsAloneAndWell();
            Assert.Empty(other.State.Members);
        }

        [Fact]
        public async Task Dialing_a_node_without_the_fleet_secret_fails()
        {
            var other = Another(secret: null);

            await DialsInVain(other.SelfAddress.Port!.Value, () => Task.CompletedTask);

            IsAloneAndWell();
        }
    }

    /// <summary>Unlike a server of this program he takes everybody's word, so that only the other end can end it.</summary>
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public class A_peer_that_skips_certificate_checks : FleetKit
    {
        [Theory]
        [InlineData(true)]
        [InlineData(false)]
        public async Task A_TLS_client_without_the_secret_is_refused_with_or_without_a_certificate(bool shows)
        {
            using var key = FleetKey.Derive(Secrets.Other);
            using var certificate = OwnCertificate.Certify(key);
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, Port);
            using var stream = new SslStream(client.GetStream());

            await Refuses(async () =>
            {
                try
                {
                    await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
                    {
                        TargetHost = "anyone",
                        ClientCertificates = shows ? [certificate] : [],
                        RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
                    });
                    Assert.Equal(0, await stream.ReadAsync(new byte[1]));
                }
                catch (Exception refused) when (refused is IOException or System.Security.Authentication.AuthenticationException)
                {
                    // Told so by TLS.
                }
            });
        }

        [Fact]
        public async Task A_TLS_server_without_the_secret_receives_no_data_when_dialed()
        {
            using var key = FleetKey.Derive(Secrets.Other);
            using var certificate = OwnCertificate.Certify(key);
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();

            await DialsInVain(((IPEndPoint)listener.LocalEndpoint).Port, async () =>
            {
                using var client = await listener.AcceptTcpClientAsync();
                using var stream = new SslStream(client.GetStream());
                await Assert.ThrowsAnyAsync<Exception>(async () =>
                {
                    await stream.AuthenticateAsServerAsync(certificate);
                    await stream.ReadExactlyAsync(new byte[1]);
                });
            });

            IsAloneAndWell();
        }
    }

    public class Silent_unauthenticated_peers : FleetKit
    {
        [Fact]
        [Trait("Category", "Slow")]
        [Trait("Category", "Gate")]
        public async Task Idle_connections_do_not_prevent_a_member_from_joining()
        {
            var strangers = new List<Socket>();
            for (var i = 0; i < 600; i++)
            {
                strangers.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
                await strangers[i].ConnectAsync(IPAddress.Loopback, Port);
            }

            var other = Another(Secrets.Own);
            other.Join(Self.SelfAddress);

            await BothAreUp(other);
            strangers.ForEach(stranger => stranger.Dispose());
        }
    }

    public class A_node_that_stops : FleetKit
    {
        [Fact]
        public async Task A_handshake_that_fails_after_the_port_has_closed_is_not_logged_as_a_refusal()
        {
            using var hello = new MemoryStream();
            using var writer = new SslStream(hello, leaveInnerStreamOpen: true);
            await Assert.ThrowsAsync<IOException>(() => writer.AuthenticateAsClientAsync("anyone"));
            Sys.EventStream.Subscribe(TestActor, typeof(Warning));
            using var peer = new TcpClient();
            await peer.ConnectAsync(IPAddress.Loopback, Port);
            var stream = peer.GetStream();
            await stream.WriteAsync(hello.ToArray());
            await stream.ReadExactlyAsync(new byte[1]);

            NodeParts.Find<FleetTransport>(Sys)!.Dispose();
            peer.Client.Shutdown(SocketShutdown.Send);

            // The transport logs a refusal before it closes the connection.
            await stream.CopyToAsync(Stream.Null).WaitAsync(Eventually.Limit);
            Sys.Log.Warning("refused nobody");
            var first = await FishForMessageAsync<Warning>(warning => $"{warning.Message}".StartsWith("refused", StringComparison.Ordinal));
            Assert.Equal("refused nobody", $"{first.Message}");
        }
    }

    public class A_peer_that_dies_while_it_is_dialed : FleetKit
    {
        // Akka's own TLS would end this actor system.
        [Fact]
        public async Task A_connection_reset_during_a_dial_does_not_stop_the_actor_system()
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();

            await DialsInVain(((IPEndPoint)listener.LocalEndpoint).Port, async () =>
            {
                using var peer = await listener.AcceptSocketAsync();
                await peer.ReceiveAsync(new byte[1]);
                peer.LingerState = new LingerOption(true, 0);
            });

            IsAloneAndWell();
        }
    }
}
