using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Manager.Links;

/// <summary>
/// Maintains the link to one manager and never gives up. States: Dialing (until the link opens or fails), Linked (until it
/// closes), Waiting (until the pause is over) and Leaving (stops the actor once the link is closed).
/// </summary>
internal sealed class ManagerDialActor : PartActor
{
    private sealed record Redial : INoSerializationVerificationNeeded;

    /// <summary>The close reason by which a manager knows that the server stays in the fleet (D11).</summary>
    public const string ReleaseReason = "this server reports to other managers";

    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    // The servers of a fleet start and restart at different times.
    private static readonly TimeSpan ExpectedAbsence = TimeSpan.FromMinutes(1);

    private readonly HostAndPort _address;
    private readonly GatewayOptions _options;
    private readonly GatewaySettings _settings;
    private readonly IActorRef? _leadership;
    private RedialBackoff _backoff;
    private bool _reports;
    private bool _isCshBBrain;
    private DialProtocol _protocol = DialProtocol.First;
    private IActorRef _link = ActorRefs.Nobody;
    private long _dialedAt;
    private long _linkedAt;
    private string? _lastFailure;
    private int _firstAddress;
    private string? _lossLogged;
    private long _lossLoggedAt;
    private bool _isRepeating;

    // Since when the manager's absence is no reason for a warning: from the start of this server, or from that manager's goodbye.
    private long? _awaySince;
    private bool _hasLeft;

    public ManagerDialActor(HostAndPort address, bool reports, GatewayOptions options, IActorRef? leadership)
    {
        _leadership = leadership;
        _address = address;
        _reports = reports;
        _options = options;
        _settings = options.Settings;
        _backoff = new RedialBackoff(_settings.RedialMin, _settings.RedialMax);
        _awaySince = options.Time.GetTimestamp();
    }

    /// <remarks><paramref name="reports"/> is true if the peer is a manager that this server reports to.</remarks>
    public static Props Props(HostAndPort address, bool reports, GatewayOptions options, IActorRef? leadership) =>
        Akka.Actor.Props.Create(() => new ManagerDialActor(address, reports, options, leadership));

    // A crashed attempt is retried after a pause, like any other failed attempt.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void PreStart() => Dial();

    protected override void OnReceive(object message) => Dialing(message);

    private void Dialing(object message)
    {
        switch (message)
        {
            case LinkEvents.Opened opened:
                Link(opened);
                break;
            case LinkEvents.Ended ended:
                ChooseNextAttempt(ended.Handshake);
                Wait(ended);
                break;
            case LinkEvents.Leave or GatewayCommands.ReleaseLink:
                Context.Stop(Self);
                break;
            default:
                OnStray(message);
                break;
        }
    }

    private void Linked(object message)
    {
        switch (message)
        {
            case LinkEvents.SendReport report:
                if (_reports)
                    _link.Tell(report);
                break;
            case LinkEvents.Reports when !_reports:
                _reports = true;
                Context.Parent.Tell(new GatewayEvents.ManagerLinked(_address) { IsCshBBrain = _isCshBBrain });
                break;
            case GatewayCommands.StopReporting:
                _reports = false;
                _link.Tell(new DialedLinkActor.PingWhenIdle());
                break;
            case LinkEvents.Ask:
                _link.Tell(message);
                break;
            case LinkEvents.Ended ended:
                Lose(ended);
                break;
            case LinkEvents.Leave:
                _link.Tell(new FramedActor.CloseRequest(CloseCode.GoingAway, "this server is leaving"));
                Become(Leaving);
                break;
            case GatewayCommands.ReleaseLink:
                _link.Tell(new FramedActor.CloseRequest(CloseCode.GoingAway, ReleaseReason));
                Become(Leaving);
                break;
            default:
                OnStray(message);
                break;
        }
    }

    private void Waiting(object message)
    {
        switch (message)
        {
            case Redial:
                Dial();
                break;
            case GatewayCommands.RedialManagers when _options.Time.GetElapsedTime(_dialedAt) >= _settings.RedialMin:
                Timers.Cancel(nameof(Redial));
                Dial();
                break;
            case LinkEvents.Leave or GatewayCommands.ReleaseLink:
                Context.Stop(Self);
                break;
            default:
                OnStray(message);
                break;
        }
    }

    private void Leaving(object message)
    {
        if (message is LinkEvents.Ended)
            Context.Stop(Self);
    }

