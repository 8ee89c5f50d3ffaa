using System.Collections.Concurrent;
using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Telemetry;
using ClusterActors.Core.Worker;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Types;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.Rooms.Tests;

/// <summary>A store whose record writes a test can hold back or fail.</summary>
internal sealed class FaultyStore(IRoomStore inner) : IRoomStore
{
    private int _writes;

    public IRoomStore Inner { get; set; } = inner;

    /// <summary>Thrown by every operation.</summary>
    public Exception? Outage { get; set; }

    public int Writes => _writes;

    /// <summary>Wraps each write of a record.</summary>
    public Func<Func<Task<string?>>, Task<string?>> OnWrite { get; set; } = write => write();

    /// <summary>Wraps each read of a record.</summary>
    public Func<Func<Task<StoredRoom?>>, Task<StoredRoom?>> OnRead { get; set; } = read => read();

    public Func<Task> BeforeAddAlarm { get; set; } = () => Task.CompletedTask;

    private IRoomStore Reachable => Outage is null ? Inner : throw Outage;

    /// <summary>Makes only the next write go through a wrapper.</summary>
    public void OnNextWrite(Func<Func<Task<string?>>, Task<string?>> wrapper) => OnWrite = write =>
    {
        OnWrite = next => next();
        return wrapper(write);
    };

    /// <summary>Holds the next write back until the result is completed.</summary>
    public TaskCompletionSource HoldNextWrite()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        OnNextWrite(async write =>
        {
            await gate.Task;
            return await write();
        });
        return gate;
    }

    public Task<StoredRoom?> ReadAsync(RoomKey room, CancellationToken cancellation) => OnRead(() => Reachable.ReadAsync(room, cancellation));

    public Task<string?> TryWriteAsync(RoomKey room, ReadOnlyMemory<byte> json, string? expected, TimeSpan? lifetime, CancellationToken cancellation)
    {
        var written = OnWrite(() => Reachable.TryWriteAsync(room, json, expected, lifetime, CancellationToken.None));
        Interlocked.Increment(ref _writes);
        return written;
    }

    public IAsyncEnumerable<KeyValuePair<string, StoredRoom>> ListRoomsAsync(string type, string prefix, string? after, CancellationToken cancellation) =>
        Reachable.ListRoomsAsync(type, prefix, after, cancellation);

    public IAsyncEnumerable<string> ListTypesAsync(CancellationToken cancellation) => Reachable.ListTypesAsync(cancellation);

    public async Task AddAlarmAsync(AlarmEntry entry, CancellationToken cancellation)
    {
        await BeforeAddAlarm();
        await Reachable.AddAlarmAsync(entry, cancellation);
    }

    public Task RemoveAlarmAsync(AlarmEntry entry, CancellationToken cancellation) => Reachable.RemoveAlarmAsync(entry, cancellation);

    public Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation) =>
        Reachable.ListAlarmsAsync(shard, after, until, limit, cancellation);
}

/// <summary>The rooms of one worker without its node. Two of them on one store are two instances that overlap.</summary>
internal sealed class RoomHarness : IRoomAudience, IAsyncDisposable
{
    /// <summary>Stands for a reported gap in <see cref="Published"/>.</summary>
    public const string Gap = "(gap)";

    private static readonly ConcurrentDictionary<string, RoomCatalog> Catalogs = new();

    private readonly ServiceProvider _services;
    private readonly IActorRef _parent;

    public RoomHarness(
        IRoomStore? store = null,
        Action<RoomOptions>? options = null,
        TimeProvider? clock = null,
        Func<IRoomRouter, IRoomRouter>? route = null,
        Script? script = null,
        Action<IServiceCollection>? services = null,
        WorkGate? workGate = null)
    {
        Script = script ?? new Script();
        Store = new FaultyStore(store ?? new MemoryRoomStore());
        var collection = new ServiceCollection();
        (services ?? Script.AddTo)(collection);
        _services = collection
            .AddSingleton(CatalogOf)
            .Configure<RoomOptions>(defaults => defaults.CallTimeout = TimeSpan.FromMinutes(2))
            .Configure(options ?? (_ => { }))
            .BuildServiceProvider();
        Runtime = _services.GetRequiredService<RoomRuntime>();
        System = ActorSystem.Create("rooms", "akka { stdout-loglevel = OFF, loglevel = OFF, loggers = [] }");
        Runtime.Attach(new RoomNode(Store, this, clock ?? TimeProvider.System) { Gate = workGate ?? WorkGate.Open }, System, NodeMetrics.Of(System).Meter);
        Runtime.Monitor.OnFailure = (_, operation, _) => Failures.Enqueue(operation);
        _parent = System.ActorOf(LocalRoomsActor.Props(Runtime.Features));
        Router = new LocalRoomsActor.Router(_parent);
        Runtime.Start(route?.Invoke(Router) ?? Router);
    }

