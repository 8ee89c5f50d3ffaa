using System.Runtime.CompilerServices;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Rooms;

/// <summary>A reference to a room. It stays valid when the room stops or moves to another worker. Thread-safe.</summary>
/// <remarks>When a room calls another room, that call waits for the calling room's earlier writes.</remarks>
public interface IRoomRef
{
    /// <summary>The room's id.</summary>
    string Id { get; }

    /// <summary>The group that receives what the room publishes, for example for <see cref="IGroups.WhoIsInAsync"/>.</summary>
    /// <remarks>In a hub, <c>Groups.RemoveFromGroupAsync</c> with this name ends a subscription on any instance.</remarks>
    string Group { get; }

    /// <summary>Returns a reference to the same room that acts for a user. The room reads the name as <c>Caller</c>.</summary>
    /// <remarks>
    /// The user is also the viewer of its watches, and the user of its subscriptions. A room with <see cref="IRoomAccess"/> decides what the user may do.
    /// In a room, prefer <see cref="AsCaller"/> to <c>As(Caller)</c>, which turns the server into an anonymous user.
    /// </remarks>
    /// <param name="user">
    /// At most 256 bytes of UTF-8 without control characters; <see langword="null"/> for an anonymous user. Take it from the server's knowledge of the user.
    /// </param>
    /// <exception cref="ArgumentException">The name is empty, too long or has a control character.</exception>
    /// <exception cref="RoomException">The name is <see langword="null"/> in a hub whose user is signed in but has no identifier.</exception>
    IRoomRef As(string? user);

    /// <summary>Returns a reference to the same room that acts for the application itself. <see cref="IRoomAccess"/> is not asked.</summary>
    IRoomRef AsServer();

    /// <summary>Returns a reference to the same room that acts for the caller of the running room: a user, an anonymous user or the server.</summary>
    /// <remarks>
    /// Alarms, timers and one-way calls act for the server. A call from outside a room that names no caller counts as an anonymous user's.
    /// During a user's call, a reference to a room with <see cref="IRoomAccess"/> must name its caller, with this or with <see cref="AsServer"/>.
    /// That includes the rooms that the user's call reaches through others. If one of those has named no caller, this names none either.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The calling code does not run in a room.</exception>
    IRoomRef AsCaller();

    /// <summary>Calls the room and returns its reply, once everything that the call saved is durable.</summary>
    /// <remarks>
    /// While the room is moving or its worker has failed, the call waits, for at most <see cref="RoomOptions.CallTimeout"/>.
    /// <para>
    /// When a room makes this call, it first stores it for a retry of the outer call, unless it is a query. That retry gets the same reply. If it
    /// does not repeat the call with the same target and arguments, it fails with <see cref="RoomException.MayHaveHappened"/>. Avoid arguments
    /// whose order varies, such as a <c>HashSet</c>. Two equal calls in one run are separate calls, unless the first has failed.
    /// </para>
    /// <para>
    /// A new call of a retry waits at least five seconds for parallel code to repeat the stored ones. If a failed run has changed no room, its
    /// retry begins afresh. A retry always reads the history anew.
    /// </para>
    /// </remarks>
    /// <param name="call">The call. It is serialized before this method returns.</param>
    /// <param name="cancellation">Stops waiting. The call may still take effect.</param>
    /// <exception cref="RoomException">The call failed. See <see cref="RoomException.MayHaveHappened"/>.</exception>
    Task<TReply> CallAsync<TReply>(IRoomCall<TReply> call, CancellationToken cancellation = default);

    /// <summary>Calls the room and waits until everything that the call saved is durable.</summary>
    /// <inheritdoc cref="CallAsync{TReply}"/>
    Task CallAsync(IRoomCall call, CancellationToken cancellation = default);

