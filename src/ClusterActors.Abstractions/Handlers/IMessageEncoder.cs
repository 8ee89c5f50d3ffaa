namespace ClusterActors.Actors.Worker;

/// <summary>
/// Converts the messages that a client receives through a group, its user or its connection id. It lets clients with
/// different formats share a group. See <see cref="IClient.Encoder"/>.
/// </summary>
/// <remarks>Use one encoder for all clients of a format: members with the same encoder share the converted message.</remarks>
public interface IMessageEncoder
{
    /// <summary>
    /// Converts a message on the worker that holds the client. It can run on an event loop, so it must not block. If it
    /// throws, the exception is logged and the message is skipped.
    /// </summary>
    /// <param name="message">The message as it was sent.</param>
    /// <param name="group">The group that it was sent to; <see langword="null"/> for a user or a connection id.</param>
    /// <param name="recipient">The client if the message was sent to its connection id; otherwise <see langword="null"/>.</param>
    /// <returns>What the client receives, or <see langword="null"/> to send nothing.</returns>
    ExchangeMessage? Encode(ExchangeMessage message, string? group, IClient? recipient);
}
