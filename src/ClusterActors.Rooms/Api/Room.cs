using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms.Api;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms;

/// <summary>The members that all rooms share. Derive your room from <see cref="Room{TState}"/>.</summary>
/// <remarks>
/// Use the protected members only while a call or one of the <c>On</c> methods is running. Elsewhere, and in
/// the constructor, they throw <see cref="InvalidOperationException"/>.
/// </remarks>
public abstract class Room
{
    private const string NeedsState =
        "A room needs a state. Derive from Room<TState> instead of Room, and override Initial(). If it saves nothing, use an empty record as its state.";

    /// <summary>Makes the compiler explain that a room derives from <see cref="Room{TState}"/>.</summary>
    [Obsolete(NeedsState, error: true)]
    [EditorBrowsable(Never)]
    protected Room() => throw new NotSupportedException(NeedsState);

    /// <summary>Takes a parameter only to differ from the other constructor.</summary>
    private protected Room(bool _)
    {
    }

    /// <summary>The room's id.</summary>
    protected string Id => RunningTurn.Key.Id;

    /// <summary>The user for whom the current call is made. See <see cref="IRoomRef.As"/>.</summary>
    /// <remarks>
    /// It is <see langword="null"/> for an anonymous user, in alarms and timers, and in the calls of the server, of jobs and of other rooms.
    /// To pass the caller on to another room, use <see cref="IRoomRef.AsCaller"/>.
    /// </remarks>
    protected string? Caller => Reads is { } reads ? reads.ReadCaller() : RunningTurn.User;

    /// <summary>The time on the clock that alarms and timers use. Tests can advance it.</summary>
    protected DateTimeOffset Now => Turn.Now;

    /// <summary>The room's durable alarms.</summary>
    protected IRoomAlarms Alarms => Turn;

    /// <summary>The room's in-memory timers.</summary>
    protected IRoomTimers Timers => Turn;

    /// <summary>The room's history.</summary>
    protected IRoomHistory History => Turn.History;

    /// <summary>The room's durable jobs.</summary>
    protected IRoomJobs Jobs => Turn.JobsApi;

    /// <summary>The subscribed clients, oldest first. It includes the one that is arriving, and not the one that is leaving.</summary>
    /// <remarks>The list survives a move and a deletion. A check every 30 seconds costs a write.</remarks>
    /// <exception cref="InvalidOperationException">The room has no <see cref="IRoomAccess"/>, and overrides neither <see cref="OnSubscribedAsync"/> nor
    /// <see cref="OnUnsubscribedAsync"/>.</exception>
    protected IReadOnlyList<Subscriber> Subscribers => Turn.Subscribers;

    /// <summary>The services of a scope that ends with the current call, alarm, timer or start. Get a <c>DbContext</c> from here.</summary>
    /// <remarks>The constructor's services live as long as the room's object, so it cannot take a scoped one.</remarks>
    protected IServiceProvider CallServices => Turn.Services;

    /// <summary>Learns what the running code reads, while that is a watched query.</summary>
    internal IQueryReads? Reads { get; set; }

    internal ITurnTables TablesOfTurn => RunningTurn.Tables;

    /// <summary>The turn, for any use whose result a watched query cannot track.</summary>
    private protected IRoomTurn Turn
    {
        get
        {
            Reads?.NoteUntracked();
            return RunningTurn;
        }
    }

    private IRoomTurn RunningTurn => IRoomTurn.Running.Value is { IsOver: false } turn && ReferenceEquals(turn.Room, this)
        ? turn
        : throw new InvalidOperationException(
            $"{GetType().Name} used a member of Room outside a call, an alarm, a timer or OnStartAsync. "
            + "Await all work before the method returns, and move work from the constructor to OnStartAsync.");

    /// <summary>The state, for serialization.</summary>
    /// <remarks>It is not abstract, because the compiler would then report this member instead of the obsolete constructor.</remarks>
    internal virtual object BoxedState => throw new NotSupportedException(NeedsState);

