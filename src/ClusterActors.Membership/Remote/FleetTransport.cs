using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Transport.Dialing;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Membership.Remote;

/// <summary>
/// The Akka.Remote transport of a fleet that has a secret: <see cref="FleetTls"/> over TCP. It replaces Akka's transport and
/// reads addresses, ports and the frame size from the same section, <c>akka.remote.dot-netty.tcp</c>.
/// </summary>
/// <remarks>
/// Akka's own TLS terminates the whole actor system if a dialed peer does not complete the handshake. A server with another
/// secret, or one killed at the wrong moment, would take down every member that knows its address.
/// </remarks>
internal sealed class FleetTransport : Akka.Remote.Transport.Transport, IBulkTransport, IDisposable
{
    /// <summary>The key of the <see cref="ConnectionEngine"/> in the transport's section.</summary>
    public const string EngineKey = "poll-engine";

    /// <summary>The maximum number of concurrent inbound handshakes. A further one evicts the oldest.</summary>
    private const int MaxHandshakes = 256;

    /// <summary>Akka's overhead on top of <c>maximum-frame-size</c>, in bytes.</summary>
    private const int Envelope = 1024;

    private const string Unproven = "has not proven that it knows the secret in security.secretFile";

    /// <summary>The timeout to connect and authenticate, after the lookup of the name. It is shorter than Akka's own.</summary>
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly ListenSettings Options = new();

    private readonly ILoggingAdapter _log;
    private readonly FleetTls _tls;
    private readonly Refusals _refusals;
    private readonly TaskCompletionSource<IAssociationEventListener> _owner = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<IActorRef> _bulkReceiver = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<FleetAssociation, Task> _open = new(ReferenceEqualityComparer.Instance);
    private readonly LoopStream?[] _handshakes = new LoopStream?[MaxHandshakes];
    private readonly Dialer _dialer = new(Options, TimeProvider.System);
    private RemoteLoop? _loop;
    private Socket? _listening;
    private ICancelable? _ticks;
    private Address? _self;
    private volatile bool _isClosed;