    /// <summary>Handles the messages that can arrive in any state.</summary>
    private void OnStray(object message)
    {
        switch (message)
        {
            case LinkEvents.Reports:
                _reports = true;
                break;
            case GatewayCommands.StopReporting:
                _reports = false;
                break;
            case LinkEvents.Ask ask:
                ask.ReplyTo.Tell(new LinkEvents.Answered(ask.Request.Seq!, null));
                break;
            case LinkEvents.SendReport or GatewayCommands.RedialManagers:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Dial()
    {
        var (options, leadership, protocol, name) = (_options, _leadership, _protocol, _address.ToString());
        _dialedAt = options.Time.GetTimestamp();
        Context.ActorOf(DialActor.Props(
            _address,
            (connection, dialer) => DialedLinkActor.Props(connection, options.Settings, protocol, dialer, leadership, name),
            options,
            firstAddress: _firstAddress));
        Become(Dialing);
    }

    /// <summary>
    /// Tries the other handshake at the same address, or else starts with the next address of the name. A frozen process
    /// accepts connections, so it would win the race between the addresses every time.
    /// </summary>
    private void ChooseNextAttempt(HandshakeOutcome handshake)
    {
        var next = _protocol.After(handshake);
        var triesOtherHandshake = handshake == HandshakeOutcome.NotCshBBrain || (next.IsCshBBrain && !_protocol.IsCshBBrain);
        if (!triesOtherHandshake)
            _firstAddress++;
        _protocol = next;
    }

    private void Link(LinkEvents.Opened opened)
    {
        _link = opened.Link;
        _linkedAt = _options.Time.GetTimestamp();
        _lastFailure = null;
        var carriesReports = _reports && _settings.IsWorker;
        if (!carriesReports)
            _link.Tell(new DialedLinkActor.PingWhenIdle());
        Log.Log(
            _isRepeating ? LogLevel.DebugLevel : LogLevel.InfoLevel,
            null,
            carriesReports ? "Reporting to the manager at {Manager}{Kind}" : "Linked to {Manager}{Kind}",
            _address,
            opened.IsCshBBrain ? ", an existing CshBBrain server: it gets the parameters it knows" : "");
        _isCshBBrain = opened.IsCshBBrain;
        Become(Linked);
        Context.Parent.Tell(new GatewayEvents.ManagerLinked(_address) { IsCshBBrain = _isCshBBrain });
    }

    private void Lose(LinkEvents.Ended ended)
    {
        var reason = ended.Reason;
        _hasLeft = ended.IsAway || CoordinatedShutdown.Get(Context.System).ShutdownReason is not null;
        _awaySince = _hasLeft ? _options.Time.GetTimestamp() : null;
        _protocol = _protocol.AfterLink();
        _backoff = _backoff.Lost(_options.Time.GetElapsedTime(_linkedAt));
        Context.Parent.Tell(new GatewayEvents.ManagerLost(_address));

        // If a manager refuses this server on every attempt, warn only once per minute.
        _isRepeating = reason == _lossLogged && _options.Time.GetElapsedTime(_lossLoggedAt) < RepeatInterval;
        if (!_isRepeating)
        {
            var level = _hasLeft ? LogLevel.InfoLevel : LogLevel.WarningLevel;
            Log.Log(level, null, "Lost the manager at {Manager}: {Reason}. Reconnecting", [_address, ended.IsAway ? "it is shutting down" : reason]);
            (_lossLogged, _lossLoggedAt) = (reason, _options.Time.GetTimestamp());
        }

        _lastFailure = reason;
        Wait(ended);
    }

    private void Wait(LinkEvents.Ended ended)
    {
        // A stopping manager fails attempts in many ways. Otherwise, one that accepts a connection and then refuses it is not just away.
        if (_awaySince is { } since && (!(_hasLeft || ended.IsAway) || _options.Time.GetElapsedTime(since) >= ExpectedAbsence))
            (_awaySince, _lastFailure) = (null, null);

        // Log a repeating failure only once.
        var (reason, level) = (ended.Reason, _awaySince is null ? LogLevel.WarningLevel : LogLevel.InfoLevel);
        if (reason == _lastFailure)
            Log.Debug("The manager at {Manager} still cannot be reached: {Reason}", _address, reason);
        else
            Log.Log(level, null, "Cannot reach the manager at {Manager}: {Reason}. Retrying until it responds", [_address, reason]);
        _lastFailure = reason;

        (var pause, _backoff) = _backoff.Fail(_options.Random.NextDouble());
        Timers.StartSingleTimer(nameof(Redial), new Redial(), pause);
        Become(Waiting);
    }
}
