using System.Text;
using Akka.Event;
using ClusterActors.Actors.Data;

namespace ClusterActors.Actors.Worker;

/// <summary>The services that a worker provides to its handler. All members are thread-safe.</summary>
public interface IBusinessHost
{
    /// <summary>Gets the node id of this worker.</summary>
    string Node { get; }

    /// <summary>Gets the number of clients connected to this worker.</summary>
    int ClientCount { get; }

    /// <summary>Gets a logger with the handler's name. Extension methods such as <c>Info</c> are in <c>Akka.Event</c>.</summary>
    ILoggingAdapter Log { get; }

    /// <summary>Gets a token that is cancelled when the node begins to shut down. Use it to stop long-running work.</summary>
    CancellationToken Stopping { get; }

    /// <summary>
    /// Gets a token that is cancelled when an operator drains this worker, or when it begins to shut down. Use it to ask your
    /// clients to reconnect. After <c>undrain</c>, the property returns a new token.
    /// </summary>
    CancellationToken Draining => Stopping;

    /// <summary>
    /// Gets this worker's local store, which other workers replicate. See <see cref="DataExtensions"/> for helpers.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="IBusinessHandler.UsesData"/> is false.</exception>
    IDataStore Data { get; }

    /// <summary>
    /// Sends a message to every client of this worker. Inside a handler call, reading from the calling client pauses until
    /// the message is queued for all clients. Outside a call, only a limited number of broadcasts can be in flight.
    /// </summary>
    /// <returns>False if too many broadcasts are in flight. Try again later.</returns>
    bool SendToAll(MessageKind kind, ReadOnlySpan<byte> payload);