    /// <summary>Calls the room once for a key. A repeat gets the first reply, also while the first call still runs, and after a crash.</summary>
    /// <remarks>
    /// A key belongs to one room and one caller, and lasts for <see cref="RoomOptions.KeyLifetime"/>. A call that is refused or fails does not use it.
    /// <para>
    /// The key is saved even if the call only reads. Arguments are compared as JSON, so <c>10</c> and <c>10.0</c> differ. After a refusal or
    /// failure, the key can be used with other arguments.
    /// </para>
    /// </remarks>
    /// <param name="call">The call. It is serialized before this method returns.</param>
    /// <param name="key">Names the operation: 1 to 256 bytes of UTF-8 without control characters.</param>
    /// <param name="cancellation">Stops waiting. The call may still take effect.</param>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    /// <exception cref="RoomException">
    /// The call failed. Repeat it with the same key. As a refusal, the code <c>key-reused</c> means that another call has used the key, and
    /// <c>too-many-keys</c> that the room has reached its limit.
    /// </exception>
    Task<TReply> CallOnceAsync<TReply>(IRoomCall<TReply> call, string key, CancellationToken cancellation = default);

    /// <summary>Calls the room once for a key. A repeat completes without running, also while the first call still runs, and after a crash.</summary>
    /// <inheritdoc cref="CallOnceAsync{TReply}"/>
    Task CallOnceAsync(IRoomCall call, string key, CancellationToken cancellation = default);

    /// <summary>Deletes the room's state, history, jobs and alarms, even if they cannot be read. A later call finds the initial state.</summary>
    /// <param name="cancellation">Stops waiting. The room may still be deleted.</param>
    /// <exception cref="RoomException">The deletion failed. See <see cref="RoomException.MayHaveHappened"/>.</exception>
    Task DeleteAsync(CancellationToken cancellation = default);

    /// <summary>Returns whether the room has a saved state, a history, an alarm or a job. It reads the store, and does not start the room.</summary>
    /// <remarks><see cref="IRoomAccess"/> is not asked.</remarks>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="RoomException">The store cannot be read within <see cref="RoomOptions.CallTimeout"/>.</exception>
    Task<bool> ExistsAsync(CancellationToken cancellation = default);

    /// <summary>Sends a client everything that the room publishes from now on, until it unsubscribes or disconnects.</summary>
    /// <remarks>If a message may have been lost, the client and the handler learn of a gap, as for any group. Subscribing again has no effect.</remarks>
    /// <param name="client">A client of this worker.</param>
    /// <exception cref="InvalidOperationException">A limit on group memberships is reached. See <see cref="IGroups.Add"/>.</exception>
    /// <exception cref="RoomException">The room knows its subscribers, and has refused this one or could not be told.</exception>
    Task SubscribeAsync(IClient client);

    /// <summary>Ends a client's subscription. Has no effect if it has none.</summary>
    /// <param name="client">A client of this worker.</param>
    void Unsubscribe(IClient client);

    /// <summary>Gives the room's current view, and then each one that differs. A slow reader skips to the newest.</summary>
    /// <remarks>
    /// It pauses while the room moves or its worker has failed, and then continues. It costs no write, and keeps the room running.
    /// It ends with a <see cref="RoomException"/> if the view throws, refuses or is too large, if the user may not read, or if the room cannot start.
    /// Before its first item, it can also end with <see cref="RoomError.Overloaded"/> if this instance is short of memory. Watch again after a pause.
    /// In an HTTP response, it also ends when the application stops. See also <see cref="RoomAttribute.WatchOnlyIfExists"/>.
    /// <para>
    /// One second after that stop, a response that has not begun gets status 503. After two, a client that does not read is disconnected. A stop
    /// or a refusal aborts any begun body other than server-sent events. Once a response has begun, <c>UseExceptionHandler</c> logs the
    /// exception.
    /// </para>
    /// </remarks>
    /// <typeparam name="TView">The type in the room's <see cref="IRoomView{TView}"/>, or <see cref="System.Text.Json.JsonElement"/>.</typeparam>
    /// <param name="viewer">
    /// Passed to <see cref="IRoomView{TView}.View"/>; at most 256 bytes. The default is the user of <see cref="As"/>. Never take it from a client.
    /// </param>
    /// <param name="cancellation">Ends the watch.</param>
    /// <exception cref="InvalidOperationException">The room has no view of that type.</exception>
    IAsyncEnumerable<TView> WatchAsync<TView>(string? viewer = null, CancellationToken cancellation = default);

    /// <summary>Like <see cref="WatchAsync{TView}(string, CancellationToken)"/>, as a snapshot and then patches. Return it from a hub method.</summary>
    /// <inheritdoc cref="WatchAsync{TView}(string, CancellationToken)"/>
    IAsyncEnumerable<RoomChange> WatchChangesAsync(string? viewer = null, CancellationToken cancellation = default);

