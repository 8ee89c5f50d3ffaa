using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Actor.Dsl;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Gateway.Certificates;
using ClusterActors.Actors.Gateway.Remote;
using ClusterActors.TestSupport;

namespace ClusterActors.Actors.Tests.Gateway.Remote;

public static class FleetTransportSpecs
{
    public class One_that_knows_the_secret : FleetKit
    {
        [Fact]
        public async Task Becomes_a_member_at_an_address_that_says_so()
        {
            var other = Another(Secrets.Own);

            other.Join(Self.SelfAddress);

            await BothAreUp(other);
            Assert.Equal(("akka.ssl.tcp", "akka.ssl.tcp"), (Self.SelfAddress.Protocol, other.SelfAddress.Protocol));
        }

        [Fact]
        public async Task Gets_every_message_whole_and_in_order()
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
        public async Task Says_goodbye_and_is_not_missed()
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

    public class One_with_another_secret : FleetKit
    {
        [Fact]
        public async Task Is_refused_when_it_dials()
        {
            var other = Another(Secrets.Other);

            await Refuses(() => Joins(other, Self.SelfAddress));

            IsAloneAndWell();
            Assert.Empty(other.State.Members);
        }

        [Fact]
        public async Task Is_left_when_it_is_dialed()
        {
            var other = Another(Secrets.Other);

            await DialsInVain(other.SelfAddress.Port!.Value, () => Task.CompletedTask);

            IsAloneAndWell();
        }
    }

    public class One_without_a_secret : FleetKit
    {
        [Fact]
        public async Task Is_refused_when_it_dials()
        {
            var other = Another(secret: null);
            Assert.Equal("akka.tcp", other.SelfAddress.Protocol);

            await Refuses(() => Joins(other, Self.SelfAddress.WithProtocol("akka.tcp")));

            IsAloneAndWell();
            Assert.Empty(other.State.Members);
        }

        [Fact]
        public async Task Is_left_when_it_is_dialed()
        {
            var other = Another(secret: null);

            await DialsInVain(other.SelfAddress.Port!.Value, () => Task.CompletedTask);

            IsAloneAndWell();
        }
    }

    /// <summary>Unlike a server of this program he takes everybody's word, so that only the other end can end it.</summary>
    public class A_stranger_who_trusts_everyone : FleetKit
    {
        [Theory]
        [InlineData(true)]
        [InlineData(false)]
        public async Task Is_refused_whether_he_shows_a_certificate_or_none(bool shows)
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
        public async Task Is_told_nothing_when_he_is_dialed()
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

    public class Strangers_who_say_nothing : FleetKit
    {
        [Fact]
        public async Task Keep_no_member_out()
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

    public class One_that_dies_while_it_is_dialed : FleetKit
    {
        // Akka's own TLS would end this actor system.
        [Fact]
        public async Task Takes_nobody_down()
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