    /// <summary>Called by Akka.</summary>
    /// <param name="system">The actor system; its setup holds a <see cref="FleetTls"/>.</param>
    /// <param name="config">Section <c>akka.remote.dot-netty.tcp</c>.</param>
    public FleetTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "ssl.tcp";
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size", null) ?? 128_000;
        _log = Logging.GetLogger(system, this);
        _tls = system.Settings.Setup.Get<FleetTls>().Value;
        _refusals = new Refusals(_log, TimeProvider.System);
        _tls.Changed += CheckSecrets;
    }

    /// <summary>Opens the port.</summary>
    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var endpoint = new IPEndPoint(await AddressOf(Config.GetString("hostname")).ConfigureAwait(false), Config.GetInt("port"));
        _listening = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (endpoint.Address.Equals(IPAddress.IPv6Any))
            _listening.DualMode = true;
        _listening.Bind(endpoint);
        _listening.Listen(Config.GetInt("backlog", 4096));

        var bound = (IPEndPoint)_listening.LocalEndPoint!;
        var (host, port) = (Config.GetString("public-hostname"), Config.GetInt("public-port"));
        _self = ToAddress(string.IsNullOrEmpty(host) ? bound.Address.ToString() : host, port > 0 ? port : bound.Port);
        _loop = new RemoteLoop(RuntimeFeature.ToEngine(Enum.Parse<ConnectionEngine>(Config.GetString(EngineKey, nameof(ConnectionEngine.Auto)))));
        _ = AcceptAsync(_listening);
        _ticks = System.Scheduler.Advanced.ScheduleRepeatedlyCancelable(Confirmations.Interval, Confirmations.Interval, Tick);
        NodeParts.Add(System, this);
        return (_self, _owner);
    }

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => true;

    /// <summary>Connects to another member.</summary>
    /// <exception cref="InvalidAssociationException">The member is unreachable or does not know the secret.</exception>
    public override async Task<AssociationHandle> Associate(Address remoteAddress) => await DialAsync(remoteAddress, isBulk: false).ConfigureAwait(false);

    /// <inheritdoc/>
    public void Receive(IActorRef receiver) => _bulkReceiver.TrySetResult(receiver);

    /// <inheritdoc/>
    public void Connect(Address peer, IActorRef owner) => _ = ConnectAsync(peer, owner);

    /// <summary>Closes the port, and closes each connection after it has sent its queue or timed out.</summary>
    public override async Task<bool> Shutdown()
    {
        Dispose();
        foreach (var association in _open.Keys)
            association.Disassociate("the actor system ends", _log);
        using (_loop)
            await Task.WhenAll(_open.Values).ConfigureAwait(false);
        return true;
    }

    /// <summary>Closes the port.</summary>
    public void Dispose()
    {
        _isClosed = true;
        _tls.Changed -= CheckSecrets;
        _ticks?.Cancel();
        _listening?.Dispose();
    }

    /// <summary>Lets the connections send and check their <see cref="Confirmations"/>.</summary>
    public void Tick()
    {
        foreach (var (association, _) in _open)
            association.OnTick?.Invoke();
    }

    private static async Task<IPAddress> AddressOf(string? host) => host switch
    {
        null or "" => IPAddress.Any,
        _ when IPAddress.TryParse(host, out var address) => address,
        _ => (await Dns.GetHostAddressesAsync(host).ConfigureAwait(false))[0],
    };

    private async Task<FleetAssociation> DialAsync(Address remoteAddress, bool isBulk)
    {
        // The caller may be the thread of the timers, which must not do a handshake.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        IPAddress[] addresses;
        try
        {
            var host = remoteAddress.Host.Trim('[', ']');
            addresses = await NameLookup.Default.ResolveAsync(host, HandshakeTimeout, TimeProvider.System, CancellationToken.None).ConfigureAwait(false);
        }
        catch (SocketException failure)
        {
            throw new InvalidAssociationException($"{remoteAddress} cannot be connected to: {failure.Message}");
        }

        using var limit = new CancellationTokenSource(HandshakeTimeout);

        // During a rotation, the member may know only one of the two secrets.
        foreach (var identity in _tls.Identities)
        {
            LoopStream? socket = null;
            try
            {
                var connected = await _dialer.ConnectAsync(addresses, remoteAddress.Port!.Value, limit.Token).ConfigureAwait(false);
                socket = new LoopStream(connected, _loop!);
                var (stream, options) = (new SslStream(socket), isBulk ? identity.BulkClient : identity.Client);
                await OpenSslBuffers.ReleaseWhenIdleAsync(() => stream.AuthenticateAsClientAsync(options, limit.Token)).ConfigureAwait(false);
                if (isBulk)
                    BulkConnection.ConfigureSender(connected);
                if (FleetIdentity.IsBulk(stream) == isBulk)
                    return Open(socket, stream, identity, remoteAddress);
                await stream.DisposeAsync().ConfigureAwait(false);
                throw new InvalidAssociationException($"{remoteAddress} runs a version that is too old for this fleet. Upgrade it");
            }
            catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException or OperationCanceledException)
            {
                if (socket is null)
                    throw new InvalidAssociationException($"{remoteAddress} cannot be connected to: {failure.Message}");
                await socket.DisposeAsync().ConfigureAwait(false);
            }
        }

        throw new InvalidAssociationException($"{remoteAddress} {Unproven}. That is harmless if it is just starting or stopping");
    }

    private async Task ConnectAsync(Address peer, IActorRef owner)
    {
        try
        {
            _ = new BulkConnection(await DialAsync(peer, isBulk: true).ConfigureAwait(false), owner, _log);
        }
        catch (Exception failure)
        {
            owner.Tell(new BulkEvent.Refused(peer, failure.Message), ActorRefs.NoSender);
        }
    }

    /// <summary>
    /// Accepts connections until the port is closed. Handshakes run concurrently, so that idle unauthenticated peers cannot
    /// block members.
    /// </summary>
    private async Task AcceptAsync(Socket listening)
    {
        var owner = await _owner.Task.ConfigureAwait(false);
        for (var slot = 0; ; slot = (slot + 1) % MaxHandshakes)
        {
            try
            {
                var socket = await listening.AcceptAsync().ConfigureAwait(false);
                _ = AuthenticateAsync(socket, slot, owner);
            }
            catch (Exception failure) when (failure is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return;
            }
            catch (SocketException failure)
            {
                // For example, the process is out of file descriptors, which its other ports report. The backlog is accepted
                // later.
                _log.Debug("The Akka.Remote port cannot accept connections at the moment: {Reason}", failure.Message);
                await Task.Delay(Pause).ConfigureAwait(false);
            }
        }
    }

    private async Task AuthenticateAsync(Socket accepted, int slot, IAssociationEventListener owner)
    {
        IPEndPoint? from = null;
        LoopStream? socket = null;
        using var limit = new CancellationTokenSource(HandshakeTimeout);
        try
        {
            from = (IPEndPoint)accepted.RemoteEndPoint!;
            if (from.Address.IsIPv4MappedToIPv6)
                from.Address = from.Address.MapToIPv4();
            SocketOptions.Apply(accepted, Options.KeepAlive);
            socket = new LoopStream(accepted, _loop!);
            Interlocked.Exchange(ref _handshakes[slot], socket)?.Dispose();
            var stream = new SslStream(socket);
            FleetIdentity? identity = null;
            await OpenSslBuffers.ReleaseWhenIdleAsync(() => stream.AuthenticateAsServerAsync(
                (_, hello, _, _) => ValueTask.FromResult((identity = _tls.Find(hello.ServerName)).Server), state: null, limit.Token)).ConfigureAwait(false);
            if (!ReleaseSlot(slot, socket))
                return; // a newer connection has evicted and closed this one
            var isBulk = FleetIdentity.IsBulk(stream);
            if (isBulk)
                BulkConnection.ConfigureReceiver(accepted);
            var association = Open(socket, stream, identity!, ToAddress(from.Address.ToString(), from.Port));
            if (isBulk)
                new BulkInput(association, await _bulkReceiver.Task.ConfigureAwait(false)).Start();
            else
                owner.Notify(new InboundAssociation(association));
        }
        catch (Exception)
        {
            // A failure caused by an unauthenticated peer must affect only its own connection.
            ReleaseSlot(slot, socket);

            // A node that stops cuts the handshakes of members too.
            if (from is not null && !_isClosed)
                _refusals.Add(from.Address, Unproven);
            (socket ?? (IDisposable)accepted).Dispose();
        }
    }

    private bool ReleaseSlot(int slot, LoopStream? socket) => Interlocked.CompareExchange(ref _handshakes[slot], null, socket) == socket;

    private FleetAssociation Open(LoopStream socket, SslStream stream, FleetIdentity identity, Address remote)
    {
        var association = new FleetAssociation(socket, stream, identity, _self!, remote, (int)MaximumPayloadBytes + Envelope);
        var running = association.RunAsync();
        _open[association] = running;
        _ = running.ContinueWith(_ => _open.TryRemove(association, out var _), TaskScheduler.Default);

        // The secrets may have changed during the handshake.
        CheckSecrets(association);
        return association;
    }

    private void CheckSecrets()
    {
        foreach (var association in _open.Keys)
            CheckSecrets(association);
    }

    private void CheckSecrets(FleetAssociation association)
    {
        if (!association.CheckSecrets(_tls.Secrets))
            _log.Warning("Closed the Akka.Remote connection with {Remote}, because its secret has been withdrawn", association.RemoteAddress);
    }

    private Address ToAddress(string host, int port) => new(
        SchemeIdentifier, System.Name, IPAddress.TryParse(host, out var ip) && ip.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{ip}]" : host, port);
}