    /// <summary>Ends the current call with a reason for its caller. Nothing is saved, published or sent, and no failure is logged.</summary>
    /// <remarks>
    /// The caller gets a <see cref="RoomException"/> with <see cref="RoomError.Refused"/>.
    /// <para>
    /// A calling room passes it on unless it catches it. It ends a hub's stream. In a hub's <c>OnConnectedAsync</c>, it closes the client without
    /// a reconnect. In an alarm, a timer, <c>OnStartAsync</c> or <c>OnUnsubscribedAsync</c>, a refusal is a failure.
    /// </para>
    /// </remarks>
    /// <example><c>throw Refuse("The game is full.", "full")</c></example>
    /// <param name="reason">A text for the user. It is cut after 2,000 characters.</param>
    /// <param name="code">Identifies the reason for programs: 1 to 64 ASCII letters, digits, dots, hyphens or underscores.</param>
    /// <returns>It always throws. The result lets you write it after <c>throw</c>.</returns>
    [DoesNotReturn]
    protected static Exception Refuse(string reason, string? code = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(reason);
        throw new RoomException(RoomError.Refused, reason) { Code = code };
    }

    /// <summary>Sends a value as JSON to the subscribed clients, after the current call's changes are durable. Bytes are sent as a binary message.</summary>
    /// <remarks>
    /// Prefer this overload, with a record. Use <see cref="PublishText"/> for a string. See <see cref="RoomOptions.PublishJson"/> for the names of members.
    /// </remarks>
    /// <exception cref="ArgumentException">The message is too long for a group.</exception>
    protected void Publish<T>(T value) => Turn.PublishValue(value, typeof(T), recipient: null);

    /// <summary>Sends a text to the subscribed clients as a JSON string, so that a hub's client always receives this very string.</summary>
    /// <remarks>A handler's client receives it with quotes.</remarks>
    /// <exception cref="ArgumentException">The message is too long for a group.</exception>
    protected void PublishText(string text) => Turn.Publish(MessageKind.Text, Quote(text));

    /// <summary>Like <see cref="PublishText"/>, and in order with it, for one of the <see cref="Subscribers"/>.</summary>
    /// <exception cref="ArgumentException">The message is too long for a group.</exception>
    protected void PublishTextTo(Subscriber subscriber, string text)
    {
        if (IsSubscribed(subscriber))
            Turn.Publish(MessageKind.Text, Quote(text), subscriber.ConnectionId);
    }

