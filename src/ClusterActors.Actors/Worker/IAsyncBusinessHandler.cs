using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Actors.Worker;

/// <summary>
/// Business code that awaits what takes long: a database, the entries of this worker, another worker. One handler serves all clients of a worker. Calls
/// for one client never overlap and keep the order of its messages; calls for different clients do overlap.
/// </summary>
/// <remarks>
/// Only <see cref="OnMessageAsync"/> must be written:
/// <code>
/// public sealed class Greeter : IAsyncBusinessHandler
/// {
///     public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) =>
///         client.Send($"Hello {message.Text}");
/// }
/// </code>
/// Each call starts on the client's event loop and continues on the thread pool after its first incomplete <c>await</c>. Until then it
/// holds up the other clients of that loop, so move blocking or long computations after an <c>await</c>, or set
/// <c>worker.execution = threads</c>. While a call awaits, pings are answered and later messages wait. An exception closes the client
/// with code 1011 (RFC 6455 section 7.4.1), and is logged and counted.
/// </remarks>
public interface IAsyncBusinessHandler : IBusinessHandler
{
    /// <inheritdoc/>
    bool IBusinessHandler.NeverBlocks => true;

    /// <summary>Called when a client has connected. Its messages wait until this call has completed.</summary>
    /// <remarks>The default implementation calls <see cref="IBusinessHandler.OnConnected"/>.</remarks>
    /// <param name="client">The client.</param>
    /// <param name="cancellation">As for a message.</param>
    ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation)
    {
        OnConnected(client);
        return ValueTask.CompletedTask;
    }

    /// <summary>A client sent a message.</summary>
    /// <param name="client">The client.</param>
    /// <param name="message">What it sent; to be read until the call is done.</param>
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
    /// Another server hands over content: <see cref="IBusinessHost.ExchangeAsync"/>, <see cref="IBusinessHost.TellWorkers"/>, or an operator. A call begins on a thread
    /// for exchanges, which it may block, and holds no thread while it awaits. Calls for one sender never overlap and keep the order of what was sent.
    /// </summary>
    /// <param name="from">Node id of the sender, as it says itself; or its address, when it says nothing.</param>
    /// <param name="message">The content.</param>
    /// <returns>
    /// The answer, or <see cref="ExchangeReply.Refuse"/>; by default that of <see cref="IBusinessHandler.OnExchange"/>. An exception is logged, and answered with <c>internal</c>.
    /// </returns>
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

/// <summary>What asynchronous business code sends beside texts.</summary>
public static class ClientJson
{
    /// <summary>Sends the client a value as JSON.</summary>
    /// <param name="client">The client.</param>
    /// <param name="value">The value.</param>
    /// <param name="type">How to write it, from a source-generated <c>JsonSerializerContext</c>.</param>
    /// <returns>As for <see cref="IClient.Send(string)"/>.</returns>
    public static bool SendJson<T>(this IClient client, T value, JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Send(MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, type));
    }

    /// <summary>Sends the client a value as JSON.</summary>
    /// <param name="client">The client.</param>
    /// <param name="value">The value.</param>
    /// <param name="options">How to write it; by default as the web does: <c>camelCase</c>.</param>
    /// <returns>As for <see cref="IClient.Send(string)"/>.</returns>
    public static bool SendJson<T>(this IClient client, T value, JsonSerializerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Send(MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, options ?? JsonSerializerOptions.Web));
    }
}
