using System.Text;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// Handles the clients of a worker on worker threads, which it may block. To use <c>await</c>, implement
/// <see cref="IAsyncBusinessHandler"/>. One object serves all clients. Calls for one client run one at a time, in
/// message order. Calls for different clients run concurrently.
/// </summary>
/// <remarks>
/// You only need to implement <see cref="OnMessage"/>:
/// <code>
/// public sealed class Greeter : IBusinessHandler
/// {
///     public void OnMessage(IClient client, in ClientMessage message) => client.Send($"Hello {message.Text}");
/// }
/// </code>
/// Pass it to <c>AddClusterActors</c>, or put its assembly beside the program and set <c>worker.handler = "Greeter, Shop"</c>.
/// </remarks>
public interface IBusinessHandler
{
    /// <summary>
    /// Gets whether all calls return quickly and never block. If true, the handler runs on the event loops, which saves a
    /// thread switch. A call that blocks there delays every client of that loop.
    /// </summary>
    bool NeverBlocks => false;

    /// <summary>
    /// Gets whether the handler uses <see cref="IBusinessHost.Data"/>. If true, the worker opens a replicated store.
    /// </summary>
    bool UsesData => false;

    /// <summary>Called once when the worker starts, before any client connects.</summary>
    void Start(IBusinessHost host)
    {
    }

    /// <summary>Called when a client has connected.</summary>
    void OnConnected(IClient client)
    {
    }

    /// <summary>
    /// Called for each message from a client. An exception is logged and closes the client with code 1011 (RFC 6455 section
    /// 7.4.1).
    /// </summary>
    /// <remarks>
    /// After a client's close frame, the worker waits for its earlier messages to be handled. After a connection reset, it skips them.
    /// </remarks>
    void OnMessage(IClient client, in ClientMessage message);

    /// <summary>Called when a client has disconnected. This is the last call for that client.</summary>
    void OnDisconnected(IClient client)
    {
    }

    /// <summary>
    /// Handles a message from <see cref="IBusinessHost.ExchangeAsync"/> or <see cref="IBusinessHost.TellWorkers"/> on another
    /// worker, or from an operator. Runs on an exchange thread, which it may block even if <see cref="NeverBlocks"/> is true.
    /// Calls for one sender run one at a time, in send order.
    /// </summary>
    /// <param name="from">The node id that the sender states, or its address if it states none.</param>
    /// <param name="message">The message.</param>
    /// <returns>The reply, or <see cref="ExchangeReply.Refuse"/>. An exception is logged, and the sender gets
    /// <c>internal</c>.</returns>
    ExchangeReply OnExchange(string from, ExchangeMessage message) => ExchangeReply.Refuse("this worker's handler does not accept messages from other servers");

    /// <summary>
    /// Called when messages from another worker may have been lost, for example after a long network partition. Unless
    /// <c>worker.groups.closeOnGap</c> is off, the affected members are being disconnected. Runs like <see cref="OnExchange"/>.
    /// </summary>
    /// <param name="gap">The sender, and the affected groups and users.</param>
    void OnMessageGap(MessageGap gap)
    {
    }
}

/// <summary>A message from a client. It is valid only during the handler call.</summary>
/// <param name="kind">Text or binary.</param>
/// <param name="payload">The content. Text is valid UTF-8.</param>
public readonly ref struct ClientMessage(MessageKind kind, ReadOnlySpan<byte> payload)
{
    /// <summary>Text or binary.</summary>
    public MessageKind Kind { get; } = kind;

    /// <summary>The content. Text is valid UTF-8.</summary>
    public ReadOnlySpan<byte> Payload { get; } = payload;

    /// <summary>The content as text.</summary>
    public string Text => Encoding.UTF8.GetString(Payload);
}

/// <summary>The type of a message (PROTOCOL.md section 2).</summary>
public enum MessageKind
{
    /// <summary>UTF-8 text.</summary>
    Text,

    /// <summary>Binary data.</summary>
    Binary,
}

/// <summary>A message from one worker's handler to another's. A string converts to it implicitly.</summary>
/// <param name="Kind">Text or binary.</param>
/// <param name="Payload">Up to <c>connection.maxMessageBytes</c> less 4 KiB. Text is UTF-8. Do not modify it afterwards.</param>
public sealed record ExchangeMessage(MessageKind Kind, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The content as text.</summary>
    public string Text => Encoding.UTF8.GetString(Payload.Span);

    /// <summary>Creates a text message.</summary>
    public static implicit operator ExchangeMessage(string text) => FromString(text);

    /// <summary>Creates a text message.</summary>
    public static ExchangeMessage FromString(string text) => new(MessageKind.Text, Encoding.UTF8.GetBytes(text));
}

/// <summary>The result of an exchange: the other handler's reply, or an error. A string converts to a reply implicitly.</summary>
public sealed record ExchangeReply
{
    private ExchangeReply(ExchangeMessage? answer, string? code, string? reason) => (Answer, Code, Reason) = (answer, code, reason);

    /// <summary>The reply, or <see langword="null"/> if the exchange failed.</summary>
    public ExchangeMessage? Answer { get; }

    /// <summary>
    /// The <see cref="FailureCode"/> of a failed exchange. With <c>refused</c>, the other handler rejected the message. With
    /// <c>unreachable</c>, <c>unknown-node</c>, <c>no-capacity</c> or <c>out-of-range</c>, the message was not delivered.
    /// With <c>timeout</c>, it may or may not have been delivered. With <c>internal</c>, the other handler has thrown an exception.
    /// </summary>
    public string? Code { get; }

    /// <summary>A human-readable description of the failure.</summary>
    public string? Reason { get; }

    /// <summary>Whether the other worker has replied.</summary>
    public bool IsAnswered => Answer is not null;

    /// <summary>The reply as text.</summary>
    /// <exception cref="InvalidOperationException">The exchange failed.</exception>
    public string Text => Answer?.Text ?? throw new InvalidOperationException($"The exchange was not answered, {Code}: {Reason}");

    /// <summary>Describes the reply or the failure.</summary>
    public override string ToString() => Answer is null ? $"ExchangeReply {{ Code = {Code}, Reason = {Reason} }}" : $"ExchangeReply {{ Answer = {Answer} }}";

    /// <summary>Creates a text reply.</summary>
    public static implicit operator ExchangeReply(string text) => FromString(text);

    /// <summary>Creates a text reply.</summary>
    public static ExchangeReply FromString(string text) => Of(ExchangeMessage.FromString(text));

    /// <summary>Creates a reply.</summary>
    public static ExchangeReply Of(ExchangeMessage answer) => new(answer, null, null);

    /// <summary>Rejects the message. The sender gets the code <c>refused</c> and the reason.</summary>
    /// <param name="reason">A human-readable reason.</param>
    public static ExchangeReply Refuse(string reason) => Failed(FailureCode.Refused, reason);

    /// <summary>Creates a failure with a <see cref="FailureCode"/> and a human-readable reason.</summary>
    internal static ExchangeReply Failed(string code, string reason) => new(null, code, reason);
}
