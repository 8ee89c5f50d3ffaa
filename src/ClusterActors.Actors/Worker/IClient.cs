using System.ComponentModel;
using System.Net;
using System.Text;

namespace ClusterActors.Actors.Worker;

/// <summary>A client as business code sees it. Every member may be used on any thread.</summary>
public interface IClient
{
    /// <summary>Number of the client's connection, unique within the process.</summary>
    long Id { get; }

    /// <summary>Where the client's connection comes from.</summary>
    IPEndPoint Remote { get; }

    /// <summary>What was decided when the client connected: who it is, and what else is known of it (<see cref="IClientGate"/>, <c>tokens.keys</c>).</summary>
    ClientAdmission Admission => ClientAdmission.Anonymous;

    /// <summary>Whatever business code wants to remember with the client.</summary>
    object? State { get; set; }

    /// <summary>
    /// Gets the services of the handler call that is running for this client. Resolve scoped services such as a <c>DbContext</c> here.
    /// </summary>
    /// <remarks>Each call has a scope of its own, which is created on first use and disposed when the call has completed.</remarks>
    /// <exception cref="InvalidOperationException">No call is running for this client.</exception>
    IServiceProvider Services => throw new InvalidOperationException($"{GetType().Name} does not provide services.");

    /// <summary>Whether the handler may block at this moment for this client: not on a reader-writer loop, where others would wait.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    bool MayBlock { get; }

    /// <summary>Sends the client a message. What one call or thread sends, directly or through a group, arrives in that order.</summary>
    /// <returns>
    /// False when the client is gone, or so slow that <c>connection.outputLimit</c> bytes wait for it: it is closed then.
    /// </returns>
    bool Send(MessageKind kind, ReadOnlySpan<byte> payload);

    /// <summary>Sends the client a text.</summary>
    /// <returns>As above.</returns>
    bool Send(string text) => Send(MessageKind.Text, Encoding.UTF8.GetBytes(text));

    /// <summary>Closes the connection after what was sent, with close code 1000 (RFC 6455 section 7.4.1).</summary>
    /// <remarks>The close waits up to 2 seconds for a call that is running for this client, and then cancels it.</remarks>
    /// <param name="reason">For the client, in words; up to 123 bytes of UTF-8.</param>
    void Close(string reason);

    /// <summary>
    /// Owes the client an answer that is not there when the handler returns. Neither the worker thread nor anybody else waits for
    /// it, but the client is not read on until all that is owed is <see cref="IDeferral.Done"/>; then
    /// <see cref="IBusinessHandler.OnSettled"/> is called, and what was sent to the client since its last read goes out.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// Not within a call of <see cref="IBusinessHandler.OnMessage"/> for this client, or the handler runs on loops alone.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    IDeferral Defer();

    /// <summary>
    /// Has the message that is being handled come once more, with those behind it, on a worker thread and when everything owed is done. The
    /// handler is to have done nothing for it.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// Nothing is owed and the handler may block already, or not within a call of <see cref="IBusinessHandler.OnMessage"/> for this client.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    void Postpone();
}

/// <summary>An answer that business code owes a client and cannot give yet: <see cref="IClient.Defer"/>.</summary>
public interface IDeferral
{
    /// <summary>
    /// The answer is there, or will never be. To be called exactly once for each <see cref="IClient.Defer"/>, on any thread, even
    /// when the client has gone; returns at once.
    /// </summary>
    void Done();
}
