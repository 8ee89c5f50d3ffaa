using System.Text.Json;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Access;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Features;

/// <summary>Checks and serializes the calls to one room.</summary>
/// <remarks>The way of a call is in docs/contribute/source-map.md, "Paths through the code".</remarks>
internal sealed class RoomRef : IRoomRef
{
    /// <summary>The maximum number of rooms that wait for each other in one chain of calls.</summary>
    public const int MaxCallers = 16;

    private readonly RoomFeatures _features;
    private readonly RoomType _type;

    public RoomRef(RoomFeatures features, RoomType type, string id)
    {
        RoomNames.CheckId(id);
        _features = features;
        _type = type;
        Id = id;
    }

    public string Id { get; }

    public string Group => RoomAudience.GroupOf(Key);

    /// <inheritdoc cref="RoomType.KnowsSubscribers"/>
    public bool KnowsSubscribers => _type.KnowsSubscribers;

    /// <summary>The attempt of the job that has this reference; <see langword="null"/> for any other caller.</summary>
    public JobAttempt? Attempt { get; init; }

    /// <summary>The caller that the reference names. Without one, see <see cref="CurrentCaller"/>.</summary>
    public Caller Caller { get; init; }

    /// <summary>Whether a room that does not exist refuses the calls of this reference.</summary>
    private bool MustExist { get; init; }

    private RoomContext Context => _features.Context;

    private CallWriter Writer => new(Context, _type, Id);

    private RoomKey Key => new(_type.Name, Id);

    /// <summary>The caller of a request that is made now. By default, jobs and the turns that no user has called act for the server.</summary>
    private Caller CurrentCaller => Caller.Kind == CallerKind.None && (Attempt is not null || IsInTurnOfServer || JobScope.IsActive) ? Caller.Server : Caller;

    // A user may choose the target of a turn, and must not get past its rules in that way, or past those of a room that the target calls.
    private static bool IsInTurnOfServer => RoomTurn.Current is { IsOver: false } turn && AccessRules.CallerOf(turn.Request).Kind == CallerKind.Server;

    /// <summary>The reader of the history; <see langword="null"/> if the room need not be asked.</summary>
    private CheckedReader? Reader => _type.HasRules && CurrentCaller is { Kind: not CallerKind.Server } caller
        ? new CheckedReader(caller, (request, cancellation) => Send<RoomReply>(request, cancellation))
        : null;

    public IRoomRef As(string? user) => user is null && IUnnamedCaller.Current is { } unnamed ? throw unnamed.Refuse()
        : user is null || RoomNames.IsId(user) ? With(Caller.Of(user))
        : throw new InvalidInput(
            InvalidInput.User,
            $"The user {Wording.Quote(user)} must have 1-{RoomNames.MaxIdBytes} bytes of UTF-8 without control characters, or be null for an anonymous user.")
            .For(user, nameof(user));

    public IRoomRef AsServer() => With(Caller.Server);

    public IRoomRef AsCaller() => RoomTurn.Current is { IsOver: false } turn
        ? With(AccessRules.CallerOf(turn.Request))
        : throw new InvalidOperationException("AsCaller passes on the caller of a room, and no code of a room is running. Use As(user) or AsServer() here.");

    /// <summary>Returns a reference whose calls do not create the room. Each of them must have a key or be a query.</summary>
    public RoomRef OnlyIfExists() => new(_features, _type, Id) { Caller = Caller, MustExist = true };

    public Task<TReply> CallAsync<TReply>(IRoomCall<TReply> call, CancellationToken cancellation = default) => Call<TReply>(call, key: null, cancellation);

    public Task CallAsync(IRoomCall call, CancellationToken cancellation = default) => Call<NoReply>(call, key: null, cancellation);

    public Task<TReply> CallOnceAsync<TReply>(IRoomCall<TReply> call, string key, CancellationToken cancellation = default) =>
        Call<TReply>(call, KeyText.Checked(key), cancellation);

    public Task CallOnceAsync(IRoomCall call, string key, CancellationToken cancellation = default) =>
        Call<NoReply>(call, KeyText.Checked(key), cancellation);

    public Task DeleteAsync(CancellationToken cancellation = default) =>
        Send<NoReply>(_type.HasRules && Caller.Kind == CallerKind.User ? new UserDeleteRequest(Attempt) : new DeleteRequest(Attempt), cancellation);

    public Task<bool> ExistsAsync(CancellationToken cancellation = default) => _features.CallsOfTurn() is { } calls
        ? calls.LookUpAsync<bool>(Key, () => StoreReads.ExistsAsync(Context, Key, cancellation), BitConverter.GetBytes, bytes => bytes is [1])
        : StoreReads.ExistsAsync(Context, Key, cancellation);

    public Task SubscribeAsync(IClient client) =>
        SubscribeAsync(client, client?.State is IUserOfClient hub ? hub.UserIdentifier : client?.Admission.User);

