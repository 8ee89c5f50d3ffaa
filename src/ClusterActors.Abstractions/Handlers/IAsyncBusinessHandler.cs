using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// Handles the clients of a worker asynchronously. One object serves all clients. Calls for one client run one at a
/// time, in message order. Calls for different clients run concurrently.
/// </summary>
/// <remarks>
/// You only need to implement <see cref="OnMessageAsync"/>:
/// <code>
/// public sealed class Greeter : IAsyncBusinessHandler
/// {
///     public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
///         client.Send($"Hello {message.Text}");
/// }
/// </code>
/// A call starts on the client's event loop and continues on the thread pool after its first incomplete <c>await</c>. Until then it
/// holds up the other clients of that loop, so move blocking or long computations after an <c>await</c>, or set
/// <c>worker.execution = threads</c>. While a call awaits, pings are answered and later messages wait. The call for a message that has
/// waited may start on the thread pool. An exception closes the client with code 1011 (RFC 6455 section 7.4.1), and is logged and counted.
/// </remarks>
public interface IAsyncBusinessHandler : IBusinessHandler
{
    /// <inheritdoc/>
    bool IBusinessHandler.NeverBlocks => true;

    /// <summary>Called when a client has connected. Its messages wait until this call has completed.</summary>
    /// <remarks>The default implementation calls <see cref="IBusinessHandler.OnConnected"/>.</remarks>
    /// <param name="client">The client.</param>
    /// <param name="cancellation">Cancelled when the connection closes.</param>
    ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation)
    {
        OnConnected(client);
        return ValueTask.CompletedTask;
    }

    /// <summary>Called for each message from a client.</summary>
    /// <remarks>
    /// Each call starts with an empty execution context. When either side closes the connection, a running call gets 2 seconds. Messages
    /// before a client's close frame are still handled, and their calls share <c>fleetStore.timeout</c> on top, which outlasts a failover.
    /// If one still fails or is cancelled, the client gets close code 1011. A stream gets neither the extra time nor that code: it is a call
    /// that waits in <see cref="IClient.WaitToSendAsync"/>, or has sent to its client at least three times over a second or more.
    /// Waiting messages are skipped, logged and counted after a cancellation, an exception or a close by the server.
    /// </remarks>
    /// <param name="client">The client.</param>
    /// <param name="message">The message. It is valid until the call completes.</param>
    /// <param name="cancellation">Cancelled when the connection ends, whichever side closes it.</param>
    ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation);

    /// <summary>Called after the client has disconnected and its last call has completed. A stopping node waits for this call.</summary>
    /// <remarks>The default implementation calls <see cref="IBusinessHandler.OnDisconnected"/>.</remarks>
    /// <param name="client">The client.</param>
    ValueTask OnDisconnectedAsync(IClient client)
    {
        OnDisconnected(client);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Handles a message from <see cref="IBusinessHost.ExchangeAsync"/> or <see cref="IBusinessHost.TellWorkers"/> on another
    /// worker, or from an operator. The call starts on an exchange thread, which it may block, and holds no thread while it
    /// awaits. Calls for one sender run one at a time, in send order.
    /// </summary>
    /// <remarks>The default implementation calls <see cref="IBusinessHandler.OnExchange"/>.</remarks>
    /// <param name="from">The node id that the sender states, or its address if it states none.</param>
    /// <param name="message">The message.</param>
    /// <returns>The reply, or <see cref="ExchangeReply.Refuse"/>. An exception is logged, and the sender gets
    /// <c>internal</c>.</returns>
    ValueTask<ExchangeReply> OnExchangeAsync(string from, ExchangeMessage message) => ValueTask.FromResult(OnExchange(from, message));

    /// <summary>The asynchronous form of <see cref="IBusinessHandler.OnMessageGap"/>, which it calls by default.</summary>
    /// <param name="gap">The sender, and the affected groups and users.</param>
    ValueTask OnMessageGapAsync(MessageGap gap)
    {
        OnMessageGap(gap);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    void IBusinessHandler.OnMessage(IClient client, in ClientMessage message) =>
        throw new NotSupportedException("The messages of an asynchronous handler go to OnMessageAsync.");
}

/// <summary>Extension methods that send JSON to a client.</summary>
public static class ClientJson
{
    /// <summary>Sends a value to the client as JSON text.</summary>
    /// <param name="client">The client.</param>
    /// <param name="value">The value.</param>
    /// <param name="type">The type metadata from a source-generated <c>JsonSerializerContext</c>.</param>
    /// <returns>The result of <see cref="IClient.Send(string)"/>.</returns>
    public static bool SendJson<T>(this IClient client, T value, JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Send(MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, type));
    }

    /// <summary>Sends a value to the client as JSON text.</summary>
    /// <param name="client">The client.</param>
    /// <param name="value">The value.</param>
    /// <param name="options">The serializer options. The default is <see cref="JsonSerializerOptions.Web"/> (camelCase).</param>
    /// <returns>The result of <see cref="IClient.Send(string)"/>.</returns>
    public static bool SendJson<T>(this IClient client, T value, JsonSerializerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Send(MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, options ?? JsonSerializerOptions.Web));
    }
}
