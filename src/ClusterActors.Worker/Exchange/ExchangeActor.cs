using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// Sends the handler's content to other workers and receives theirs (PROTOCOL.md section 4.11). Every incoming request,
/// including those for groups, passes the duplicate check here. The handler runs on threads of its own, so that workers
/// whose handlers wait for each other both get their answers.
/// </summary>
internal sealed class ExchangeActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly LogThrottle _throttle = LogThrottle.Of(Context.System);
    private readonly IncomingStreams _streams = new();

    // Real time, because it is compared with the ages that other processes report.
    private readonly long _startedAt = TimeProvider.System.GetTimestamp();
    private readonly ExchangeSettings _settings;
    private readonly long _start;
    private readonly ExchangeInbox _inbox;
    private readonly ExchangeCommandRunner _orders;
    private readonly WorkerRoster _roster;
    private readonly WorkerLinks _links;
    private LinkTicks _ticks = null!;
    private IActorRef _groups = ActorRefs.Nobody;

    public ExchangeActor(ExchangeSettings settings)
    {
        _settings = settings;
        _start = settings.Time.GetTimestamp();
        var taker = new ExchangeInvoker(settings, Log);
        var self = Self;
        _inbox = new ExchangeInbox(
            settings.MaxThreads, StartThread, (thread, sender, items) => thread.Post(new ExchangeWork(sender, items, taker, thread, self)));
        _orders = new ExchangeCommandRunner(settings, self, () => StartThread(settings.MaxThreads));
        var options = new LinkOptions
        {
            Node = settings.Node,
            IsAlone = settings.IsAlone,
            Carries = "broadcasts",
            KeepsRecent = true,
            Queue = new QueueOptions(ExchangeQueue.Window, settings.ResendTimeout, settings.ResendMemory, () => new BroadcastGapNotice()),
            Now = () => Now,
            Counters = settings.Counters,
            Log = Log,
            Throttle = _throttle,
        };
        _roster = new WorkerRoster(options, new WorkerDiscovery(settings.Node, settings.Gateway, self));
        _links = new WorkerLinks(options, _roster, self);
    }

    private TimeSpan Now => _settings.Time.GetElapsedTime(_start);

    public static Props Props(ExchangeSettings settings) => Akka.Actor.Props.Create(() => new ExchangeActor(settings));

    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void PreStart() => _ticks = new LinkTicks(Context.System.Scheduler, Self, new Tick());

    protected override void PostStop()
    {
        _ticks.Stop();
        _settings.Budget.Close();
        _links.Stop();
    }

    protected override void OnReceive(object message)
    {
        _ticks.IsIdle = false;
        switch (message)
        {
            case ExchangeLinkEvents.RequestReceived received:
                Receive(received);
                break;
            case ExchangeCommands.Send send:
                if (Log.IsDebugEnabled)
                    Log.Debug("Exchange to {Node}: {Bytes} bytes of {Content}", send.To, send.Message.Payload.Length, Describe(send.Use));
                _links.Ask(send.To, ToRequest(send.Message, send.Use), send.Timeout, send.Waiter);
                break;
            case ExchangeCommands.Publish publish:
                Publish(publish);
                break;
            case ExchangeCommands.RefreshWorkers refresh:
                _links.RefreshWorkers(refresh.Done);
                break;
            case ExchangeCommands.Flush flush:
                _links.Flush(flush.Done);
                break;
            case ExchangeCommands.Confirm confirm:
                _links.Confirm(static _ => true, needsList: false, confirm.Completed);
                break;
            case ExchangeCommands.NotifyHandler notify:
                _inbox.Add(notify.Gap);
                break;
            case ExchangeWork.Free free:
                _inbox.Free(free.Thread);
                break;
            case ExchangeWork.Done done:
                _inbox.Done(done.Sender);
                break;
            case ExchangeCommands.ServeGroups serve:
                _groups = serve.Groups;
                break;
            case ExchangeEvents.PeerConnected:
                _groups.Tell(message);
                _links.Handle(message);
                break;
            case WorkerCommands.Execute execute:
                _orders.Execute(execute, Sender);
                break;
            case Tick:
                _links.Tick();
                _ticks.IsIdle = _links.IsIdle;
                break;
            default:
                if (!_links.Handle(message))
                    Unhandled(message);
                break;
        }
    }

    private static ExchangeRequest ToRequest(ExchangeMessage message, ExchangeUse use) =>
        new(message.Kind == MessageKind.Text, message.Payload) { Use = use };

    private static string Describe(ExchangeUse use) => use switch
    {
        ExchangeUse.Handler => "content for the handler",
        ExchangeUse.Clients => "a message for all clients",
        ExchangeUse.Entries => "store entries",
        ExchangeUse.Groups => "group traffic",
        ExchangeUse.Gap => "a gap notice",
        _ => "a backend's request",
    };

    private WorkerThread StartThread(int number)
    {
        var thread = new WorkerThread(number, "exchange");
        Context.StartVital(_settings.ThreadProps(thread), $"thread-{number}");
        return thread;
    }

    private void Publish(ExchangeCommands.Publish publish)
    {
        var (request, now) = (ToRequest(publish.Message, publish.Use), Now);
        if (Log.IsDebugEnabled)
            Log.Debug("Exchange to all workers: {Bytes} bytes of {Content}", request.Content.Length, Describe(request.Use));
        _roster.BeginSend(now)?.Add(new QueuedBroadcast(request, null), now);
        foreach (var link in _roster.Members)
        {
            link.Queue.Add(new QueuedBroadcast(request, publish.Delivery), now);
            _links.Send(link, now);
        }

        publish.Delivery.Release();
    }

    private void Receive(ExchangeLinkEvents.RequestReceived received)
    {
        switch (_streams.Receive(received.Request, TimeProvider.System.GetElapsedTime(_startedAt)))
        {
            case Arrival.Discard:
                received.Reply("");
                break;
            case Arrival.Overtaken:
                received.Reply(ExchangeReply.Failed(FailureCode.Timeout, "a later request of this stream has already arrived on another link"));
                break;
            case Arrival.DeliverAfterGap:
                ReportGap(received.From, received.Request.Use == ExchangeUse.Groups ? new GroupContent.Gap(0, IsAll: true, []) : null);
                Deliver(received);
                break;
            default:
                Deliver(received);
                break;
        }
    }

    private void Deliver(ExchangeLinkEvents.RequestReceived received)
    {
        var request = received.Request;
        if (Log.IsDebugEnabled)
            Log.Debug("Exchange from {Node}: {Bytes} bytes of {Content}", received.From, request.Content.Length, Describe(request.Use));
        switch (request.Use)
        {
            case ExchangeUse.Groups:
                _groups.Forward(received);
                break;
            case ExchangeUse.Clients:
                _settings.ToClients(ExchangeInvoker.ToMessage(request), () => received.Reply(""));
                break;
            case ExchangeUse.Push:
                _ = PushAsync(received);
                break;
            case ExchangeUse.Gap:
                if (request.MissedAge is { } missed)
                    _settings.ReportGapToClients(TimeSpan.FromMilliseconds(Math.Min(missed, int.MaxValue)));

                // A notice that cannot be read still means that something is missing.
                ReportGap(received.From, request.Content.IsEmpty ? null : GroupCodec.Read(request.Content) as GroupContent.Gap ?? new(0, IsAll: true, []));
                received.Reply("");
                break;
            default:
                _inbox.Add(received);
                break;
        }
    }

    private async Task PushAsync(ExchangeLinkEvents.RequestReceived received) => received.Reply(_settings.Push(received.Request.Content) is { } executing
        ? await executing.ConfigureAwait(false)
        : ExchangeReply.Failed(FailureCode.Unreachable, "This worker is starting. Nothing was done."));

    /// <param name="from">The worker whose messages are missing.</param>
    /// <param name="groups">The affected groups; <see langword="null"/> if broadcasts are missing.</param>
    private void ReportGap(string from, GroupContent.Gap? groups)
    {
        if (groups is not null)
        {
            _groups.Tell(new ExchangeEvents.GroupGap(from, groups));
            return;
        }

        _settings.Counters.Add(DeliveryCount.Gaps);
        _throttle.Log(Log, LogLevel.WarningLevel, $"broadcast gap {from}", "This worker has missed TellWorkers or SendToFleet messages from {Node}", from);
        _inbox.Add(new MessageGap { From = from, Broadcasts = true });
    }
}

