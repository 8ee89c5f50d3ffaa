using System.Collections.Frozen;
using System.Diagnostics.Metrics;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Rooms;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Worker;
using ClusterActors.Rooms.Alarms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.Rooms.Hosting;

/// <summary>What rooms need from their node.</summary>
/// <param name="Store">Stores records and the alarm index.</param>
/// <param name="Audience">Reaches subscribed clients.</param>
/// <param name="Clock">The application's clock, which drives alarms and timers. Deadlines, retries and idle time follow the <see cref="RoomClock"/>.</param>
internal sealed record RoomNode(IRoomStore Store, IRoomAudience Audience, TimeProvider Clock)
{
    /// <summary>Holds jobs, schedules and alarms.</summary>
    public WorkGate Gate { get; init; } = WorkGate.Open;

    /// <summary>The time on <see cref="Clock"/> in Unix milliseconds.</summary>
    public long Now => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The same time in ticks since the Unix epoch.</summary>
    public long NowTicks => Clock.GetUtcNow().UtcTicks - DateTime.UnixEpoch.Ticks;
}

/// <summary>What is stored for a room, for operators.</summary>
/// <param name="State">The state as JSON; <see langword="null"/> if the room has only alarms or its record cannot be read.</param>
/// <param name="Alarms">When each alarm is due.</param>
/// <param name="Problem">Why the record or the state cannot be read.</param>
/// <param name="Record">The whole record.</param>
internal sealed record RoomSnapshot(string? State, IReadOnlyDictionary<string, DateTimeOffset> Alarms, string? Problem, RoomRecord Record)
{
    public RoomRelations Relations => Record.Relations;
}

/// <summary>
/// The rooms of one worker. The container creates it, so that services can depend on <see cref="IRooms"/> before the node
/// has started. Calls wait until it has. Thread-safe.
/// </summary>
internal sealed class RoomRuntime : IRooms, IDisposable
{
    private readonly FrozenDictionary<string, RoomType> _byName;
    private readonly FrozenDictionary<Type, RoomType> _byClass;
    private readonly int[] _overdue = new int[AlarmIndex.Shards];
    private readonly StartNode? _startNode;
    private volatile RoomCatalog _catalog;
    private volatile IRoomRouter? _router;
    private volatile RoomNode? _node;
    private volatile bool _isStopped;
    private int _busy;

    /// <exception cref="InvalidOperationException">An option is invalid, or a room's constructor or types cannot be used.</exception>
    public RoomRuntime(IServiceProvider services, IEnumerable<RoomClass> classes, IOptions<RoomOptions> options)
    {
        Services = services;
        Clock = services.GetService<RoomClock>() ?? RoomClock.System;
        _startNode = services.GetService<StartNode>();
        IsDevelopment = services.GetService<IHostEnvironment>()?.IsDevelopment() ?? false;
        ReportsUnsavedChanges = IsDevelopment;
        Options = options.Value;
        if (string.Join(' ', Options.Problems()) is { Length: > 0 } problems)
            throw new InvalidOperationException(problems);
        _catalog = services.GetService<RoomCatalog>() ?? new RoomCatalog(Options, [.. classes]);
        _byName = classes.ToFrozenDictionary(room => room.Name, room => new RoomType(room, _catalog.CodeByName[room.Name]), StringComparer.Ordinal);
        _byClass = _byName.Values.ToFrozenDictionary(type => type.Class);
        Caller = new RoomCaller(this);
        Memory = new MemoryGuard(this);
        Subscriptions = new LocalSubscriptions(this);
        Feeds = new RoomFeeds(this);
        SetAside = new SetAsideCensus(this);
        Unregistered = new UnregisteredTypes(this);
        Projections = new RoomProjections(this);
        Segments = new SegmentStore(this);
        Jobs = new JobRunner(this, services.GetServices<JobClass>());
        Recovery = new JobRecovery(this, Clock);
        Schedules = new Schedules(this, services.GetServices<Schedule>());
        HotReload.Track(this);
    }

    /// <summary>The clock of deadlines, retries, idle time and periodic work. Alarms and timers follow <see cref="RoomNode.Clock"/>.</summary>
    public RoomClock Clock { get; }

    public IServiceProvider Services { get; }

    /// <summary>Whether the application runs in the environment Development.</summary>
    public bool IsDevelopment { get; }

    /// <summary>Whether a turn that changes its state without a save is reported. That serializes the state twice for each turn.</summary>
    public bool ReportsUnsavedChanges { get; set; }

    public RoomOptions Options { get; }

    public RoomJson Json => _catalog.Json;

    public PublishedJson Published => _catalog.Published;

    public RoomCaller Caller { get; }

    public MemoryGuard Memory { get; }

    public LocalSubscriptions Subscriptions { get; }

    public RoomFeeds Feeds { get; }

    public SetAsideCensus SetAside { get; }

    public UnregisteredTypes Unregistered { get; }