    /// <summary>Gives the result of a query, and then each one that differs. The room runs the query again after a change that can affect it.</summary>
    /// <remarks>
    /// It pauses and ends like the watch of a view. Access rules must allow both <see cref="RoomAccess.Read"/> and <see cref="RoomAccess.Call"/>.
    /// The result is serialized as a view is. The watch also ends with <see cref="RoomError.Overloaded"/> if the room's watched queries read
    /// or return too much together, and with <see cref="RoomError.Unknown"/> if the room runs on a release that lacks the query.
    /// </remarks>
    /// <param name="query">The query, with at most 4 KiB of JSON. Its handler must not return a task.</param>
    /// <param name="cancellation">Ends the watch.</param>
    /// <exception cref="InvalidOperationException">The handler is asynchronous.</exception>
    /// <exception cref="RoomException">The room does not handle the query, or the query is too large.</exception>
    [OverloadResolutionPriority(-1)]
    IAsyncEnumerable<TReply> WatchAsync<TReply>(IRoomQuery<TReply> query, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot watch a query. Implement IRoomRef.WatchAsync(query) in it.");

    /// <summary>Watches a query, as a snapshot and then patches. Return it from a hub method.</summary>
    /// <inheritdoc cref="WatchAsync{TReply}(IRoomQuery{TReply}, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    IAsyncEnumerable<RoomChange> WatchChangesAsync<TReply>(IRoomQuery<TReply> query, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot watch a query. Implement IRoomRef.WatchChangesAsync(query) in it.");

    /// <summary>Reads a page of the room's history, newest first, without starting the room. It leaves out erased entries and other classes.</summary>
    /// <remarks>
    /// A room with <see cref="IRoomAccess"/> starts, to decide about a user.
    /// <para>To read one entry, pass <c>before: number + 1, limit: 1</c> and compare its number. If it is erased, you get an earlier one.</para>
    /// </remarks>
    /// <param name="before">Reads only entries with a lower number; <see langword="null"/> to begin with the newest.</param>
    /// <param name="limit">The maximum number of entries, 1 to 1,000.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="RoomException">
    /// The store is unavailable, or this instance has no memory for the entries. Or, as a refusal with the code <c>trimmed</c>, all of them were trimmed.
    /// </exception>
    Task<IReadOnlyList<HistoryEntry<T>>> ReadHistoryAsync<T>(long? before = null, int limit = 50, CancellationToken cancellation = default);

    /// <summary>Gives each entry after a number once and in order, and then the new ones, also through a move or a crash of the room.</summary>
    /// <remarks>
    /// It leaves out erased entries, those of another class, and those that cannot be read, which it logs. It ends with a
    /// <see cref="RoomException"/> of the code <c>trimmed</c> if the entry after the reader's last one was trimmed, or the room was deleted.
    /// Before its first item, it can also end with <see cref="RoomError.Overloaded"/> if this instance is short of memory.
    /// <para>
    /// A watch that has no entry yet is never refused for trimming. Right after an append, a watch of the newest entries can begin a few entries
    /// early.
    /// </para>
    /// </remarks>
    /// <param name="after">
    /// The number of the last entry that the reader has. 0 begins with the oldest entry that is left. A negative number, down to -1,000,
    /// begins with that many of the newest entries.
    /// </param>
    /// <param name="cancellation">Ends the watch.</param>
    IAsyncEnumerable<HistoryEntry<T>> WatchHistoryAsync<T>(long after = 0, CancellationToken cancellation = default);

    /// <summary>Like <see cref="WatchHistoryAsync"/>, and also tells of each earlier entry that is replaced or erased.</summary>
    /// <remarks>
    /// It begins with the edits that were made since the entry <paramref name="after"/> was appended, so it can repeat some.
    /// <para>It may skip to an entry's newest value. A replacement that cannot be read is reported as an erasure.</para>
    /// </remarks>
    /// <inheritdoc cref="WatchHistoryAsync"/>
    IAsyncEnumerable<HistoryChange<T>> WatchHistoryChangesAsync<T>(long after = 0, CancellationToken cancellation = default);
}