    /// <summary>Subscribes a client under the name of a user, unless the reference names one. A hub's user can differ from the admitted one.</summary>
    public Task SubscribeAsync(IClient? client, string? user)
    {
        ArgumentNullException.ThrowIfNull(client);
        var envelope = CallerEnvelope();
        if (_type.HasRules && envelope is null)
            return Task.FromException(_type.NoCaller());
        return KnowsSubscribers
            ? _features.Subscriptions.SubscribeAsync(Key, client, Caller.Kind == CallerKind.User ? Caller.User : user, envelope)
            : StartAfterAsync(Context.Node.Audience.SubscribeAsync(Key, client));
    }

    /// <summary>Waits until a client has joined the room's group, and then starts the room if it has timers. It does not wait for that.</summary>
    public async Task StartAfterAsync(Task joined)
    {
        await joined.ConfigureAwait(false);
        if (_type.IsStartedBySubscribers)
            _ = SubscribedRooms.StartAsync(Context, Key);
    }

    public void Unsubscribe(IClient client)
    {
        Context.Node.Audience.Unsubscribe(Key, client);
        _ = _features.Subscriptions.UnsubscribeAsync(Key, client);
    }

    public IAsyncEnumerable<TView> WatchAsync<TView>(string? viewer = null, CancellationToken cancellation = default)
    {
        CheckView(viewer, typeof(TView));
        return _features.Feeds.WatchViewsAsync<TView>(Key, WatchTarget.OfView(_type, viewer, CurrentCaller), cancellation);
    }

    public IAsyncEnumerable<RoomChange> WatchChangesAsync(string? viewer = null, CancellationToken cancellation = default)
    {
        CheckView(viewer, typeof(JsonElement));
        return _features.Feeds.WatchChangesAsync(Key, WatchTarget.OfView(_type, viewer, CurrentCaller), cancellation);
    }

    IAsyncEnumerable<TReply> IRoomRef.WatchAsync<TReply>(IRoomQuery<TReply> query, CancellationToken cancellation) =>
        _features.Feeds.WatchViewsAsync<TReply>(Key, TargetOf(query), cancellation);

    IAsyncEnumerable<RoomChange> IRoomRef.WatchChangesAsync<TReply>(IRoomQuery<TReply> query, CancellationToken cancellation) =>
        _features.Feeds.WatchChangesAsync(Key, TargetOf(query), cancellation);

    public Task<IReadOnlyList<HistoryEntry<T>>> ReadHistoryAsync<T>(long? before = null, int limit = 50, CancellationToken cancellation = default)
    {
        InvalidInput.CheckRange(before ?? 0, min: 0, name: nameof(before));
        InvalidInput.CheckRange(limit, min: 1, HistoryReader.MaxLimit);
        var isUrgent = RoomTurn.Current is { IsOver: false } || JobScope.IsActive;
        return HistoryPages.ReadAsync<T>(_features, Key, Reader, before, limit, isUrgent, cancellation);
    }

    public IAsyncEnumerable<HistoryEntry<T>> WatchHistoryAsync<T>(long after = 0, CancellationToken cancellation = default)
    {
        InvalidInput.CheckRange(after, min: -HistoryReader.MaxLimit);
        return HistoryFollower.EntriesAsync<T>(_features, _type, Key, Reader, after, cancellation);
    }

    public IAsyncEnumerable<HistoryChange<T>> WatchHistoryChangesAsync<T>(long after = 0, CancellationToken cancellation = default)
    {
        InvalidInput.CheckRange(after, min: -HistoryReader.MaxLimit);
        return HistoryFollower.ChangesAsync<T>(_features, _type, Key, Reader, after, cancellation);
    }

    /// <summary>Checks that the room has a view that can be read as a type, and that the viewer is valid.</summary>
    public void CheckView(string? viewer, Type view)
    {
        if (_type.View is not { Type: var own })
            throw new InvalidOperationException($"The room {_type.Class.Name} has no view. Implement IRoomView<T> in it.");
        if (view != own && view != typeof(JsonElement))
            throw new InvalidOperationException($"The view of the room {_type.Class.Name} is {own.Name}, not {view.Name}.");
        if (string.IsNullOrEmpty(viewer) || RoomNames.IsId(viewer))
            return;
        var problem = $"The viewer {Wording.Quote(viewer)} must have at most {RoomNames.MaxIdBytes} bytes of UTF-8 without control characters.";
        throw new InvalidInput(InvalidInput.Viewer, problem).For(viewer, nameof(viewer));
    }

    private WatchTarget TargetOf(object query) => Writer.MethodOf(query) is { CanBeWatched: true } method
        ? WatchTarget.OfQuery(_type, Writer.Write(method, query), CurrentCaller)
        : throw new InvalidOperationException(
            $"The query {query.GetType().Name} cannot be watched, because its handler in {_type.Class.Name} returns a task. Return the result directly.");