    public RoomProjections Projections { get; }

    public SegmentStore Segments { get; }

    public JobRunner Jobs { get; }

    public JobRecovery Recovery { get; }

    public Schedules Schedules { get; }

    public LeaseBoundWork LeaseBound { get; } = new();

    /// <inheritdoc cref="IRoomRouter.HoldsLease"/>
    public bool HoldsLease => _router is { HoldsLease: true };

    /// <summary>Whether a room here is delivering one-way calls or storing its history. Calls that wait after a failure do not count.</summary>
    public bool IsBusy => Volatile.Read(ref _busy) > 0;

    public RoomHosting Hosting { get; } = new();

    /// <summary>Takes the replies that arrive from other workers.</summary>
    public IRoomReplyTarget Replies => Caller;

    /// <exception cref="InvalidOperationException">The node has not started.</exception>
    public RoomNode Node => _node ?? throw new InvalidOperationException(
        "This node has not started yet, or has no worker. Wait for IHostApplicationLifetime.ApplicationStarted.");

    /// <summary>Set together with <see cref="Node"/>.</summary>
    public RoomMonitor? Monitor { get; private set; }

    /// <summary>Why this node will never be able to use rooms; <see langword="null"/> if it can, or has not started yet.</summary>
    public string? WhyUnavailable => _isStopped ? "This node has stopped." : (_router as RefusingRouter)?.Reason;

    /// <inheritdoc cref="IRoomRouter.KeepsScanners"/>
    public bool KeepsScanners => _router is { KeepsScanners: true };

    public IEnumerable<RoomType> Types => _byName.Values;

    /// <summary>The rooms in this worker's memory.</summary>
    public IEnumerable<RoomKey> LiveRooms => Types.SelectMany(type => type.Live.Select(room => new RoomKey(type.Name, room.Key)));

    /// <summary>The rooms whose alarm is late, as seen by the scanners on this worker.</summary>
    public int OverdueAlarms => _overdue.Sum();

    public IRoomRef Get<TRoom>(string id)
        where TRoom : Room => new RoomRef(this, TypeOf(typeof(TRoom)), id);

    /// <exception cref="RoomException">The class is not registered.</exception>
    public RoomType TypeOf(Type room) => _byClass.GetValueOrDefault(room) ?? throw new RoomException(
        RoomError.Unknown, $"The room {room.FullName} is not registered. Call services.AddRoom<{room.Name}>() in this application.");

    /// <inheritdoc cref="IRoomRouter.PeersOf"/>
    public ProjectionPeers PeersOf(ProjectionClass projection) => _router?.PeersOf(projection) ?? ProjectionPeers.Unknown;

    public RoomType? FindType(string name) => _byName.GetValueOrDefault(name);

    /// <summary>Connects the rooms to their node. Call it once, before any actor of a room starts.</summary>
    public void Attach(RoomNode node, ActorSystem system, Meter meter)
    {
        LogThrottle.Install(system, Clock.Provider);
        Monitor = new RoomMonitor(this, meter, Logging.GetLogger(system, typeof(Room)), LogThrottle.Of(system));
        _node = node;
        Feeds.Attach(system);
        Projections.AddInstrumentsTo(meter);
    }

    /// <summary>
    /// Inspects the classes again after their code has changed, and replaces every JSON contract. Live rooms use the result from their next turn.
    /// If a class has become invalid, this logs the reason and changes nothing.
    /// </summary>
    public void ReloadCode()
    {
        try
        {
            var classes = Types.ToDictionary(type => type, type => RoomClass.Of(type.Class));
            if (classes.FirstOrDefault(room => room.Value.Name != room.Key.Name).Key is { } renamed)
                throw new ArgumentException($"The room {renamed.Class.Name} has a new name, which needs a restart.");
            var catalog = new RoomCatalog(Options, classes.Values);
            Jobs.UseJson(catalog.Json);
            _catalog = catalog;
            foreach (var type in Types)
                type.Code = catalog.CodeByName[type.Name];
        }
        catch (Exception failure) when (failure is ArgumentException or InvalidOperationException or NotSupportedException)
        {
            Services.GetService<ILogger<Room>>()?.LogError("The rooms keep their previous calls and types after this hot reload. {Problem}", failure.Message);
        }
    }

    /// <summary>Lets calls go out.</summary>
    public void Start(IRoomRouter router) => _router = router;

    /// <summary>Returns the function that gives a parent the <see cref="Props"/> for an entity id, <c>type/id</c>.</summary>
    public Func<string, Props> EntityProps(IRoomParent parent)
    {
        var room = RoomActor.Props(this, parent);
        var scanner = AlarmScannerActor.Props(this, parent);
        return entity => entity.StartsWith(AlarmIndex.ScannerType, StringComparison.Ordinal) ? scanner : room;
    }

