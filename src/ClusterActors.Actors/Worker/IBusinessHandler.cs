using System.ComponentModel;
using System.Text;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// Business code that runs on worker threads, which it may block. What awaits is an <see cref="IAsyncBusinessHandler"/>. One handler serves all clients of a worker.
/// Calls for one client never overlap and keep the order of its messages; calls for different clients do overlap.
/// </summary>
/// <remarks>
/// Only <see cref="OnMessage"/> must be written:
/// <code>
/// public sealed class Greeter : IBusinessHandler
/// {
///     public void OnMessage(IClient client, in ClientMessage message) => client.Send($"Hello {message.Text}");
/// }
/// </code>
/// <c>worker.handler = "Greeter, Shop"</c> names it, its assembly beside the program; or it is passed to <c>AddClusterActors</c>.
/// </remarks>
public interface IBusinessHandler
{
    /// <summary>
    /// Whether no call ever blocks or takes long. Such a handler runs on the reader-writer loops themselves, which saves a hop to a
    /// worker thread; one that does block there holds up every client of that loop.
    /// </summary>
    bool NeverBlocks => false;

    /// <summary>
    /// Whether the handler looks at <see cref="IClient.MayBlock"/> and postpones each message for which it may have to wait where it must not. Its
    /// messages are then handled where they were read, and only those that are postponed go to a worker thread.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    bool PostponesWhatBlocks => false;

    /// <summary>
    /// Whether the handler keeps entries: <see cref="IBusinessHost.Data"/>. The worker then has a store, which other workers back up.
    /// </summary>
    bool UsesData => false;

    /// <summary>The worker starts; called once, before any client.</summary>
    void Start(IBusinessHost host)
    {
    }

    /// <summary>A client has connected.</summary>
    void OnConnected(IClient client)
    {
    }

    /// <summary>
    /// A client sent a message. An exception closes that client with code 1011 (RFC 6455 section 7.4.1) and is logged.
    /// </summary>
    void OnMessage(IClient client, in ClientMessage message);

    /// <summary>
    /// Everything that was owed to a client by <see cref="IClient.Defer"/> is done: the time to send the answers. Runs on the
    /// reader-writer loop of the client, so it must neither block nor take long. Not called when the client has gone meanwhile.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void OnSettled(IClient client)
    {
    }

    /// <summary>
    /// The handler has seen everything that one round of a reader-writer loop brought: the time to hand on in one piece what it has gathered on that
    /// thread. Called there, for a handler that <see cref="PostponesWhatBlocks"/>; must not block.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void OnRoundEnd()
    {
    }

    /// <summary>A client is gone; the last call for it.</summary>
    void OnDisconnected(IClient client)
    {
    }

    /// <summary>
    /// Another server hands over content: <see cref="IBusinessHost.ExchangeAsync"/>, <see cref="IBusinessHost.TellWorkers"/>, or an operator. Runs on a thread
    /// for exchanges, which it may block, even when <see cref="NeverBlocks"/>. Calls for one sender never overlap and keep the order in which he sent.
    /// </summary>
    /// <param name="from">Node id of the sender, as he says; or his address, when he says nothing.</param>
    /// <param name="message">The content.</param>
    /// <returns>The answer, or <see cref="ExchangeReply.Refuse"/>. An exception is logged, and answered with <c>internal</c>.</returns>
    ExchangeReply OnExchange(string from, ExchangeMessage message) => ExchangeReply.Refuse("the business code of this worker takes nothing from other servers");

    /// <summary>
    /// Called when messages from another worker may have been lost, for example after a long network partition. Unless
    /// <c>worker.groups.closeOnGap</c> is off, the affected members are being disconnected. Runs like <see cref="OnExchange"/>.
    /// </summary>
    /// <param name="gap">The sender, and the affected groups and users.</param>
    void OnMessageGap(MessageGap gap)
    {
    }
}

