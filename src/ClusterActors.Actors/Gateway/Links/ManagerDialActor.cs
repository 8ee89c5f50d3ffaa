using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Logs;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>
/// Keeps one link to one manager. States: Dialing (left when the link is open or could not be opened), Linked (left when the link ends), Waiting (left when
/// the pause is over), Leaving (ends with the actor, once the link is closed). It never gives up.
/// </summary>
internal sealed class ManagerDialActor : UntypedActor, IWithTimers
{
    private sealed record Redial : INoSerializationVerificationNeeded
    {
        public static Redial Instance { get; } = new();
    }

    private static readonly TimeSpan RepeatEvery = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly HostAndPort _address;
    private readonly GatewayPlan _plan;
    private readonly GatewaySettings _settings;
    private RedialBackoff _backoff;
    private bool _reports;
    private bool _isCshBBrain;
    private DialProtocol _protocol = DialProtocol.First;
    private IActorRef _link = ActorRefs.Nobody;
    private long _linkedAt;
    private string? _lastFailure;
    private int _firstAddress;
    private string? _lossLogged;
    private long _lossLoggedAt;
    private bool _isRepeating;

    public ManagerDialActor(HostAndPort address, bool reports, GatewayPlan plan)
    {
        _address = address;
        _reports = reports;
        _plan = plan;
        _settings = plan.Settings;
        _backoff = new RedialBackoff(_settings.RedialMin, _settings.RedialMax);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="address">Where to dial.</param>
    /// <param name="reports">Whether it is a manager that this server reports to.</param>
    /// <param name="plan">The gateway.</param>
    public static Props Props(HostAndPort address, bool reports, GatewayPlan plan) =>
        Akka.Actor.Props.Create(() => new ManagerDialActor(address, reports, plan));

    // An attempt that fails is followed by another one after a pause, as any that leads to no link.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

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
                Wait(ended.Reason);
                break;
            case LinkEvents.Leave:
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
            case LinkEvents.Ask:
                _link.Tell(message);
                break;
            case LinkEvents.Ended ended:
                Lose(ended.Reason);
                break;
            case LinkEvents.Leave:
                _link.Tell(new FramedActor.SayGoodbye(CloseCode.GoingAway, "this server is leaving"));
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
            case LinkEvents.Leave:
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

    /// <summary>What may come in every state and matters in few.</summary>
    private void OnStray(object message)
    {
        switch (message)
        {
            case LinkEvents.Reports:
                _reports = true;
                break;
            case LinkEvents.Ask ask:
                ask.Asker.Tell(new LinkEvents.Answered(ask.Request.Seq!, null));
                break;
            case LinkEvents.SendReport:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Dial()
    {
        var (plan, protocol, name) = (_plan, _protocol, _address.ToString());
        Context.ActorOf(DialActor.Props(
            _address, (connection, dialer) => DialedLinkActor.Props(connection, plan.Settings, protocol, dialer, plan.Authority, name), plan, firstAddress: _firstAddress));
        Become(Dialing);
    }

    /// <summary>
    /// Tries the other handshake at the same address, or else starts with the next address of the name. A frozen process
    /// accepts connections, so it would win the race between the addresses every time.
    /// </summary>
    private void ChooseNextAttempt(HandshakeEnd handshake)
    {
        var next = _protocol.After(handshake);
        var triesOtherHandshake = handshake == HandshakeEnd.NotCshBBrain || (next.IsCshBBrain && !_protocol.IsCshBBrain);
        if (!triesOtherHandshake)
            _firstAddress++;
        _protocol = next;
    }

    private void Link(LinkEvents.Opened opened)
    {
        _link = opened.Link;
        _linkedAt = _plan.Time.GetTimestamp();
        _lastFailure = null;
        _log.Log(
            _isRepeating ? LogLevel.DebugLevel : LogLevel.InfoLevel,
            null,
            _reports && _settings.IsWorker ? "Reporting to the manager at {Manager}{Kind}" : "Linked to {Manager}{Kind}",
            _address,
            opened.IsCshBBrain ? ", an existing CshBBrain server: it gets the parameters it knows" : "");
        _isCshBBrain = opened.IsCshBBrain;
        Become(Linked);
        Context.Parent.Tell(new GatewayEvents.ManagerLinked(_address) { IsCshBBrain = _isCshBBrain });
    }

    private void Lose(string reason)
    {
        _protocol = _protocol.AfterLink();
        _backoff = _backoff.Lost(_plan.Time.GetElapsedTime(_linkedAt));
        Context.Parent.Tell(new GatewayEvents.ManagerLost(_address));

        // A manager that refuses this server each time it dials is news once a minute.
        _isRepeating = reason == _lossLogged && _plan.Time.GetElapsedTime(_lossLoggedAt) < RepeatEvery;
        if (!_isRepeating)
        {
            _log.Warning("Lost the manager at {Manager}: {Reason}; dialing again until it answers", _address, reason);
            (_lossLogged, _lossLoggedAt) = (reason, _plan.Time.GetTimestamp());
        }

        _lastFailure = reason;
        Wait(reason);
    }

    private void Wait(string reason)
    {
        // The same failure every few seconds is news only once.
        if (reason == _lastFailure)
            _log.Debug("The manager at {Manager} still cannot be reached: {Reason}", _address, reason);
        else
            _log.Warning("Cannot reach the manager at {Manager}: {Reason}; dialing again until it answers", _address, reason);
        _lastFailure = reason;

        (var pause, _backoff) = _backoff.Fail(_plan.Random.NextDouble());
        Timers.StartSingleTimer(nameof(Redial), Redial.Instance, pause);
        Become(Waiting);
    }
}

/// <summary>
/// How long to wait before a manager is dialed again: doubles from the smallest to the largest pause, with jitter, for ever.
/// A link that did not live as long as the pause before it is no success: a manager that takes links and ends them at once is
/// not dialed any faster than one that cannot be reached.
/// </summary>
/// <param name="Min">First pause.</param>
/// <param name="Max">Longest pause.</param>
/// <param name="Attempt">Failures since the last success.</param>
internal sealed record RedialBackoff(TimeSpan Min, TimeSpan Max, int Attempt = 0)
{
    private const int MostDoublings = 20;

    /// <summary>The pause before the next attempt, and the state after it.</summary>
    /// <param name="random">From 0 (included) to 1; spreads a fleet that lost its manager at one moment over half of the pause.</param>
    public (TimeSpan Pause, RedialBackoff Next) Fail(double random)
    {
        var pause = Full(Attempt) * (0.5 + (random / 2));
        return (pause, this with { Attempt = Attempt + 1 });
    }

    /// <summary>The state after a link that lived for a time.</summary>
    public RedialBackoff Lost(TimeSpan lived) => Attempt > 0 && lived < Full(Attempt - 1) ? this : this with { Attempt = 0 };

    private TimeSpan Full(int attempt)
    {
        var doubled = Min * Math.Pow(2, Math.Min(attempt, MostDoublings));
        return doubled < Max ? doubled : Max;
    }
}

/// <summary>
/// Decides when a link's reports go to the manager: with at most one in flight, and no more often than the manager can use. Of
/// reports that come faster the newest is kept, with the leases and events of all, so that a flood costs the manager nothing.
/// </summary>
internal sealed class ReportRelay(TimeProvider time)
{
    private const int MostLeases = 10_000;

    /// <summary>Time from one report that is handed on to the next.</summary>
    public static readonly TimeSpan Spacing = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// A manager that failed at a report sends no receipt; after this time the next report is handed on without it, so that the
    /// server is not late for ever.
    /// </summary>
    public static readonly TimeSpan ReceiptLimit = TimeSpan.FromSeconds(5);

    private ServerReport? _waiting;
    private bool _inFlight;
    private bool _waits;
    private long _handedOn;

    /// <summary>Whether the manager has ever heard of this link.</summary>
    public bool HasReported { get; private set; }

    /// <summary>Keeps a report that has arrived.</summary>
    public void Add(ServerReport report)
    {
        if (_waiting is { Leases.Count: > 0 } earlier)
            report = report with { Leases = [.. earlier.Leases.Concat(report.Leases).TakeLast(MostLeases)] };
        if (_waiting is { Events.Count: > 0 } eventful)
            report = report with { Events = [.. eventful.Events.Concat(report.Events).TakeLast(FleetEvent.MaxReported)] };
        _waiting = report;
    }

    /// <summary>The report to hand on now, if there is one and its time has come.</summary>
    /// <param name="wait">How long to wait before <see cref="IsDue"/> is to be called; not told again until then.</param>
    public ServerReport? Next(out TimeSpan? wait)
    {
        wait = null;
        if (_waiting is not { } report || _waits)
            return null;
        var since = HasReported ? time.GetElapsedTime(_handedOn) : TimeSpan.MaxValue;
        if (_inFlight && since < ReceiptLimit)
            return null;
        if (since < Spacing)
        {
            _waits = true;
            wait = Spacing - since;
            return null;
        }

        return HandOn(report);
    }

    /// <summary>
    /// The report that waits, if there is one, whether or not its time has come: for what the link says next, which must not overtake it.
    /// </summary>
    public ServerReport? Hurry() => _waiting is { } report ? HandOn(report) : null;

    /// <summary>The manager has taken or refused the report in flight.</summary>
    public void Receipt() => _inFlight = false;

    /// <summary>The time asked for has come.</summary>
    public void IsDue() => _waits = false;

    private ServerReport HandOn(ServerReport report)
    {
        _waiting = null;
        _inFlight = HasReported = true;
        _handedOn = time.GetTimestamp();
        return report;
    }
}