/// <summary>Commands for the <see cref="ExchangeActor"/>.</summary>
internal static class ExchangeCommands
{
    /// <summary>Pass on everything that other workers send about groups.</summary>
    /// <param name="Groups">The actor that replies to those requests.</param>
    public sealed record ServeGroups(IActorRef Groups) : INoSerializationVerificationNeeded;

    /// <summary>Send a request to one worker.</summary>
    /// <param name="To">Its node id, or the address of its cluster port.</param>
    /// <param name="Message">The content.</param>
    /// <param name="Use">What it is for.</param>
    /// <param name="Timeout">How long to wait for the answer.</param>
    /// <param name="Waiter">Receives the reply.</param>
    public sealed record Send(string To, ExchangeMessage Message, ExchangeUse Use, TimeSpan Timeout, IExchangeWaiter Waiter)
        : INoSerializationVerificationNeeded;

    /// <summary>Send a message to every other worker.</summary>
    /// <param name="Message">The content.</param>
    /// <param name="Use">What it is for.</param>
    /// <param name="Delivery">Its share of the budget. The actor releases one hold.</param>
    public sealed record Publish(ExchangeMessage Message, ExchangeUse Use, Delivery Delivery) : INoSerializationVerificationNeeded;

    /// <summary>Ask the leader for the list of workers, and call back when that has succeeded or failed.</summary>
    /// <param name="Done">The callback.</param>
    public sealed record RefreshWorkers(Action Done) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Call back when every other worker has confirmed the messages accepted so far, or has stalled.</summary>
    /// <param name="Done">The callback.</param>
    public sealed record Flush(Action Done) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Like <see cref="Flush"/>, but names the workers that have not confirmed.</summary>
    /// <param name="Completed">The callback.</param>
    public sealed record Confirm(Action<IReadOnlyList<string>> Completed) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Call <see cref="IBusinessHandler.OnMessageGap"/>.</summary>
    /// <param name="Gap">Its argument.</param>
    public sealed record NotifyHandler(MessageGap Gap) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>The options and dependencies of the <see cref="ExchangeActor"/>.</summary>
internal sealed record ExchangeSettings
{
    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>Whether the worker is in no fleet (<c>clustersSwitch = 0</c>).</summary>
    public bool IsAlone { get; init; }

