using System.Collections.Immutable;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote.Transport;
using ClusterActors.ActorTestKit;
using ClusterActors.Membership.Remote;
using ClusterActors.Protocol.Access;
using Google.Protobuf;

namespace ClusterActors.Membership.Tests.Remote;

/// <summary>Two transports of Akka.Remote whose secrets change. <c>a</c> and <c>b</c> stand for the two secrets.</summary>
public class RotationSpecs
{
    private sealed class Member : IAssociationEventListener, IHandleEventListener, IAsyncDisposable
    {
        private readonly Channel<IHandleEvent> _events = Channel.CreateUnbounded<IHandleEvent>();
        private readonly TaskCompletionSource<AssociationHandle> _handle = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly FleetTls _tls;
        private readonly ActorSystem _system;
        private readonly FleetTransport _transport;
        private Address? _address;

        private Member(string secrets)
        {
            _tls = new FleetTls(SecretsOf(secrets));
            var config = ConfigurationFactory.ParseString("akka { loglevel = OFF, stdout-loglevel = OFF }");
            _system = ActorSystem.Create("fleet", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), _tls));
            _transport = new FleetTransport(_system, ConfigurationFactory.ParseString("hostname = \"127.0.0.1\", port = 0, public-port = 0"));
        }

        public static async Task<Member> StartAsync(string secrets)
        {
            var member = new Member(secrets);
            (member._address, var owner) = await member._transport.Listen();
            owner.SetResult(member);
            return member;
        }

        public void Accept(string secrets) => _tls.Replace(SecretsOf(secrets));

        public async Task DialAsync(Member other) => Notify(new InboundAssociation(await _transport.Associate(other._address!)));

        public Task<IHandleEvent> NextAsync() => _events.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit);

        /// <summary>The second message proves that the peer has read the announcement that was sent with the first.</summary>
        public async Task ReachesAsync(Member other)
        {
            foreach (var text in new[] { "one", "two" })
            {
                Assert.True((await _handle.Task.WaitAsync(Eventually.Limit)).Write(ByteString.CopyFromUtf8(text)));
                Assert.Equal(text, Assert.IsType<InboundPayload>(await other.NextAsync()).Payload.ToStringUtf8());
            }
        }

        public void Notify(IAssociationEvent ev)
        {
            var handle = ((InboundAssociation)ev).Association;
            handle.ReadHandlerSource.SetResult(this);
            _handle.SetResult(handle);
        }

        public void Notify(IHandleEvent ev) => _events.Writer.TryWrite(ev);

        public async ValueTask DisposeAsync()
        {
            await _transport.Shutdown();
            _transport.Dispose();
            await _system.Terminate();
            _system.Dispose();
        }

        private static ImmutableArray<SharedSecret> SecretsOf(string letters) => [.. letters.Select(letter => letter == 'a' ? Secrets.Own : Secrets.Other)];
    }

    [Theory]
    [InlineData("ab", "b")]
    [InlineData("b", "ab")]
    public async Task Members_connect_if_they_share_any_secret(string ofDialer, string ofListener)
    {
        await using Member dialer = await Member.StartAsync(ofDialer), listener = await Member.StartAsync(ofListener);

        await dialer.DialAsync(listener);

        await dialer.ReachesAsync(listener);
    }

    [SkippableFact]
    public async Task A_connection_outlives_its_secret_if_both_members_know_the_new_one()
    {
        Requires.Linux("the channel binding of OpenSSL");
        await using Member dialer = await Member.StartAsync("a"), listener = await Member.StartAsync("a");
        await dialer.DialAsync(listener);

        foreach (var secrets in new[] { "ab", "b" })
        {
            dialer.Accept(secrets);
            listener.Accept(secrets);
            await dialer.ReachesAsync(listener);
            await listener.ReachesAsync(dialer);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_ends_if_the_peer_knows_only_a_withdrawn_secret(bool isDialerAhead)
    {
        await using Member dialer = await Member.StartAsync("a"), listener = await Member.StartAsync("a");
        await dialer.DialAsync(listener);
        var (ahead, behind) = isDialerAhead ? (dialer, listener) : (listener, dialer);
        ahead.Accept("ab");
        await ahead.ReachesAsync(behind);

        ahead.Accept("b");

        Assert.IsType<Disassociated>(await ahead.NextAsync());
        Assert.IsType<Disassociated>(await behind.NextAsync());
        await Assert.ThrowsAsync<InvalidAssociationException>(() => behind.DialAsync(ahead));
    }
}
