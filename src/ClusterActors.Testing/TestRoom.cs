using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Alarms;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Testing;

/// <summary>
/// Runs one room with the real runtime, a fake clock and a store in memory. It opens no port and writes no file. Calls,
/// replies and state pass through JSON as they do in a fleet.
/// </summary>
/// <remarks>
/// <code>
/// await using var room = TestRoom.Start&lt;AuctionRoom&gt;();
/// Assert.True(await room.CallAsync(new Bid("ann", 120m)));
/// await room.AdvanceAsync(TimeSpan.FromSeconds(30));
/// Assert.True((await room.GetStateAsync&lt;Auction&gt;())!.Closed);
/// </code>
/// </remarks>
public sealed class TestRoom : IAsyncDisposable
{
    private readonly FakeTimeProvider _clock;
    private readonly ServiceProvider _services;
    private readonly RoomRuntime _runtime;
    private readonly RoomKey _key;
    private readonly RecordingAudience _recorder;
    private readonly RoomFeeds _views;
    private readonly ActorSystem _system;
    private readonly IActorRef _parent;
    private readonly MemoryRoomStore _store = new();
    private readonly ConcurrentQueue<Exception> _failures = new();
    private readonly StrongBox<int> _subscribers = new();
    private RoomRef _room;

    private TestRoom(ServiceProvider services, FakeTimeProvider clock, Type room, string id)
    {
        _services = services;
        _clock = clock;
        _runtime = services.GetRequiredService<RoomRuntime>();
        _room = new RoomRef(_runtime.Features, _runtime.Types.Of(room), id);
        _key = new RoomKey(_runtime.Types.Of(room).Name, id);
        _recorder = new RecordingAudience(_key);
        _system = ActorSystem.Create(
            "test-room", "akka { stdout-loglevel = OFF, loglevel = OFF, loggers = [], coordinated-shutdown.run-by-clr-shutdown-hook = off }");
        _runtime.Attach(new RoomNode(_store, _recorder, clock), _system, NodeMetrics.Of(_system).Meter);
        _runtime.Monitor.OnFailure = NoteFailure;

        // The test's own watchers may not have the newest view yet, so GetViewAsync does not share their feed.
        _views = new RoomFeeds(_runtime.Context);
        _views.Attach(_system);
        _parent = _system.ActorOf(LocalRoomsActor.Props(_runtime.Features), "rooms");
        _runtime.Start(new LocalRoomsActor.Router(_parent));
    }

    /// <summary>The time on the fake clock. It starts at 2000-01-01 00:00 UTC.</summary>
    public DateTimeOffset Now => _clock.GetUtcNow();

    /// <summary>The messages that the room has published to all subscribers, in order. A binary message is in Base64.</summary>
    public IReadOnlyList<string> Published => [.. _recorder.Texts];

    /// <summary>Reaches the other rooms of the test. They share the clock and the store.</summary>
    public IRooms Rooms => _runtime;

    /// <summary>The room itself, for example to watch its view or a query.</summary>
    public IRoomRef Room => _room;

    private RoomType Type => _runtime.Types.Find(_key.Type)!;

    private TableScan Scan => new(_key, key => _store.ReadAsync(key, CancellationToken.None));

    /// <summary>Sets up a room. It starts with its first call.</summary>
    /// <typeparam name="TRoom">The room to test.</typeparam>
    /// <param name="id">The room's id.</param>
    /// <param name="services">
    /// Adds the services that the room needs, its jobs, and the rooms that it calls. The defaults are <c>ILogger&lt;T&gt;</c>,
    /// <see cref="IRooms"/> and the fake <see cref="TimeProvider"/>.
    /// </param>
    /// <exception cref="ArgumentException">The class is not a valid room, or the id is invalid.</exception>
    /// <exception cref="InvalidOperationException">The constructor of a room takes a scoped service.</exception>
    public static TestRoom Start<TRoom>(string id = "test", Action<IServiceCollection>? services = null)
        where TRoom : Room
    {
        var clock = new FakeTimeProvider();
        var collection = new ServiceCollection().AddLogging().AddSingleton<TimeProvider>(clock).AddRoom<TRoom>();
        services?.Invoke(collection);
        return new TestRoom(collection.BuildServiceProvider(validateScopes: true), clock, typeof(TRoom), id);
    }

