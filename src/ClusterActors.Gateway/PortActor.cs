using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Gateway;

/// <summary>
/// Owns the accept loop of one port, and sends <see cref="PortEvents.Opened"/> or <see cref="PortEvents.Failed"/> to its
/// parent. Accepted connections outlive the port unless it is drained. States: Opening, Listening (until
/// <see cref="PortCommands.Close"/>) and Emptying (until the drain timeout).
/// </summary>
internal sealed class PortActor : PartActor
{
    private sealed record DrainTimeout : INoSerializationVerificationNeeded;

    // Below this the close frame would hardly leave before the connection is cut.
    private static readonly TimeSpan MinDrainTime = TimeSpan.FromMilliseconds(250);

    private readonly IActorRef _io;
    private readonly IPEndPoint _endpoint;
    private readonly ListenSettings _settings;
    private readonly LoopGroup _loops;
    private readonly IConnectionFactory _factory;
    private readonly PortOpening? _opening;
    private AcceptLoop? _loop;

    public PortActor(
        IActorRef io, IPEndPoint endpoint, ListenSettings settings, LoopGroup loops, IConnectionFactory factory, PortOpening? opening)
    {
        _io = io;
        _endpoint = endpoint;
        _settings = settings;
        _loops = loops;
        _factory = factory;
        _opening = opening;
    }

    /// <remarks><paramref name="opening"/> is shared with the connections of a port that can be drained.</remarks>
    public static Props Props(
        IActorRef io,
        IPEndPoint endpoint,
        ListenSettings settings,
        LoopGroup loops,
        IConnectionFactory factory,
        PortOpening? opening = null) =>
        Akka.Actor.Props.Create(() => new PortActor(io, endpoint, settings, loops, factory, opening));

    protected override void PreStart()
    {
        Context.Watch(_io);
        _io.Tell(IoActor.WhenReady.Instance);
    }

    protected override void PostStop() => CloseLoop();

    private static string CodeOf(ListenFailureException failure) => (failure.InnerException as SocketException)?.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => FailureCode.PortInUse,
        SocketError.AccessDenied => FailureCode.OutOfRange,
        _ => FailureCode.Internal,
    };

    private void CloseLoop()
    {
        if (_loop is null)
            return;
        _loop.Dispose();
        Log.Info("Closed port {Port}", _loop.Endpoint.Port);
        _loop = null;
    }

    private void Fail(string reason, string code)
    {
        Context.Parent.Tell(new PortEvents.Failed(reason, code));
        Context.Stop(Self);
    }

    private void Open()
    {
        try
        {
            _loop = AcceptLoop.Open(_endpoint, _settings, _loops, _factory, Self);
            Log.Info("Listening on {Endpoint}", _loop.Endpoint);
            Context.Parent.Tell(new PortEvents.Opened(_loop.Endpoint.Port));
        }
        catch (ListenFailureException failure)
        {
            Fail(failure.Message, CodeOf(failure));
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case IoActor.Ready:
                Open();
                break;
            case Terminated when _loop is null:
                Fail($"port {_endpoint.Port} cannot be opened: the event loops could not be started", FailureCode.Internal);
                break;
            case Terminated:
                Context.Stop(Self);
                break;
            case PortCommands.Close close when _loop is not null:
                Close(_loop.Endpoint.Port, close.DrainAfter);
                break;
            case AcceptEvents.Paused paused:
                Log.Warning("Port {Port} has paused accepting connections: {Reason}", paused.Port, paused.Reason);
                break;
            case AcceptEvents.Resumed resumed:
                Log.Info("Port {Port} accepts connections again", resumed.Port);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Draining(object message)
    {
        switch (message)
        {
            case DrainTimeout:
                _loops.TellConnections(new PortOpening.Drained(_opening!, CloseWith: null));
                Context.Stop(Self);
                break;
            case Terminated:
                Context.Stop(Self);
                break;
            case AcceptEvents.Paused or AcceptEvents.Resumed:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Close(int port, TimeSpan? drainAfter)
    {
        if (drainAfter is not { } time || _opening is null)
        {
            CloseLoop();
            Context.Parent.Tell(new PortEvents.Closed(port));
            Context.Stop(Self);
            return;
        }

        // Set this first. A connection that is being accepted either sees it at startup or is notified with the others.
        var goodbye = new FramedActor.CloseRequest(CloseCode.GoingAway, $"port {port} of this server is being closed", Linger: time);
        _opening.DrainCloseRequest = goodbye;
        CloseLoop();
        Context.Parent.Tell(new PortEvents.Closed(port));
        _loops.TellConnections(new PortOpening.Drained(_opening, goodbye));
        Timers.StartSingleTimer(nameof(DrainTimeout), new DrainTimeout(), time < MinDrainTime ? MinDrainTime : time);
        Become(Draining);
    }
}

/// <summary>
/// Identifies one period in which a client port is open. A drain closes the connections of that period only, not those
/// that arrive after the port is reopened.
/// </summary>
internal sealed class PortOpening
{
    /// <summary>Sent to every connection when a port is drained. Only the connections of this opening react.</summary>
    /// <param name="Opening">The drained opening.</param>
    /// <param name="CloseWith">The close request; null after the drain timeout, which closes immediately.</param>
    public sealed record Drained(PortOpening Opening, FramedActor.CloseRequest? CloseWith) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private volatile FramedActor.CloseRequest? _drainCloseRequest;

    /// <summary>The close request for a client that was accepted while the port was closing.</summary>
    public FramedActor.CloseRequest? DrainCloseRequest
    {
        get => _drainCloseRequest;
        set => _drainCloseRequest = value;
    }
}