    /// <summary>Sends one attempt to its room.</summary>
    public void Send(RoomRequest request)
    {
        if (TryDeliver(request))
            return;
        if (_router is { } router)
            router.Send(request);
        else if (_startNode?.Invoke().Exception?.InnerException is { } failure)
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Refused, failure.Message));
        else
            request.ReplyTo?.OnReply(RoomReply.Of(request, RoomStatus.Retry, "This node has not started."));
    }

    /// <summary>Delivers a request that has a <see cref="RoomRequest.ReplyTo"/>, if its room is live on this worker.</summary>
    public bool TryDeliver(RoomRequest request)
    {
        if (FindLive(request.Room) is not { } room)
            return false;
        room.Actor.Tell(request, ActorRefs.NoSender);
        return true;
    }

    /// <summary>Makes a room look at its alarms, and waits until its record is written.</summary>
    /// <param name="room">The room.</param>
    /// <param name="token">The index entry that the room must no longer rely on; 0 for none.</param>
    public Task WakeAsync(RoomKey room, long token) => SendAsync(room, new WakeRequest(token));

    /// <summary>Deletes a room of any type, ahead of its running and queued calls.</summary>
    public Task DeleteNowAsync(RoomKey room, CancellationToken cancellation) => SendAsync(room, new ForcedDeleteRequest(), cancellation);

    /// <summary>Sends a request that has no result, and for which no room waits.</summary>
    public Task SendAsync(RoomKey room, RequestBody body, CancellationToken cancellation = default) => AskAsync<NoReply>(room, body, cancellation);

    /// <summary>Sends a request for which no room waits, and returns its result.</summary>
    public Task<TReply> AskAsync<TReply>(RoomKey room, RequestBody body, CancellationToken cancellation) =>
        AskAsync<TReply>(room, body, trace: null, cancellation);

    /// <inheritdoc cref="AskAsync{TReply}(RoomKey, RequestBody, CancellationToken)"/>
    public Task<TReply> AskAsync<TReply>(RoomKey room, RequestBody body, TraceOrigin? trace, CancellationToken cancellation)
    {
        var now = Clock.Now;
        return Caller.Start<TReply>(new OutgoingCall(room, body, now, DeadlineAfter(now)) { Trace = trace }, cancellation);
    }

    /// <summary>Counts a room for <see cref="IsBusy"/>.</summary>
    public void CountBusy(int change) => Interlocked.Add(ref _busy, change);

    /// <summary>Returns the deadline of work that begins at a time, both in Unix milliseconds.</summary>
    public long DeadlineAfter(long start) => start + (long)Options.CurrentCallTimeout.TotalMilliseconds;

    public bool IsLive(RoomKey room) => FindLive(room) is not null;

    public IReadOnlyList<RoomTypeCounts> Counts() =>
        [.. Types.Select(type => type.Counts).Where(Schedules.IsShown).OrderBy(counts => counts.Type, StringComparer.Ordinal)];

    public void ReportOverdue(int shard, int count) => Volatile.Write(ref _overdue[shard], count);

    /// <summary>Reads what is stored for a room, without starting it.</summary>
    /// <returns><see langword="null"/> if the room has no state, alarms, history, jobs or one-way calls.</returns>
    public async Task<RoomSnapshot?> InspectAsync(RoomKey room, CancellationToken cancellation)
    {
        if (await Node.Store.ReadAsync(room, cancellation).ConfigureAwait(false) is not { } stored
            || InspectedRoom.Of(room.Id, stored, FindType(room.Type)) is not { IsEmpty: false, Record: var record, Problem: var problem })
        {
            return null;
        }

        var alarms = record.Alarms.ToDictionary(alarm => alarm.Key, alarm => DateTimeOffset.FromUnixTimeMilliseconds(alarm.Value.Due), StringComparer.Ordinal);
        return new RoomSnapshot(record.State is null ? null : Encoding.UTF8.GetString(record.State), alarms, problem, record);
    }

    public Task<RoomPage<TState>> ListAsync<TRoom, TState>(string prefix = "", string? after = null, int limit = 100, CancellationToken cancellation = default)
        where TRoom : Room<TState>
        where TState : notnull => RoomListing.ListAsync<TState>(this, TypeOf(typeof(TRoom)), prefix, after, limit, cancellation);

    /// <summary>Starts the node of an application that uses rooms before it runs. The task completes when <see cref="Node"/> can be used.</summary>
    public Task StartNodeAsync() => (_node is null ? _startNode?.Invoke() : null) ?? Task.CompletedTask;

    /// <summary>Fails the calls in flight and all later ones.</summary>
    public void Dispose()
    {
        _isStopped = true;
        Caller.Dispose();
        Memory.Dispose();
        Feeds.Dispose();
        Projections.Dispose();
        _ = Schedules.StopAsync();
        Monitor?.Dispose();
    }

    private LiveRoom? FindLive(RoomKey room) => _byName.TryGetValue(room.Type, out var type) && type.Live.TryGetValue(room.Id, out var live) ? live : null;
}