    /// <summary>Returns the same test room, whose calls, views, history and subscribers are those of a user. See <see cref="IRoomRef.As"/>.</summary>
    /// <remarks>Dispose only of the original.</remarks>
    /// <param name="user">The user; <see langword="null"/> for an anonymous one.</param>
    public TestRoom As(string? user) => With(_room.As(user));

    /// <summary>Returns the same test room, whose calls, views and history are those of the application. See <see cref="IRoomRef.AsServer"/>.</summary>
    /// <remarks>Dispose only of the original.</remarks>
    public TestRoom AsServer() => With(_room.AsServer());

    /// <inheritdoc cref="IRoomRef.CallAsync{TReply}"/>
    /// <remarks>It also waits for the one-way calls that follow. <see cref="AdvanceAsync"/> reports one that has failed, and repeats it.</remarks>
    public async Task<TReply> CallAsync<TReply>(IRoomCall<TReply> call, CancellationToken cancellation = default)
    {
        var reply = _room.CallAsync(call, cancellation);
        await DeliverAfterAsync(reply).ConfigureAwait(false);
        return await reply.ConfigureAwait(false);
    }

    /// <inheritdoc cref="IRoomRef.CallAsync(IRoomCall, CancellationToken)"/>
    /// <remarks>It also waits for the one-way calls that follow. <see cref="AdvanceAsync"/> reports one that has failed, and repeats it.</remarks>
    public Task CallAsync(IRoomCall call, CancellationToken cancellation = default) => DeliverAfterAsync(_room.CallAsync(call, cancellation));

    /// <inheritdoc cref="IRoomRef.CallOnceAsync{TReply}"/>
    /// <remarks>It also waits for the one-way calls that follow. Keys expire on the fake clock.</remarks>
    public async Task<TReply> CallOnceAsync<TReply>(IRoomCall<TReply> call, string key, CancellationToken cancellation = default)
    {
        var reply = _room.CallOnceAsync(call, key, cancellation);
        await DeliverAfterAsync(reply).ConfigureAwait(false);
        return await reply.ConfigureAwait(false);
    }

    /// <inheritdoc cref="IRoomRef.CallOnceAsync(IRoomCall, string, CancellationToken)"/>
    /// <remarks>It also waits for the one-way calls that follow. Keys expire on the fake clock.</remarks>
    public Task CallOnceAsync(IRoomCall call, string key, CancellationToken cancellation = default) =>
        DeliverAfterAsync(_room.CallOnceAsync(call, key, cancellation));

    /// <summary>Subscribes a new client to the room. Access rules decide about its user.</summary>
    /// <param name="user">The client's user. The default is the user of <see cref="As"/>, or an anonymous client.</param>
    /// <exception cref="RoomException">The room has refused the subscriber, or has thrown.</exception>
    public async Task<Subscriber> SubscribeAsync(string? user = null)
    {
        var subscriber = new Subscriber(FormattableString.Invariant($"test~{Interlocked.Increment(ref _subscribers.Value)}"), user ?? _room.Caller.User);
        var envelope = Type.HasRules ? ClusterActors.Rooms.Requests.Envelope.ForRules(Caller.Of(subscriber.User)) : null;
        await (_room.KnowsSubscribers
            ? NotifyAsync(new SubscribeRequest(SubscriptionOf(subscriber)).In(envelope))
            : _recorder.AddAsync(_key, subscriber.ConnectionId)).ConfigureAwait(false);
        await StartForSubscribersAsync().ConfigureAwait(false);
        return subscriber;
    }

    /// <summary>Ends a subscription, as a disconnect does.</summary>
    /// <exception cref="RoomException">The room has thrown.</exception>
    public Task UnsubscribeAsync(Subscriber subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        _recorder.Remove(_key, subscriber.ConnectionId);
        return _room.KnowsSubscribers ? NotifyAsync(new UnsubscribeRequest(SubscriptionOf(subscriber))) : Task.CompletedTask;
    }

    /// <summary>Returns the messages that a subscriber has received, in order. A binary message is in Base64.</summary>
    public IReadOnlyList<string> ReceivedBy(Subscriber subscriber) =>
        [.. _recorder.Received.Where(message => message.ConnectionId == subscriber.ConnectionId).Select(message => message.Text)];

