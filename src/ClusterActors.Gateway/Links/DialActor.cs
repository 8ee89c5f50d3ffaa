using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using Akka.Actor;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Dialing;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// Makes one attempt to open a link, and then watches the link. The parent receives <see cref="LinkEvents.Opened"/> on
/// success, and always <see cref="LinkEvents.Ended"/> once. States: Dialing (until a socket or a failure) and Following
/// (until the connection closes, or no event loop has adopted the socket in time).
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A token source without a timer holds nothing.")]
internal sealed class DialActor : UntypedActor, IWithTimers
{
    private sealed record Connected(Socket Socket) : INoSerializationVerificationNeeded;

    /// <summary>The peer disconnected before an event loop adopted the socket.</summary>
    private sealed record NotAdopted : INoSerializationVerificationNeeded;

    private sealed class Factory(Func<Connection, IActorRef, Props> link, IActorRef dialer, bool isForReserved) : IConnectionFactory
    {
        public bool WantsReserved => isForReserved;

        public Props Props(Connection connection) => link(connection, dialer);
    }

    private readonly CancellationTokenSource _stopping = new();
    private readonly HostAndPort _address;
    private readonly Func<Connection, IActorRef, Props> _link;
    private readonly GatewayOptions _options;
    private readonly bool _isForReserved;
    private readonly int _firstAddress;
    private LinkEvents.Ended _end = Failure("this server is leaving");

    public DialActor(HostAndPort address, Func<Connection, IActorRef, Props> link, GatewayOptions options, bool isForReserved, int firstAddress)
    {
        _firstAddress = firstAddress;
        _isForReserved = isForReserved;
        _address = address;
        _link = link;
        _options = options;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="address">Where to dial.</param>
    /// <param name="link">Creates the props of the connection's <see cref="DialedActor"/>, given the dialer.</param>
    /// <param name="options">The gateway's settings and dependencies.</param>
    /// <param name="isForReserved">Whether the link belongs on the reserved event loop.</param>
    /// <param name="firstAddress">Index of the address to try first, if the name has several.</param>
    public static Props Props(
        HostAndPort address, Func<Connection, IActorRef, Props> link, GatewayOptions options, bool isForReserved = false, int firstAddress = 0) =>
        Akka.Actor.Props.Create(() => new DialActor(address, link, options, isForReserved, firstAddress));

    protected override void PreStart() =>
        new Dialer(_options.Settings.Listen, _options.Time) { FirstAddress = _firstAddress }
            .ConnectAfterLookupAsync(_address.Host, _address.Port, _options.Settings.HandshakeTimeout, _stopping.Token)
            .PipeTo(Self, success: socket => new Connected(socket), failure: error => Failure(Explain(error)) with { IsAway = true });

    protected override void PostStop()
    {
        _stopping.Cancel();
        Context.Parent.Tell(_end);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Connected connected:
                Adopt(connected.Socket);
                break;
            case LinkEvents.Ended failed:
                End(failed);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Following(object message)
    {
        switch (message)
        {
            case LinkEvents.Started started:
                Timers.Cancel(nameof(NotAdopted));

                // An actor that fails during startup is stopped without sending Ended.
                Context.WatchWith(started.Link, Failure("the connection failed"));
                break;
            case LinkEvents.Opened:
                Context.Parent.Tell(message);
                break;
            case LinkEvents.Ended ended:
                End(ended);
                break;
            case NotAdopted:
                End(Failure("the connection closed immediately"));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Adopt(Socket socket)
    {
        try
        {
            _options.Loops.Adopt(socket, new Factory(_link, Self, _isForReserved));
        }
        catch (InvalidOperationException noLoop)
        {
            socket.Dispose();
            End(Failure(noLoop.Message));
            return;
        }

        Timers.StartSingleTimer(nameof(NotAdopted), new NotAdopted(), _options.Settings.HandshakeTimeout);
        Become(Following);
    }

    private void End(LinkEvents.Ended end)
    {
        _end = end;
        Context.Stop(Self);
    }

    private static LinkEvents.Ended Failure(string reason) => new(reason, HandshakeOutcome.Understood);

    private static string Explain(Exception error) => error switch
    {
        OperationCanceledException => "no answer in time",
        AggregateException { InnerException: { } inner } => Explain(inner),
        _ => error.Message,
    };
}

/// <summary>Dials other workers for replication or exchange. Each link has one child actor for its lifetime.</summary>
internal sealed class PeerLinksActor : UntypedActor
{
    // One link for the exchange and one for groups, to every known worker.
    private const int MaxExchangeLinks = 512;

    private readonly GatewayOptions _options;

    // What to do with the reason and the code of a refusal if a link does not open; null once it is open.
    private readonly Dictionary<IActorRef, Action<string, Reply?>?> _links = [];

    public PeerLinksActor(GatewayOptions options) => _options = options;

    /// <param name="options">The gateway's settings, with the cluster port that was actually bound.</param>
    public static Props Props(GatewayOptions options) => Akka.Actor.Props.Create(() => new PeerLinksActor(options));

    // Each attempt gets one reply. Retrying is up to the caller.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void PostStop()
    {
        foreach (var fail in _links.Values)
            fail?.Invoke("this server is leaving", null);
    }

    protected override void OnReceive(object message)
    {
        var (settings, owner) = (_options.Settings, Sender);
        switch (message)
        {
            case PeerLinkCommands.Dial dial:
                Dial(
                    dial.Address,
                    (connection, dialer) => PeerLinkActor.Props(connection, settings, dial, owner, dialer),
                    (reason, refusal) => owner.Tell(new PeerLinkEvents.Failed(dial.Address, reason) { Refusal = refusal, Peer = dial.Peer }),
                    settings.MaxStoreLinks,
                    dial.IsForReserved);
                break;
            case ExchangeLinkCommands.Dial dial:
                Dial(
                    dial.Address,
                    (connection, dialer) => ExchangeLinkActor.Props(connection, settings, dial, owner, dialer),
                    (reason, _) => owner.Tell(new ExchangeLinkEvents.Failed(dial.To, reason)),
                    MaxExchangeLinks);
                break;
            case LinkEvents.Opened:
                _links[Sender] = null;
                break;
            case LinkEvents.Ended ended:
                if (_links.Remove(Sender, out var fail))
                    fail?.Invoke(ended.Reason, ended.Refusal);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Dial(HostAndPort address, Func<Connection, IActorRef, Props> link, Action<string, Reply?> fail, int maxLinks, bool isForReserved = false)
    {
        if (_links.Count >= maxLinks)
            fail($"this server has dialed {maxLinks} links to other workers already, which is the limit", null);
        else
            _links.Add(Context.ActorOf(DialActor.Props(address, link, _options, isForReserved)), fail);
    }
}

/// <summary>The outcome of a handshake with a manager.</summary>
internal enum HandshakeOutcome
{
    /// <summary>The manager understood the handshake and either accepted it or refused it with a reason.</summary>
    Understood,

    /// <summary>The peer accepted the connection but did not respond.</summary>
    Unanswered,

    /// <summary>
    /// The CshBBrain handshake was refused, or the echo shows that the manager is not a CshBBrain server (PROTOCOL.md section
    /// 1.2).
    /// </summary>
    NotCshBBrain,
}