/// <summary>A message of a client, valid only while the handler looks at it.</summary>
/// <param name="kind">Text or binary.</param>
/// <param name="payload">Its content; text is valid UTF-8.</param>
public readonly ref struct ClientMessage(MessageKind kind, ReadOnlySpan<byte> payload)
{
    /// <summary>Text or binary.</summary>
    public MessageKind Kind { get; } = kind;

    /// <summary>Its content; text is valid UTF-8.</summary>
    public ReadOnlySpan<byte> Payload { get; } = payload;

    /// <summary>The content as text.</summary>
    public string Text => Encoding.UTF8.GetString(Payload);
}

/// <summary>The two kinds of messages clients send and get (PROTOCOL.md section 2).</summary>
public enum MessageKind
{
    /// <summary>UTF-8 text.</summary>
    Text,

    /// <summary>Bytes of any meaning.</summary>
    Binary,
}

/// <summary>Content that goes from one worker's business code to another's. A string is one by itself.</summary>
/// <param name="Kind">Text or binary.</param>
/// <param name="Payload">Up to <c>connection.maxMessageBytes</c> less 4 KiB; text is UTF-8. Nobody may change it any more.</param>
public sealed record ExchangeMessage(MessageKind Kind, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The content as text.</summary>
    public string Text => Encoding.UTF8.GetString(Payload.Span);

    /// <summary>Makes a text.</summary>
    public static implicit operator ExchangeMessage(string text) => FromString(text);

    /// <summary>Makes a text.</summary>
    public static ExchangeMessage FromString(string text) => new(MessageKind.Text, Encoding.UTF8.GetBytes(text));
}

/// <summary>What became of an exchange: the answer of the other worker's business code, or why there is none. A string is an answer by itself.</summary>
public sealed record ExchangeReply
{
    private ExchangeReply(ExchangeMessage? answer, string? code, string? reason) => (Answer, Code, Reason) = (answer, code, reason);

    /// <summary>The answer; <see langword="null"/> when there is none.</summary>
    public ExchangeMessage? Answer { get; }

    /// <summary>
    /// Why there is none, one of <see cref="FailureCode"/>. <c>refused</c>: the other business code said no. <c>unreachable</c>,
    /// <c>unknown-node</c>, <c>no-capacity</c>, <c>out-of-range</c>: it has not got the content. <c>timeout</c>: it is not known whether it has.
    /// </summary>
    public string? Code { get; }

    /// <summary>The same in a sentence.</summary>
    public string? Reason { get; }

    /// <summary>Whether the other worker has answered.</summary>
    public bool IsAnswered => Answer is not null;

    /// <summary>The answer as text.</summary>
    /// <exception cref="InvalidOperationException">There is none; the message says why.</exception>
    public string Text => Answer?.Text ?? throw new InvalidOperationException($"The exchange was not answered, {Code}: {Reason}");

    /// <summary>Describes the answer, or why there is none.</summary>
    public override string ToString() => Answer is null ? $"ExchangeReply {{ Code = {Code}, Reason = {Reason} }}" : $"ExchangeReply {{ Answer = {Answer} }}";

    /// <summary>Makes an answer of a text.</summary>
    public static implicit operator ExchangeReply(string text) => FromString(text);

    /// <summary>Makes an answer of a text.</summary>
    public static ExchangeReply FromString(string text) => Of(ExchangeMessage.FromString(text));

    /// <summary>Makes an answer.</summary>
    public static ExchangeReply Of(ExchangeMessage answer) => new(answer, null, null);

    /// <summary>Says no: the other worker gets <c>refused</c> and the reason.</summary>
    /// <param name="reason">In a sentence.</param>
    public static ExchangeReply Refuse(string reason) => Failed(FailureCode.Refused, reason);

    /// <summary>There is no answer.</summary>
    /// <param name="code">One of <see cref="FailureCode"/>.</param>
    /// <param name="reason">In a sentence.</param>
    internal static ExchangeReply Failed(string code, string reason) => new(null, code, reason);
}
