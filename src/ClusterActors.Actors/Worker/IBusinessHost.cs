using System.Text;
using Akka.Event;
using ClusterActors.Actors.Data;

namespace ClusterActors.Actors.Worker;

/// <summary>What a worker offers its business code. Every member may be used on any thread.</summary>
public interface IBusinessHost
{
    /// <summary>Node id of this worker.</summary>
    string Node { get; }

    /// <summary>Clients connected now.</summary>
    int ClientCount { get; }

    /// <summary>Where business code logs; its lines carry the handler's name. Extensions such as <c>Info</c> are in <c>Akka.Event</c>.</summary>
    ILoggingAdapter Log { get; }

    /// <summary>Cancelled when this server begins to leave: whatever takes long should end then.</summary>
    CancellationToken Stopping { get; }

    /// <summary>
    /// The entries that this worker keeps, on its disk and on other workers'. <see cref="DataExtensions"/> makes them easy to use.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="IBusinessHandler.UsesData"/> is false: nothing is kept.</exception>
    IDataStore Data { get; }

    /// <summary>
    /// Sends a message to every client connected to this worker. From within a handler's call the client whose message is being
    /// handled is not read again until the message is on its way to all; elsewhere only few such messages may be under way.
    /// </summary>
    /// <returns>False when too many are under way: try again later.</returns>
    bool SendToAll(MessageKind kind, ReadOnlySpan<byte> payload);