    /// <summary>Reads the saved state from the store.</summary>
    /// <returns>The state, or the default of <typeparamref name="TState"/> if the room has never saved or was deleted.</returns>
    public async Task<TState?> GetStateAsync<TState>() =>
        await _runtime.Operations.InspectAsync(_key, CancellationToken.None).ConfigureAwait(false) is { State: { } json }
            ? (TState?)_runtime.Types.Json.Dialects.Read(Encoding.UTF8.GetBytes(json), typeof(TState)).Value
            : default;

    /// <summary>Reads the saved rows of a table from the store, in the order of their keys. Access rules do not apply.</summary>
    /// <param name="table">The name in the table's <see cref="RoomTableAttribute"/>.</param>
    /// <exception cref="ArgumentException">The room has no such table.</exception>
    public async Task<IReadOnlyDictionary<string, TRow>> GetRowsAsync<TRow>(string table)
    {
        var format = Type.Code.Rows.FirstOrDefault(each => each.Table == table)
            ?? throw new ArgumentException($"The room {Type.Class.Name} has no field with [RoomTable(\"{table}\")].", nameof(table));
        SortedDictionary<string, TRow> rows = new(StringComparer.Ordinal);
        await foreach (var row in Scan.ReadAsync(table).ConfigureAwait(false))
            rows.Add(row.Key, (TRow)format.Read(row.Json.Span, row.Version).Value);
        return rows;
    }

    /// <summary>Returns what a viewer sees now. Without <see cref="As"/> or <see cref="AsServer"/>, access rules take the viewer for the user.</summary>
    /// <exception cref="InvalidOperationException">The room has no view of that type.</exception>
    /// <exception cref="RoomException">The view has thrown or refused, or is too large.</exception>
    public async Task<TView> GetViewAsync<TView>(string? viewer = null)
    {
        _room.CheckView(viewer, typeof(TView));
        var caller = _room.Caller.Kind == CallerKind.None ? Caller.Of(viewer) : _room.Caller;
        var target = WatchTarget.OfView(_runtime.Types.Find(_key.Type)!, viewer, caller);
        return await _views.WatchViewsAsync<TView>(_key, target, CancellationToken.None).FirstAsync().ConfigureAwait(false);
    }

    /// <summary>Reads all entries that the history keeps, oldest first. It leaves out those that are erased or of another class.</summary>
    /// <remarks>Access rules apply only after <see cref="As"/>.</remarks>
    /// <exception cref="RoomException">An entry cannot be read as <typeparamref name="T"/>.</exception>
    public async Task<IReadOnlyList<T>> GetHistoryAsync<T>()
    {
        var first = (await ReadRecordAsync().ConfigureAwait(false)).History.First;
        var reader = _room.Caller.Kind == CallerKind.None ? _room.AsServer() : _room;
        List<HistoryEntry<T>> entries = [];
        for (var before = long.MaxValue; before > first; before = entries[^1].Number)
        {
            if (await reader.ReadHistoryAsync<T>(before, HistoryReader.MaxLimit).ConfigureAwait(false) is not [_, ..] page)
                break;
            entries.AddRange(page);
        }

        return [.. entries.Select(entry => entry.Value).Reverse()];
    }

    /// <summary>Returns the names of the room's active jobs, in order. They run in the background, as in a fleet.</summary>
    public async Task<IReadOnlyList<string>> GetJobsAsync() => [.. (await ReadActiveJobsAsync().ConfigureAwait(false)).Keys];

    /// <summary>Waits until the room's jobs have ended or are set aside. It advances the clock over the pauses between their attempts.</summary>
    /// <exception cref="TimeoutException">A job is still active after <see cref="RoomOptions.CallTimeout"/>.</exception>
    public async Task WaitForJobsAsync()
    {
        var deadline = _runtime.Caller.DeadlineAfter(_runtime.Clock.Now);
        while (await ReadActiveJobsAsync().ConfigureAwait(false) is { IsEmpty: false } jobs)
        {
            if (_runtime.Clock.Now > deadline)
                throw new TimeoutException(
                    $"The jobs {string.Join(", ", jobs.Keys)} are active after RoomOptions.CallTimeout. If they wait for the clock, call AdvanceAsync.");
            var now = _runtime.Node.Now;
            var pause = jobs.Values.Min(job => job.PhaseAt(now) == JobPhase.Pausing ? job.RetryAt - now : 0);
            await (pause > 0 ? AdvanceAsync(TimeSpan.FromMilliseconds(pause)) : Task.Delay(1)).ConfigureAwait(false);
        }

        await DeliverAfterAsync(Task.CompletedTask).ConfigureAwait(false);
    }