    public static RoomKey Key { get; } = new("script", "a");

    public ActorSystem System { get; }

    public RoomRuntime Runtime { get; }

    public IRoomRouter Router { get; }

    public Script Script { get; }

    public FaultyStore Store { get; }

    public ConcurrentQueue<string> Published { get; } = new();

    public ConcurrentQueue<string> Failures { get; } = new();

    public IRoomRef Room => this[Key.Id];

    int IRoomAudience.MaxBytes => 1000;

    ISubscriberGroups IRoomAudience.Groups => throw new NotSupportedException();

    public IRoomRef this[string id] => Runtime.Get<ScriptRoom>(id);

    public static TaskCompletionSource Gate() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<string> RunAsync(Action<ScriptRoom> step) => Room.CallAsync(Script.Step(step));

    public Task<string> RunAsync(Func<ScriptRoom, CancellationToken, Task<string>> step) => Room.CallAsync(Script.Step(step));

    /// <summary>Starts the periodic work, such as the alarm scanners and the check for idle rooms.</summary>
    public RoomHarness WithKeeper()
    {
        System.RegisterOnTermination(PeriodicWork.Start(Runtime).Dispose);
        return this;
    }

    public Task RefreshSchedulesAsync() => Task.WhenAll(Runtime.Schedules.Own.Select(Runtime.Schedules.RefreshAsync));

    /// <summary>Waits until each room has handled its current message. A reply or a write can be seen before that.</summary>
    /// <remarks>A message can get lost while its actor stops, so the stop counts too.</remarks>
    public Task FinishMessagesAsync() => Task.WhenAll(Runtime.Types.All.SelectMany(type => type.Live.Values).Select(
        room => Task.WhenAny(room.Actor.Ask<ActorIdentity>(new Identify(null), Eventually.Limit), room.Actor.WatchAsync()).Unwrap()));

    public Task StopRoomsAsync()
    {
        var stopped = Gate();
        _parent.Tell(new LocalRoomsActor.StopAll(stopped, IsPermanent: false));
        return stopped.Task;
    }

    public async ValueTask DisposeAsync()
    {
        await System.Terminate();
        await _services.DisposeAsync();
    }

    ValueTask<bool> IRoomAudience.PublishAsync(RoomKey room, Publication message)
    {
        Published.Enqueue(global::System.Text.Encoding.UTF8.GetString(message.Payload));
        return new(true);
    }

    Task IRoomAudience.ReportGapAsync(RoomKey room, TimeSpan age)
    {
        Published.Enqueue(Gap);
        return Task.CompletedTask;
    }

    Task<IReadOnlyList<RoomKey>> IRoomAudience.ListSubscribedAsync() => Task.FromResult<IReadOnlyList<RoomKey>>([]);

    Task IRoomAudience.AddAsync(RoomKey room, string connectionId) => throw new NotSupportedException();

    void IRoomAudience.Remove(RoomKey room, string connectionId) => throw new NotSupportedException();

    Task<(IReadOnlyList<Subscription> Gone, bool IsComplete)> IRoomAudience.FindGoneAsync(RoomKey room, IReadOnlyList<Subscription> subscriptions) =>
        throw new NotSupportedException();

    Task IRoomAudience.SubscribeAsync(RoomKey room, IClient client) => throw new NotSupportedException();

    void IRoomAudience.Unsubscribe(RoomKey room, IClient client) => throw new NotSupportedException();

    /// <summary>Shares the catalogs that have the default JSON options, because compiling one takes longer than most tests.</summary>
    private static RoomCatalog CatalogOf(IServiceProvider services)
    {
        var options = services.GetRequiredService<IOptions<RoomOptions>>().Value;
        RoomClass[] classes = [.. services.GetServices<RoomClass>()];
        options.Json.MakeReadOnly(populateMissingResolver: true);
        if (options is not { PublishJson: null, HubJson: null, InspectPublished: null } || !PublishedJson.IsDefault(options.Json))
            return new RoomCatalog(options, classes);
        return Catalogs.GetOrAdd(string.Join(' ', classes.Select(room => room.Type)), _ => new RoomCatalog(options, classes));
    }
}

/// <summary>A router or a reply target that is a function.</summary>
internal sealed class Relay(Action<RoomRequest>? send = null, Action<RoomReply>? reply = null) : IRoomRouter, IRoomReplyTarget
{
    /// <summary>Creates a relay that changes each request on the wire, as a worker of another version would.</summary>
    public static Relay Changing(IRoomRouter router, Func<WireBody, WireBody> change) =>
        new(request => router.Send(request with { Body = RequestBody.Decode(change(request.Body.Wire)) }));

    public void Send(RoomRequest request) => send!(request);

    public void OnReply(RoomReply message) => reply!(message);
}