    /// <summary>Opens links and sends requests to the leader.</summary>
    public required IActorRef Gateway { get; init; }

    /// <summary>Limits what the handler sends. It is closed when the actor stops.</summary>
    public SendBudget Budget { get; init; } = new();

    /// <summary>Counts refused, resent and dropped messages, and gaps.</summary>
    public DeliveryCounters Counters { get; init; } = new();

    /// <summary><c>worker.groups.resendTimeout</c>.</summary>
    public required TimeSpan ResendTimeout { get; init; }

    /// <summary><c>worker.groups.resendMemory</c>.</summary>
    public required long ResendMemory { get; init; }

    public required IBusinessHandler Handler { get; init; }

    /// <summary>Logs and counts the handler's exceptions.</summary>
    public required HandlerFailures Failures { get; init; }

    /// <summary>Sends a message to every client of this worker; calls back, on any thread, once it is on its way.</summary>
    public required Action<ExchangeMessage, Action> ToClients { get; init; }

    /// <summary>Closes the clients that have missed a message for all clients of this age, unless <c>worker.groups.closeOnGap</c> is off.</summary>
    public Action<TimeSpan> ReportGapToClients { get; init; } = static _ => { };

    /// <summary>Executes a backend's request; returns <see langword="null"/> while the worker is starting.</summary>
    public Func<ReadOnlyMemory<byte>, Task<ExchangeReply>?> Push { get; init; } = static _ => null;

    /// <summary>The store that imports other workers' entries, if there is one.</summary>
    public IDataStore? Data { get; init; }

    /// <summary>Props of the actor that runs a thread.</summary>
    public required Func<WorkerThread, Props> ThreadProps { get; init; }

    /// <summary>The maximum number of exchange threads. They start on demand.</summary>
    public int MaxThreads { get; init; } = 16;

    public required TimeProvider Time { get; init; }
}