    /// <summary>Sends a raw text message, for a handler's own format. For the clients of a hub, use <see cref="PublishText"/>.</summary>
    /// <remarks>
    /// A hub parses a text that is valid JSON, so its client receives <c>2024</c> as a number. An object with the member <c>$refused</c> would
    /// imitate the notice of <see cref="IRoomAccess"/>, and is sent as by <see cref="PublishText"/>.
    /// </remarks>
    /// <exception cref="ArgumentException">The message is too long for a group.</exception>
    protected void Publish(string text) => Turn.Publish(MessageKind.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>Sends a raw message to the subscribed clients, after the current call's changes are durable.</summary>
    /// <remarks>It is meant for a handler's own format. Otherwise prefer <see cref="Publish{T}(T)"/>.</remarks>
    /// <exception cref="ArgumentException">The message is too long for a group.</exception>
    protected void Publish(MessageKind kind, ReadOnlySpan<byte> payload) => Turn.Publish(kind, payload.ToArray());

    /// <summary>
    /// Like <see cref="Publish{T}(T)"/>, and in order with it, for one of the <see cref="Subscribers"/>. It has no effect if that one has left.
    /// </summary>
    /// <remarks>A string is sent as by <see cref="Publish(string)"/>. For the client of a hub, use <see cref="PublishTextTo"/>.</remarks>
    /// <exception cref="ArgumentException">The message is too long for a group.</exception>
    protected void PublishTo<T>(Subscriber subscriber, T value)
    {
        if (!IsSubscribed(subscriber))
            return;
        if (value is string text)
            Turn.Publish(MessageKind.Text, Encoding.UTF8.GetBytes(text), subscriber.ConnectionId);
        else
            Turn.PublishValue(value, typeof(T), subscriber.ConnectionId);
    }

    /// <summary>Ends a subscription with the current call's changes. The client receives what was published before, and stays connected.</summary>
    /// <remarks><see cref="OnUnsubscribedAsync"/> is called afterwards. To keep the client out, refuse it in <see cref="OnSubscribedAsync"/>.</remarks>
    /// <returns>False if it was not one of the <see cref="Subscribers"/>.</returns>
    protected bool RemoveSubscriber(Subscriber subscriber)
    {
        if (!IsSubscribed(subscriber))
            return false;
        Turn.RemoveSubscriber(subscriber.ConnectionId);
        return true;
    }

    /// <summary>
    /// Sends a one-way call. It is saved with the current call's changes and then takes effect once, after this room's earlier
    /// one-way calls to the same room. This room does not wait for it.
    /// </summary>
    /// <remarks>
    /// If the target throws, the call is tried again after 1 s, then 2 s, and so on. After <see cref="RoomOptions.MaxSendAttempts"/> it is set
    /// aside for an operator, and the later calls go on. If the target refuses it, it is set aside immediately.
    /// </remarks>
    /// <typeparam name="TRoom">The target's class.</typeparam>
    /// <param name="id">The target's id.</param>
    /// <param name="call">The call. It is serialized before this method returns.</param>
    /// <exception cref="RoomException">The target does not handle the call, the call is too large, or too many calls are undelivered.</exception>
    protected void Send<TRoom>(string id, IRoomCall call)
        where TRoom : Room => Turn.Send(typeof(TRoom), id, call);

    /// <summary>
    /// Deletes the room's state, history, jobs, alarms and timers when the current call has completed, including those that the call sets.
    /// The next call gets a new object with the initial state. Subscriptions remain, and one-way calls are still delivered.
    /// </summary>
    /// <exception cref="InvalidOperationException">Called in <see cref="OnStartAsync"/>.</exception>
    protected void Delete() => Turn.Delete();

    /// <summary>Called before the first call or alarm of this object, with the state loaded. Start timers here.</summary>
    /// <remarks>If it throws, the waiting calls fail, and the next call tries again with a new object.</remarks>
    /// <param name="cancel">Cancelled after <see cref="RoomOptions.CallTimeout"/>, or when the room's object is discarded.</param>
    protected virtual ValueTask OnStartAsync(CancellationToken cancel) => default;

    /// <summary>Called when an alarm is due. If it throws, it is called again after 1 s, then 2 s, and so on up to 5 minutes.</summary>
    /// <remarks>
    /// The calls to rooms that it awaits take effect once. It is set aside for an operator if a retry makes different ones, or still fails after a day.
    /// </remarks>
    /// <param name="name">The alarm's name. The alarm is no longer set; set it again to repeat it.</param>
    /// <param name="cancel">Cancelled after <see cref="RoomOptions.CallTimeout"/>, or when the room's object is discarded.</param>
    protected virtual ValueTask OnAlarmAsync(string name, CancellationToken cancel) =>
        throw new NotSupportedException($"{GetType().Name} has the alarm \"{name}\" but does not override OnAlarmAsync.");

    /// <summary>Called when a timer is due. An exception is logged, and a periodic timer continues.</summary>
    /// <remarks>
    /// A room that overrides this method starts without a call while it has subscribers, also after a move or a crash. After a tick that
    /// hangs, the timer pauses for <see cref="RoomOptions.CallTimeout"/>.
    /// </remarks>
    /// <param name="name">The timer's name.</param>
    /// <param name="cancel">Cancelled after <see cref="RoomOptions.CallTimeout"/>, or when the room's object is discarded.</param>
    protected virtual ValueTask OnTimerAsync(string name, CancellationToken cancel) =>
        throw new NotSupportedException($"{GetType().Name} has the timer \"{name}\" but does not override OnTimerAsync.");

    /// <summary>Called when a job is given up, or an operator has cancelled it. It is set aside, and stops being active in the same write.</summary>
    /// <remarks>If this method throws, it is called again after 1 s, then 2 s, and so on. The job does not run again.</remarks>
    /// <param name="name">The job's name.</param>
    /// <param name="error">The type and the message of the last exception, or another reason.</param>
    /// <param name="cancel">Cancelled after <see cref="RoomOptions.CallTimeout"/>, or when the room's object is discarded.</param>
    protected virtual ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel) => default;