    /// <summary>Sends a text to every client connected to this worker.</summary>
    /// <returns>As above.</returns>
    bool SendToAll(string text) => SendToAll(MessageKind.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// Sends a message to every client of every worker. Each worker gets the messages of this one once and in order, or its
    /// handler gets <see cref="IBusinessHandler.OnMessageGap"/>. While other workers are behind, the client whose message
    /// is being handled is not read.
    /// </summary>
    /// <returns>False if too much is in flight. No client gets the message then; see <see cref="SendToFleetAsync"/>.</returns>
    bool SendToFleet(ExchangeMessage message);

    /// <summary>Like <see cref="SendToFleet"/>, but waits while other workers are behind.</summary>
    /// <param name="message">The message.</param>
    /// <param name="cancellation">Ends the wait with an <see cref="OperationCanceledException"/>. The message is then not sent.</param>
    /// <returns>True when the message is accepted; false if the node has stopped. Await it before the next send to keep the order.</returns>
    ValueTask<bool> SendToFleetAsync(ExchangeMessage message, CancellationToken cancellation = default) => new(SendToFleet(message));

    /// <summary>Who is in which group.</summary>
    /// <exception cref="NotSupportedException">This host is not one of a worker, and has none.</exception>
    IGroups Groups => throw new NotSupportedException("This host has no groups: it is not one of a worker. A test's own host implements Groups.");

    /// <summary>
    /// Sends a message to every member of a group, at any worker. A connected member gets each accepted message once and
    /// in the sender's order, or learns of a gap (<see cref="IBusinessHandler.OnMessageGap"/>). The client whose message is
    /// being handled is not read again until the local members have the message, nor while other workers are behind.
    /// </summary>
    /// <param name="group">Name of the group. One without members is nobody, and no mistake.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message; up to <c>connection.maxMessageBytes</c> less 4 KiB.</param>
    /// <param name="keepAs">
    /// Keeps it for those who come later or come back (<see cref="IGroups.AddAsync"/>), by this id, which belongs into the message as well: 1 to 128 bytes of UTF-8 without
    /// control characters. <see langword="null"/>: it is not kept.
    /// </param>
    /// <returns>
    /// False if too much is in flight. No member gets the message then; see
    /// <see cref="SendToGroupAsync(string, MessageKind, ReadOnlyMemory{byte}, string, CancellationToken)"/>.
    /// </returns>
    /// <exception cref="ArgumentException">The name or id is none (<see cref="IGroups"/>), or the message is too long.</exception>
    bool SendToGroup(string group, MessageKind kind, ReadOnlySpan<byte> payload, string? keepAs = null) =>
        throw new NotSupportedException("This host has no groups: it is not one of a worker. A test's own host implements SendToGroup.");

    /// <summary>Sends a text to every member of a group.</summary>
    /// <returns>As above.</returns>
    bool SendToGroup(string group, string text, string? keepAs = null) => SendToGroup(group, MessageKind.Text, Encoding.UTF8.GetBytes(text), keepAs);

    /// <summary>
    /// Like <see cref="SendToGroup(string, MessageKind, ReadOnlySpan{byte}, string)"/>, but waits while other workers are behind.
    /// </summary>
    /// <param name="group">The name of the group.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message. Do not change it until the task has completed.</param>
    /// <param name="keepAs">The id under which the message is kept; <see langword="null"/> if it is not.</param>
    /// <param name="cancellation">Ends the wait with an <see cref="OperationCanceledException"/>. The message is then not sent.</param>
    /// <returns>True when the message is accepted; false if the node has stopped. Await it before the next send to keep the order.</returns>
    /// <exception cref="ArgumentException">The name or id is invalid, or the message is too long.</exception>
    ValueTask<bool> SendToGroupAsync(
        string group, MessageKind kind, ReadOnlyMemory<byte> payload, string? keepAs = null, CancellationToken cancellation = default) =>
        new(SendToGroup(group, kind, payload.Span, keepAs));

    /// <summary>Sends a text to every member of a group, and waits while other workers are behind.</summary>
    /// <returns>True when the message is accepted; false if the node has stopped.</returns>
    ValueTask<bool> SendToGroupAsync(string group, string text, string? keepAs = null, CancellationToken cancellation = default) =>
        SendToGroupAsync(group, MessageKind.Text, Encoding.UTF8.GetBytes(text), keepAs, cancellation);

    /// <summary>Sends a message to a person: to every client that is proven to be theirs, at whatever worker. Otherwise as for a group.</summary>
    /// <param name="user">Who: <see cref="ClientAdmission.User"/>, up to 1,024 bytes of UTF-8. Who is not connected gets nothing.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message.</param>
    /// <returns>False when too much is under way, and nobody gets it: try again later.</returns>
    /// <exception cref="ArgumentException">The name is empty or longer.</exception>
    bool SendToUser(string user, MessageKind kind, ReadOnlySpan<byte> payload) =>
        throw new NotSupportedException("This host has no groups: it is not one of a worker. A test's own host implements SendToUser.");

    /// <summary>Sends a text to a person.</summary>
    /// <returns>As above.</returns>
    bool SendToUser(string user, string text) => SendToUser(user, MessageKind.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>Like <see cref="SendToUser(string, MessageKind, ReadOnlySpan{byte})"/>, but waits while other workers are behind.</summary>
    /// <param name="user">The user: <see cref="ClientAdmission.User"/>.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message. Do not change it until the task has completed.</param>
    /// <param name="cancellation">Ends the wait with an <see cref="OperationCanceledException"/>. The message is then not sent.</param>
    /// <returns>True when the message is accepted; false if the node has stopped. Await it before the next send to keep the order.</returns>
    /// <exception cref="ArgumentException">The name is invalid, or the message is too long.</exception>
    ValueTask<bool> SendToUserAsync(string user, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        new(SendToUser(user, kind, payload.Span));

    /// <summary>Sends a text to a user, and waits while other workers are behind.</summary>
    /// <returns>True when the message is accepted; false if the node has stopped.</returns>
    ValueTask<bool> SendToUserAsync(string user, string text, CancellationToken cancellation = default) =>
        SendToUserAsync(user, MessageKind.Text, Encoding.UTF8.GetBytes(text), cancellation);

    /// <summary>
    /// Hands content to the business code of every other worker of the fleet: <see cref="IBusinessHandler.OnExchange"/>. Answers are not waited for. Order, gaps and
    /// backpressure are those of <see cref="SendToFleet"/>.
    /// </summary>
    /// <returns>As for <see cref="SendToFleet"/>.</returns>
    bool TellWorkers(ExchangeMessage message);

    /// <summary>Like <see cref="TellWorkers"/>, but waits while other workers are behind.</summary>
    /// <param name="message">The content.</param>
    /// <param name="cancellation">Ends the wait with an <see cref="OperationCanceledException"/>. The content is then not sent.</param>
    /// <returns>True when the content is accepted; false if the node has stopped. Await it before the next send to keep the order.</returns>
    ValueTask<bool> TellWorkersAsync(ExchangeMessage message, CancellationToken cancellation = default) => new(TellWorkers(message));

    /// <summary>
    /// Hands content to the business code of another worker and brings back its answer (PROTOCOL.md section 4.11). It is handed over at most once, and
    /// contents for one worker arrive in the order in which one thread sent them.
    /// </summary>
    /// <param name="to">Node id of the worker, or the address of its cluster port, <c>host:port</c>.</param>
    /// <param name="message">The content.</param>
    /// <param name="timeout">How long to wait for the answer at most; 10 s by default.</param>
    /// <returns>
    /// The answer, or why there is none; the task never fails. A worker thread may wait for it (<c>.Result</c>), since answers come in on other threads; a
    /// handler with <see cref="IBusinessHandler.NeverBlocks"/> must not.
    /// </returns>
    Task<ExchangeReply> ExchangeAsync(string to, ExchangeMessage message, TimeSpan? timeout = null);
}

/// <summary>What the built-in chat needs beside that, because workers of version 0.5 take part in it.</summary>
internal interface ILocalGroups
{
    /// <summary>Sends a text that came from elsewhere to the members of a group that are at this worker.</summary>
    /// <param name="group">Name of the group.</param>
    /// <param name="text">The text.</param>
    /// <param name="id">By what it is kept; empty: it is not.</param>
    /// <param name="from">Where it came from.</param>
    void SendToGroupHere(string group, string text, string id, string from);
}

/// <summary>Whoever waits for the answer to an exchange.</summary>
internal interface IExchangeWaiter
{
    /// <summary>It is answered, or will not be. Called exactly once, on any thread, which it must not hold up; it does not throw.</summary>
    void Told(ExchangeReply reply);
}