    /// <summary>Sends a text to every client connected to this worker.</summary>
    /// <returns>False if too many broadcasts are in flight. Try again later.</returns>
    bool SendToAll(string text) => SendToAll(MessageKind.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// Sends a message to every client of every worker. Each worker gets the messages of this one once and in order, or it
    /// closes the clients that have missed one and calls <see cref="IBusinessHandler.OnMessageGap"/>. While other workers lag, reading from
    /// the calling client pauses.
    /// </summary>
    /// <returns>False if too much is in flight. No client gets the message then; see <see cref="SendToFleetAsync"/>.</returns>
    bool SendToFleet(ExchangeMessage message);

    /// <summary>Like <see cref="SendToFleet"/>, but waits while other workers lag.</summary>
    /// <param name="message">The message.</param>
    /// <param name="cancellation">Ends the wait with an <see cref="OperationCanceledException"/>. The message is then not sent.</param>
    /// <returns>True when the message is accepted; false if the node has stopped. Await it before the next send to keep the order.</returns>
    ValueTask<bool> SendToFleetAsync(ExchangeMessage message, CancellationToken cancellation = default);

    /// <summary>Gets the group memberships.</summary>
    IGroups Groups { get; }

    /// <summary>
    /// Sends a message to every member of a group, on any worker. A connected member gets each accepted message once and
    /// in the sender's order, or a gap is reported (<see cref="IBusinessHandler.OnMessageGap"/>). Reading from the calling
    /// client pauses until the local members have the message, and while other workers lag.
    /// </summary>
    /// <param name="group">The group name. Sending to an empty group is not an error.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message; up to <c>connection.maxMessageBytes</c> less 4 KiB.</param>
    /// <param name="keepAs">
    /// The id under which to store the message in the group's history (<see cref="IGroups.AddAsync(IClient, string, string, int)"/>), or null
    /// not to store it. An id has 1 to 128 bytes of UTF-8 without control characters. Include it in the payload too.
    /// </param>
    /// <returns>
    /// False if too much is in flight. No member gets the message then; see
    /// <see cref="SendToGroupAsync(string, MessageKind, ReadOnlyMemory{byte}, string, CancellationToken)"/>.
    /// </returns>
    /// <exception cref="ArgumentException">The name or id is invalid (see <see cref="IGroups"/>), or the message is too
    /// long.</exception>
    bool SendToGroup(string group, MessageKind kind, ReadOnlySpan<byte> payload, string? keepAs = null);

    /// <summary>Sends a text to every member of a group.</summary>
    /// <returns>False if too much is in flight. No member gets the message then.</returns>
    bool SendToGroup(string group, string text, string? keepAs = null) => SendToGroup(group, MessageKind.Text, Encoding.UTF8.GetBytes(text), keepAs);

    /// <summary>
    /// Like <see cref="SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>, but waits while other workers lag.
    /// </summary>
    /// <param name="group">The name of the group.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message. Do not change it until the task has completed.</param>
    /// <param name="keepAs">The id for the group's history, or <see langword="null"/> not to store the message.</param>
    /// <param name="cancellation">Ends the wait with an <see cref="OperationCanceledException"/>. The message is then not sent.</param>
    /// <returns>True when the message is accepted; false if the node has stopped. Await it before the next send to keep the order.</returns>
    /// <exception cref="ArgumentException">The name or id is invalid, or the message is too long.</exception>
    ValueTask<bool> SendToGroupAsync(
        string group, MessageKind kind, ReadOnlyMemory<byte> payload, string? keepAs = null, CancellationToken cancellation = default);

    /// <summary>Sends a text to every member of a group, and waits while other workers lag.</summary>
    /// <returns>True when the message is accepted; false if the node has stopped.</returns>
    ValueTask<bool> SendToGroupAsync(string group, string text, string? keepAs = null, CancellationToken cancellation = default) =>
        SendToGroupAsync(group, MessageKind.Text, Encoding.UTF8.GetBytes(text), keepAs, cancellation);

    /// <summary>
    /// Like <see cref="SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>, but leaves out some members, such as
    /// the sender. The message is not stored in the history.
    /// </summary>
    /// <param name="group">The name of the group.</param>
    /// <param name="except">The <see cref="IClient.ConnectionId"/> of each member to leave out. Unknown ids are ignored.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message.</param>
    /// <returns>False if too much is in flight. No member gets the message then.</returns>
    /// <exception cref="ArgumentException">The name is invalid, or the message and the ids together are too long.</exception>
    bool SendToGroupExcept(string group, IReadOnlyCollection<string> except, MessageKind kind, ReadOnlySpan<byte> payload);

    /// <summary>Sends a text to the members of a group, except for some connections.</summary>
    /// <returns>False if too much is in flight. No member gets the message then.</returns>
    bool SendToGroupExcept(string group, IReadOnlyCollection<string> except, string text) =>
        SendToGroupExcept(group, except, MessageKind.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>Sends a message to the members of a group, except for some connections, and waits while other workers lag.</summary>
    /// <returns>True when the message is accepted; false if the node has stopped. Await it before the next send to keep the order.</returns>
    ValueTask<bool> SendToGroupExceptAsync(
        string group, IReadOnlyCollection<string> except, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default);

    /// <summary>Sends a text to the members of a group, except for some connections, and waits while other workers lag.</summary>
    /// <returns>True when the message is accepted; false if the node has stopped.</returns>
    ValueTask<bool> SendToGroupExceptAsync(string group, IReadOnlyCollection<string> except, string text, CancellationToken cancellation = default) =>
        SendToGroupExceptAsync(group, except, MessageKind.Text, Encoding.UTF8.GetBytes(text), cancellation);

    /// <summary>
    /// Sends a message to one connection, on any worker, in order with your messages to groups and with the same guarantees.
    /// </summary>
    /// <param name="connectionId">The <see cref="IClient.ConnectionId"/>. Sending to a closed connection is not an error.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message; up to <c>connection.maxMessageBytes</c> less 4 KiB.</param>
    /// <returns>False if too much is in flight. The client does not get the message then.</returns>
    /// <exception cref="ArgumentException">The id is malformed, or the message is too long.</exception>
    bool SendToConnection(string connectionId, MessageKind kind, ReadOnlySpan<byte> payload);

    /// <summary>Sends a text to one connection, on any worker.</summary>
    /// <returns>False if too much is in flight. The client does not get the message then.</returns>
    bool SendToConnection(string connectionId, string text) => SendToConnection(connectionId, MessageKind.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>Sends a message to one connection, on any worker, and waits while other workers lag.</summary>
    /// <returns>True when the message is accepted; false if the node has stopped. Await it before the next send to keep the order.</returns>
    ValueTask<bool> SendToConnectionAsync(string connectionId, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default);

    /// <summary>Sends a text to one connection, on any worker, and waits while other workers lag.</summary>
    /// <returns>True when the message is accepted; false if the node has stopped.</returns>
    ValueTask<bool> SendToConnectionAsync(string connectionId, string text, CancellationToken cancellation = default) =>
        SendToConnectionAsync(connectionId, MessageKind.Text, Encoding.UTF8.GetBytes(text), cancellation);

    /// <summary>Sends a message to every connection of a user, on any worker, with the same guarantees as for a group.</summary>
    /// <param name="user">The <see cref="ClientAdmission.User"/>, up to 1,024 bytes of UTF-8. An offline user gets
    /// nothing.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message.</param>
    /// <returns>False if too much is in flight. No client gets the message then. Try again later.</returns>
    /// <exception cref="ArgumentException">The name is empty or too long.</exception>
    bool SendToUser(string user, MessageKind kind, ReadOnlySpan<byte> payload);

    /// <summary>Sends a text to every connection of a user.</summary>
    /// <returns>False if too much is in flight. No client gets the message then.</returns>
    bool SendToUser(string user, string text) => SendToUser(user, MessageKind.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>Like <see cref="SendToUser(string, MessageKind, ReadOnlySpan{byte})"/>, but waits while other workers lag.</summary>
    /// <param name="user">The user: <see cref="ClientAdmission.User"/>.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message. Do not change it until the task has completed.</param>
    /// <param name="cancellation">Ends the wait with an <see cref="OperationCanceledException"/>. The message is then not sent.</param>
    /// <returns>True when the message is accepted; false if the node has stopped. Await it before the next send to keep the order.</returns>
    /// <exception cref="ArgumentException">The name is invalid, or the message is too long.</exception>
    ValueTask<bool> SendToUserAsync(string user, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default);

    /// <summary>Sends a text to a user, and waits while other workers lag.</summary>
    /// <returns>True when the message is accepted; false if the node has stopped.</returns>
    ValueTask<bool> SendToUserAsync(string user, string text, CancellationToken cancellation = default) =>
        SendToUserAsync(user, MessageKind.Text, Encoding.UTF8.GetBytes(text), cancellation);

    /// <summary>
    /// Sends a message to <see cref="IBusinessHandler.OnExchange"/> on every other worker, without waiting for replies.
    /// Order, gaps and backpressure are the same as for <see cref="SendToFleet"/>.
    /// </summary>
    /// <returns>False if too much is in flight. No worker gets the message then.</returns>
    bool TellWorkers(ExchangeMessage message);

    /// <summary>Like <see cref="TellWorkers"/>, but waits while other workers lag.</summary>
    /// <param name="message">The message.</param>
    /// <param name="cancellation">Ends the wait with an <see cref="OperationCanceledException"/>. The message is then not
    /// sent.</param>
    /// <returns>True when the message is accepted; false if the node has stopped. Await it before the next send to keep the
    /// order.</returns>
    ValueTask<bool> TellWorkersAsync(ExchangeMessage message, CancellationToken cancellation = default);

    /// <summary>
    /// Sends a request to another worker's handler and returns its reply (PROTOCOL.md section 4.11). The request is delivered
    /// at most once. Requests from one thread to one worker arrive in order.
    /// </summary>
    /// <param name="to">Node id of the worker, or the address of its cluster port, <c>host:port</c>.</param>
    /// <param name="message">The request.</param>
    /// <param name="timeout">How long to wait for the reply. The default is 10 seconds.</param>
    /// <returns>
    /// The reply or an error. The task never faults. You may block on it on a worker thread, because replies arrive on other
    /// threads. Do not block if <see cref="IBusinessHandler.NeverBlocks"/> is true.
    /// </returns>
    Task<ExchangeReply> ExchangeAsync(string to, ExchangeMessage message, TimeSpan? timeout = null);
}

/// <summary>Lets the built-in chat deliver what the command <c>exchange</c> sends to this worker.</summary>
internal interface ILocalGroups
{
    /// <summary>Sends another server's text to a group's local members. An empty id keeps it out of the history.</summary>
    void SendToGroupHere(string group, string text, string id, string from);
}

/// <summary>Receives the result of an exchange.</summary>
internal interface IExchangeWaiter
{
    /// <summary>Called exactly once, on any thread. Must not block or throw.</summary>
    void OnReply(ExchangeReply reply);
}
