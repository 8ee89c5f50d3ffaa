using System.Net;
using System.Text;

namespace ClusterActors.Actors.Worker;

/// <summary>A client connection. All members are thread-safe.</summary>
public interface IClient
{
    /// <summary>Gets the number of the connection, which is unique within the process. Logs and operators use it.</summary>
    long Id { get; }

    /// <summary>
    /// Gets the id by which any worker or backend can reach this connection, such as <c>worker-1~q0mZb3Jx8RkT1vYc5LwN7g</c>.
    /// It is never reused, so a client that reconnects gets a new one. It is not a secret.
    /// </summary>
    string ConnectionId { get; }

    /// <summary>
    /// Gets or sets the converter for the messages that arrive through a group, the user or <see cref="ConnectionId"/>. Set it
    /// before the client joins a group. <see cref="IBusinessHost.SendToAll(string)"/> and
    /// <see cref="IBusinessHost.SendToFleet"/> skip a client that has one.
    /// </summary>
    /// <remarks>Members that share an encoder share the converted message.</remarks>
    IMessageEncoder? Encoder { get; set; }

    /// <summary>Gets the client's address and port.</summary>
    IPEndPoint Remote { get; }

    /// <summary>
    /// Gets the user and claims established at connection time by <see cref="IClientGate"/> or <c>tokens.keys</c>.
    /// </summary>
    ClientAdmission Admission { get; }

    /// <summary>Gets or sets your own state for this connection. It starts as <see cref="ClientAdmission.State"/>.</summary>
    object? State { get; set; }

    /// <summary>
    /// Gets or sets whether a drain, a rebalance or a shutdown moves the worker's other clients first. Set it while a reconnect
    /// would disturb the user, for example during a payment. It delays the move but does not prevent it.
    /// </summary>
    bool MoveLast { get; set; }

    /// <summary>
    /// Gets the services of the handler call that is running for this client. Resolve scoped services such as a <c>DbContext</c> here.
    /// </summary>
    /// <remarks>Each call has a scope of its own, which is created on first use and disposed when the call has completed.</remarks>
    /// <exception cref="InvalidOperationException">No call is running for this client.</exception>
    IServiceProvider Services { get; }

    /// <summary>Sends a message to the client. Messages from one call or thread arrive in order, also through groups.</summary>
    /// <returns>
    /// False if the client has disconnected, or if its pending output has reached <c>connection.outputLimit</c>, which closes it.
    /// </returns>
    bool Send(MessageKind kind, ReadOnlySpan<byte> payload);

    /// <summary>Sends a text message to the client.</summary>
    /// <returns>False if the client has disconnected or is closed as too slow.</returns>
    bool Send(string text) => Send(MessageKind.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>
    /// Waits while more than <c>connection.outputHighWater</c> of output is pending. Await it before each send of a long
    /// stream, so that a slow client is not closed at <c>connection.outputLimit</c>.
    /// </summary>
    /// <remarks>A client that reads nothing for <c>connection.slowConsumerTimeout</c> is still closed, which ends the wait.</remarks>
    /// <param name="cancellation">Ends the wait with an <see cref="OperationCanceledException"/>.</param>
    /// <returns>True when there is room; false if the client has disconnected.</returns>
    ValueTask<bool> WaitToSendAsync(CancellationToken cancellation = default);

    /// <summary>Sends pending messages, then closes the connection with code 1000 (RFC 6455 section 7.4.1).</summary>
    /// <remarks>The close waits up to 2 seconds for a call that is running for this client, and then cancels it.</remarks>
    /// <param name="reason">A human-readable reason for the client, up to 123 bytes of UTF-8.</param>
    void Close(string reason);
}
