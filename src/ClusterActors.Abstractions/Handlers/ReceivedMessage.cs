using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// A client message for an asynchronous handler. You can read it on any thread until the call completes. It refers to the
/// receive buffer, and is copied only if the call does not complete synchronously.
/// </summary>
public sealed class ReceivedMessage
{
    // A sentinel, compared by reference so that it differs from an empty message.
    private static readonly byte[] Ended = new byte[1];

    private readonly ArraySegment<byte> _received;
    private readonly int _thread;
    private byte[]? _own;

    /// <summary>Creates a message, for example to test a handler.</summary>
    /// <param name="kind">Text or binary.</param>
    /// <param name="content">The content. Text is UTF-8. Do not modify the array afterwards.</param>
    public ReceivedMessage(MessageKind kind, byte[] content)
    {
        ArgumentNullException.ThrowIfNull(content);
        Kind = kind;
        _own = content;
    }

    /// <summary>Creates a text message.</summary>
    /// <param name="text">The content.</param>
    public ReceivedMessage(string text)
        : this(MessageKind.Text, Encoding.UTF8.GetBytes(text))
    {
    }

    /// <summary>Creates a message that refers to the receive buffer until <see cref="Keep"/> or <see cref="End"/>.</summary>
    internal ReceivedMessage(MessageKind kind, ArraySegment<byte> received)
    {
        Kind = kind;
        _received = received;
        _thread = Environment.CurrentManagedThreadId;
    }

    /// <summary>Text or binary.</summary>
    public MessageKind Kind { get; }

    /// <summary>The content; text is valid UTF-8.</summary>
    /// <exception cref="InvalidOperationException">The handler call has completed.</exception>
    public ReadOnlySpan<byte> Bytes => Volatile.Read(ref _own) is null && Environment.CurrentManagedThreadId == _thread ? _received : Own();

    /// <summary>The content as memory, for example for a stream. The returned memory stays valid after the call.</summary>
    /// <exception cref="InvalidOperationException">The handler call has completed.</exception>
    public ReadOnlyMemory<byte> Memory => Own();

    /// <summary>The content as text.</summary>
    /// <exception cref="InvalidOperationException">The handler call has completed.</exception>
    public string Text => Encoding.UTF8.GetString(Bytes);

    /// <summary>Deserializes the content from JSON.</summary>
    /// <param name="type">The type metadata from a source-generated <c>JsonSerializerContext</c>.</param>
    /// <exception cref="JsonException">The content is not valid JSON for this type.</exception>
    public T? Json<T>(JsonTypeInfo<T> type) => JsonSerializer.Deserialize(Bytes, type);

    /// <summary>Deserializes the content from JSON.</summary>
    /// <param name="options">The serializer options. The default is <see cref="JsonSerializerOptions.Web"/>
    /// (case-insensitive).</param>
    /// <exception cref="JsonException">The content is not valid JSON for this type.</exception>
    public T? Json<T>(JsonSerializerOptions? options = null) => JsonSerializer.Deserialize<T>(Bytes, options ?? JsonSerializerOptions.Web);

    /// <summary>Copies the content before the buffer is reused, because the call is still running.</summary>
    internal void Keep() => Own();

    /// <summary>Invalidates the message, so that a later read throws instead of seeing another message.</summary>
    internal void End() => Volatile.Write(ref _own, Ended);

    // Another thread may copy while the event loop continues. Its copy is used only if the message has not been copied or
    // ended before, because the buffer is unchanged until then.
    private byte[] Own()
    {
        var own = Volatile.Read(ref _own);
        if (own is null)
        {
            var copy = _received.AsSpan().ToArray();
            own = Interlocked.CompareExchange(ref _own, copy, null) ?? copy;
        }

        return own != Ended ? own : throw new InvalidOperationException(
            "The message is no longer valid, because its OnMessageAsync call has completed. "
                + "Await the code that uses it, or read Text or Memory during the call.");
    }
}