    /// <summary>
    /// Called when a client subscribes. It receives what the room publishes from this method on, so pass it the state with
    /// <see cref="PublishTo"/>. If the method throws or refuses, the client is not subscribed.
    /// </summary>
    /// <remarks>
    /// A room that overrides this method or <see cref="OnUnsubscribedAsync"/> saves its <see cref="Subscribers"/>, at most 1,000.
    /// </remarks>
    /// <param name="subscriber">The client.</param>
    /// <param name="cancel">Cancelled after <see cref="RoomOptions.CallTimeout"/>, or when the room's object is discarded.</param>
    protected virtual ValueTask OnSubscribedAsync(Subscriber subscriber, CancellationToken cancel) => default;

    /// <summary>Called when a subscriber has unsubscribed or disconnected, or its worker has died. If it throws, it is called again within a minute.</summary>
    /// <remarks>
    /// It also runs after a deletion. Its one-way calls and messages then take effect, but it stores nothing, so each departure may see the initial state.
    /// </remarks>
    /// <inheritdoc cref="OnSubscribedAsync"/>
    protected virtual ValueTask OnUnsubscribedAsync(Subscriber subscriber, CancellationToken cancel) => default;

    /// <summary>Whether a room class overrides a method that is called for subscribers.</summary>
    internal static bool KnowsSubscribers(Type room) => Overrides(room, nameof(OnSubscribedAsync)) || Overrides(room, nameof(OnUnsubscribedAsync));

    /// <summary>Whether a room class can run timers.</summary>
    internal static bool HasTimers(Type room) => Overrides(room, nameof(OnTimerAsync));

    /// <summary>Sets the state; <see langword="null"/> stands for the initial state.</summary>
    internal virtual void Restore(object? state) => throw new NotSupportedException(NeedsState);

    internal ValueTask RunStartAsync(CancellationToken cancel) => OnStartAsync(cancel);

    internal ValueTask RunAlarmAsync(string name, CancellationToken cancel) => OnAlarmAsync(name, cancel);

    internal ValueTask RunTimerAsync(string name, CancellationToken cancel) => OnTimerAsync(name, cancel);

    internal ValueTask RunJobFailedAsync(string name, string error, CancellationToken cancel) => OnJobFailedAsync(name, error, cancel);

    internal ValueTask RunSubscriptionAsync(Subscriber subscriber, bool begins, CancellationToken cancel) =>
        begins ? OnSubscribedAsync(subscriber, cancel) : OnUnsubscribedAsync(subscriber, cancel);

    private static bool Overrides(Type room, string name) => room.GetMethods(BindingFlags.Instance | BindingFlags.NonPublic).Any(method =>
        method.Name == name && method.DeclaringType != typeof(Room) && method.GetBaseDefinition().DeclaringType == typeof(Room));

    private static byte[] Quote(string text) =>
        JsonText.ForApplication(JsonText.Compact(JsonSerializer.SerializeToUtf8Bytes(text ?? throw new ArgumentNullException(nameof(text)))), encoder: null);