    private RoomRef With(Caller caller) => new(_features, _type, Id) { Attempt = Attempt, Caller = caller, MustExist = MustExist };

    /// <summary>Returns the envelope that states the caller of a request that is made now.</summary>
    private Envelope? CallerEnvelope() => CurrentCaller switch
    {
        // A nested call needs an envelope for its key.
        { Kind: CallerKind.None } => !_type.HasRules && RoomTurn.Current is { IsOver: false } ? new Envelope(Caller.None, IsRequired: false) : null,
        var caller when _type.HasRules => Envelope.ForRules(caller),
        var caller => new Envelope(caller, IsRequired: caller.Kind == CallerKind.User),
    };

    private Task<TReply> Call<TReply>(object call, string? key, CancellationToken cancellation)
    {
        try
        {
            var serialized = Writer.Serialize(call);
            var given = key is null ? null : KeyHashes.Given(Caller, key, serialized);
            return MustExist
                ? CallExisting<TReply>(serialized, given, cancellation)
                : Send<TReply>(Attempt is { } attempt ? new JobCallRequest(serialized, attempt) : new CallRequest(serialized), cancellation, given);
        }
        catch (RoomException failure)
        {
            return Task.FromException<TReply>(failure);
        }
    }

    private Task<TReply> CallExisting<TReply>(SerializedCall call, CallKey? key, CancellationToken cancellation) =>
        ExistingRooms.CallAsync(Context, _type, Key, call, body => Send<TReply>(body, cancellation, key), cancellation);

    private Task<TReply> Send<TReply>(RequestBody body, CancellationToken cancellation, CallKey? key = null)
    {
        var envelope = CallerEnvelope();
        if (_type.HasRules && envelope is null)
            return Task.FromException<TReply>(_type.NoCaller());
        if (key is not null)
            envelope = (envelope ?? new Envelope(Caller.None, IsRequired: true)) with { IsRequired = true, Key = key };
        var now = Context.Clock.Now;
        var call = new OutgoingCall(Key, body.In(envelope), now, Context.Caller.DeadlineAfter(now))
        {
            Trace = RoomTraces.Current,
            IsQuery = _type.IsQuery(body),
        };
        if (RoomTurn.Current is not { IsOver: false } turn)
            return Context.Caller.Start<TReply>(call with { Command = CommandScope.Current?.NoteCall() }, cancellation);
        if (!call.IsQuery && body is not CheckReaderRequest && turn.IsQuery)
            throw new InvalidOperationException(
                $"The query {turn.Name} cannot make the call {body.Name} to {Key}, which is not a query. Make both an IRoomQuery<TReply>, or neither.");

        // Only a call in the turn's own flow keeps the turn's callers waiting. If they include this room, that earlier turn has ended.
        var isInFlow = TurnFlow.IsCurrent;
        RoomKey[] callers = isInFlow ? [.. turn.Callers.AsSpan(Array.LastIndexOf(turn.Callers, turn.Key) + 1), turn.Key] : [turn.Key];
        if (callers.Length > MaxCallers)
            return Refuse<TReply>(RoomError.Cycle, $"More than {MaxCallers} rooms would wait for each other: {string.Join(" -> ", callers)} -> {Key}.");
        call = call with { Callers = callers, Deadline = isInFlow ? Math.Min(call.Deadline, turn.Deadline) : call.Deadline };
        var reply = SendNested<TReply>(turn, call, cancellation);

        // The call may come back to this room, which then decides. See CycleCheck.
        turn.NoteCall(new NestedCall(Key, reply, now, isInFlow));
        return reply;
    }

    private Task<TReply> SendNested<TReply>(RoomTurn turn, OutgoingCall call, CancellationToken cancellation)
    {
        if (call.Body is not CheckReaderRequest && turn.BeginNestedCall(_features.ReleasedKeys) is { } nested)
            return nested.Start<TReply>(call, cancellation);
        return turn.EarlierSaves.IsCompletedSuccessfully ? Context.Caller.Start<TReply>(call, cancellation) : SendAfterAsync<TReply>(turn, call, cancellation);
    }

    /// <summary>Waits for the saves of the calling room's earlier calls, so that no other room sees a state that is then lost (R7).</summary>
    private async Task<TReply> SendAfterAsync<TReply>(RoomTurn turn, OutgoingCall call, CancellationToken cancellation)
    {
        await turn.EarlierSaves.WaitAsync(cancellation).ConfigureAwait(false);
        return await Context.Caller.Start<TReply>(call, cancellation).ConfigureAwait(false);
    }

    private Task<TReply> Refuse<TReply>(RoomError error, string message) => Task.FromException<TReply>(Writer.Failure(error, message));
}