    /// <summary>Waits until the projections have received all saves and deletions so far. They run in the background, as in a fleet.</summary>
    /// <exception cref="InvalidOperationException">A projection fails for a room while you wait. It goes on trying.</exception>
    public Task WaitForProjectionsAsync() => _runtime.Projections.WaitUntilDeliveredAsync();

    /// <summary>Stops all rooms, and stores a state as another release of your code would have. Use it to test a migration.</summary>
    /// <param name="json">The state as JSON.</param>
    /// <param name="stateVersion">The <see cref="IMigrateState.StateVersion"/> of that release.</param>
    /// <exception cref="JsonException">The text is not JSON.</exception>
    public async Task SetStateAsync(string json, int stateVersion = 1)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(stateVersion, 1);
        var state = Encoding.UTF8.GetBytes(JsonElement.Parse(json).GetRawText());
        await StopRoomsAsync(forGood: false).ConfigureAwait(false);
        await ChangeRecordAsync(record => record with { State = state, StateVersion = stateVersion }).ConfigureAwait(false);
    }

    /// <summary>Stops all rooms, and stores a row as another release of your code would have. Use it to test a migration.</summary>
    /// <param name="table">The name in the table's <see cref="RoomTableAttribute"/>.</param>
    /// <param name="key">The key of the row.</param>
    /// <param name="json">The row as JSON.</param>
    /// <param name="stateVersion">The <see cref="IMigrateState.StateVersion"/> of that release.</param>
    /// <exception cref="JsonException">The text is not JSON.</exception>
    public async Task SetRowAsync(string table, string key, string json, int stateVersion = 1)
    {
        ArgumentException.ThrowIfNullOrEmpty(table);
        ArgumentException.ThrowIfNullOrEmpty(key);
        ArgumentOutOfRangeException.ThrowIfLessThan(stateVersion, 1);
        var row = StoredRow.Of(table, key, stateVersion, Encoding.UTF8.GetBytes(JsonElement.Parse(json).GetRawText()));
        await StopRoomsAsync(forGood: false).ConfigureAwait(false);
        var others = await Scan.ReadAsync(table).Where(other => other.Key != key).ToListAsync().ConfigureAwait(false);
        var size = new TableSize(others.Count + 1, others.Append(row).Sum(each => (long)each.Bytes));
        await ChangeRecordAsync(record => record with { Tables = record.Tables.WithChanged([row], [new(table, size)]) }).ConfigureAwait(false);
    }

    /// <summary>Advances the clock. Each alarm and timer runs at its time, and has saved and published when the task completes.</summary>
    /// <exception cref="InvalidOperationException">An alarm, a timer or a one-way call has thrown. The clock has advanced all the same.</exception>
    public async Task AdvanceAsync(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        var end = Now + duration;
        await StartForSubscribersAsync().ConfigureAwait(false);
        while (await SettleAsync().ConfigureAwait(false) is var due && due <= (end - DateTimeOffset.UnixEpoch).Ticks)
        {
            if (due > _runtime.Node.NowTicks)
                _clock.SetUtcNow(DateTimeOffset.UnixEpoch.AddTicks(due));
            foreach (var entry in _store.Alarms.Where(entry => entry.Due <= due / TimeSpan.TicksPerMillisecond))
                await AlarmScannerActor.WakeAsync(_runtime.Context, entry).ConfigureAwait(false);
        }

        _clock.SetUtcNow(end);
        await SettleAsync().ConfigureAwait(false);
        if (_failures.TryDequeue(out var failure))
        {
            _failures.Clear();
            throw failure;
        }
    }

    /// <summary>Stops all rooms, as a move to another worker does. State, rows, history and alarms remain; fields and timers are lost.</summary>
    /// <remarks>The room's jobs are cancelled, and begin their next attempt.</remarks>
    public async Task RestartAsync()
    {
        await StopRoomsAsync(forGood: false).ConfigureAwait(false);
        if (await _runtime.Operations.InspectAsync(_key, CancellationToken.None).ConfigureAwait(false) is { Record.HasActiveJobs: true })
            await _runtime.Caller.WakeAsync(_key, token: 0).ConfigureAwait(false);
    }

    /// <summary>Stops the rooms and disposes of the services.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_system.WhenTerminated.IsCompleted)
            return;
        await StopRoomsAsync(forGood: true).ConfigureAwait(false);
        await _system.Terminate().ConfigureAwait(false);
        _views.Dispose();
        await _services.DisposeAsync().ConfigureAwait(false);
    }

    private TestRoom With(IRoomRef room)
    {
        var copy = (TestRoom)MemberwiseClone();
        copy._room = (RoomRef)room;
        return copy;
    }

    private async Task<RoomRecord> ReadRecordAsync() =>
        (await _runtime.Operations.InspectAsync(_key, CancellationToken.None).ConfigureAwait(false))?.Record ?? RoomRecord.Empty;

    private async Task ChangeRecordAsync(Func<RoomRecord, RoomRecord> change)
    {
        var stored = await _store.ReadAsync(_key, CancellationToken.None).ConfigureAwait(false);
        var record = change(stored is null ? RoomRecord.Empty : RoomRecordJson.Read(stored.Json, out _));
        if (await _store.TryWriteAsync(
            _key, RoomRecordJson.Write(record, new CallReceipts()), stored?.Version, null, CancellationToken.None).ConfigureAwait(false) is null)
            throw new InvalidOperationException("The room has saved meanwhile. Await its calls before you set its state or its rows.");
    }

    private async Task<ImmutableSortedDictionary<string, Job>> ReadActiveJobsAsync() =>
        (await ReadRecordAsync().ConfigureAwait(false)).Jobs.Where(job => !job.Value.IsSetAside).ToImmutableSortedDictionary(StringComparer.Ordinal);

    private async Task StopRoomsAsync(bool forGood)
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _parent.Tell(new LocalRoomsActor.StopAll(stopped, forGood));
        await stopped.Task.ConfigureAwait(false);
        await _runtime.Jobs.Executing.WaitForCancelledAsync().ConfigureAwait(false);
    }

    private Task StartForSubscribersAsync() =>
        _recorder.HasSubscribers && Type.IsStartedBySubscribers ? SubscribedRooms.StartAsync(_runtime.Context, _key) : Task.CompletedTask;

    private static Subscription SubscriptionOf(Subscriber subscriber) => new(subscriber.ConnectionId, subscriber.User, Ticket: 0);

    private Task NotifyAsync(RequestBody body) => DeliverAfterAsync(_runtime.Caller.SendAsync(_key, body));

    /// <summary>Waits for a request, and then until each one-way call is delivered or has failed, and the history is stored.</summary>
    private async Task DeliverAfterAsync(Task request)
    {
        await request.ConfigureAwait(false);

        // In a fleet, the worker of a client that the room has removed does this.
        var stored = _room.KnowsSubscribers ? await _store.ReadAsync(_key, CancellationToken.None).ConfigureAwait(false) : null;
        var relations = stored is null ? RoomRelations.None : InspectedRoom.Of(_key.Id, stored, type: null).Record.Relations;
        foreach (var removed in relations.Subscriptions.Where(relations.IsRemoved))
            await _runtime.Subscriptions.EndAsync(_key, removed).ConfigureAwait(false);
        for (var deadline = _runtime.Caller.DeadlineAfter(_runtime.Clock.Now); _runtime.Features.IsBusy;)
        {
            if (_runtime.Clock.Now > deadline + Tolerances.GracePeriod + (2 * Tolerances.ClockSkew))
                throw new TimeoutException(
                    "The rooms were still sending one-way calls after RoomOptions.CallTimeout. Check that they do not send in an endless circle.");
            await Task.Delay(1).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for the turns and writes that the live rooms have begun, and returns when anything is due next, in ticks.</summary>
    private async Task<long> SettleAsync()
    {
        await DeliverAfterAsync(Task.WhenAll(_runtime.Types.LiveRooms.Select(room => _runtime.Caller.WakeAsync(room, token: 0)))).ConfigureAwait(false);
        return _runtime.Types.All.SelectMany(type => type.Live.Values).Select(room => room.NextDue)
            .Concat(_store.Alarms.Where(entry => !IndexEntry.IsMarker(entry)).Select(entry => entry.Due * TimeSpan.TicksPerMillisecond))
            .Append(long.MaxValue)
            .Min();
    }

    private void NoteFailure(RoomKey room, string operation, object problem)
    {
        if (operation is "alarm" or "timer" or "send" or "deliver" && _failures.IsEmpty)
            _failures.Enqueue(
                new InvalidOperationException($"The {operation} of {room} has failed: {(problem as Exception)?.Message ?? problem}", problem as Exception));
    }
}