    private bool IsSubscribed(Subscriber subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        return Subscribers.Any(each => each.ConnectionId == subscriber.ConnectionId);
    }
}

/// <summary>
/// One live object per id in the whole fleet, with durable state. Give your class a <see cref="RoomAttribute"/> and a public
/// method <c>Handle</c> or <c>HandleAsync</c> for each call, and register it with <c>services.AddRoom</c>. Its constructor can take
/// any service that is not scoped; get a scoped one from <see cref="Room.CallServices"/>. If it is disposable, it is disposed when the room stops.
/// </summary>
/// <typeparam name="TState">The saved state. It is stored as JSON. Prefer an immutable record.</typeparam>
public abstract class Room<TState> : Room
    where TState : notnull
{
    /// <summary>Creates the object. The state is not loaded yet; see <see cref="Room.OnStartAsync"/>.</summary>
    protected Room()
        : base(default)
    {
    }

    /// <summary>The last state that was passed to <see cref="Save"/>, or the result of <see cref="Initial"/>.</summary>
    protected TState State
    {
        get
        {
            Reads?.NoteState();
            return field;
        }

        private set;
    } = default!;

    internal sealed override object BoxedState => State;

    /// <summary>Returns the state of a room that has never saved, or was deleted.</summary>
    protected abstract TState Initial();

    /// <summary>
    /// Replaces <see cref="State"/>. It is written when the current call has completed, and is durable before the reply leaves.
    /// If the call throws, the room returns to the state that it had before.
    /// </summary>
    /// <remarks>
    /// A change in place is saved without it. To notice one, the room serializes a mutable state after each call, alarm and timer. Keep
    /// values that you do not want to save in fields of the room.
    /// </remarks>
    protected void Save(TState state)
    {
        if (state is null)
            throw new ArgumentNullException(nameof(state), "The state must not be null. Call Delete to remove it.");
        Turn.Save();
        State = state;
    }

    internal sealed override void Restore(object? state) => State = state is null ? Initial() : (TState)state;
}

/// <summary>
/// The named alarms of a room. They are saved in the same write as the state. An alarm fires at least once and never early,
/// also if the room has stopped or the fleet has restarted.
/// </summary>
[EditorBrowsable(Advanced)]
public interface IRoomAlarms
{
    /// <summary>Sets an alarm, or moves the one of that name.</summary>
    /// <param name="name">1 to 64 characters. A room can have 100 alarms.</param>
    /// <param name="delay">The time from now. If it is not positive, the alarm fires after the current call.</param>
    void Set(string name, TimeSpan delay);

    /// <summary>Sets an alarm, or moves the one of that name.</summary>
    /// <param name="name">1 to 64 characters. A room can have 100 alarms.</param>
    /// <param name="due">When to fire. If that has passed, the alarm fires after the current call.</param>
    void Set(string name, DateTimeOffset due);

    /// <summary>Removes an alarm.</summary>
    /// <returns>False if it was not set.</returns>
    bool Cancel(string name);

    /// <summary>Returns when an alarm is due, or <see langword="null"/> if it is not set.</summary>
    DateTimeOffset? Get(string name);
}

/// <summary>The named timers of a room. They cost no write, end with the object, and do not keep a room without subscribers in memory.</summary>
[EditorBrowsable(Advanced)]
public interface IRoomTimers
{
    /// <summary>Starts a timer, or restarts the one of that name.</summary>
    /// <param name="name">1 to 64 characters. A room can have 100 timers.</param>
    /// <param name="delay">The time until the first tick.</param>
    /// <param name="period">The time between ticks, at least 1 ms; <see langword="null"/> for one tick. Ticks over 100 ms late are skipped.</param>
    void Start(string name, TimeSpan delay, TimeSpan? period = null);

    /// <summary>Stops a timer. It does not tick again.</summary>
    /// <returns>False if it was not running.</returns>
    bool Stop(string name);
}
