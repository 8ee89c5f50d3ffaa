using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol.Handshake;
using ClusterActors.SignalR.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Delivery;

/// <summary>
/// Matches the results of clients to the invocations that wait for them. An invocation for a client of another worker travels
/// in order with all other messages. That worker waits for the result and forwards it as an exchange. Thread-safe.
/// </summary>
internal sealed class ClientResults(IBusinessHost host, IHubProtocolResolver protocols, LargeMessages large, ILogger<HubHandler> log)
{
    /// <summary>An invocation that waits. It also tells a protocol the type of the result.</summary>
    private sealed class Pending(string connectionId, Type resultType)
        : TaskCompletionSource<CompletionMessage?>(TaskCreationOptions.RunContinuationsAsynchronously), IInvocationBinder
    {
        public string ConnectionId => connectionId;

        public Type GetReturnType(string invocationId) => resultType;

        public IReadOnlyList<Type> GetParameterTypes(string methodName) => [];

        public Type GetStreamItemType(string streamId) => typeof(object);
    }

    /// <summary>The outcome of an invocation, from the client's worker. With neither completion nor error, the connection is unknown.</summary>
    /// <param name="InvocationId">The invocation.</param>
    /// <param name="Protocol">The protocol of the completion.</param>
    /// <param name="Completion">The client's completion message. Only the caller knows the type of its result.</param>
    /// <param name="Error">Why there is no completion.</param>
    private sealed record Forwarded(string InvocationId, string? Protocol = null, byte[]? Completion = null, string? Error = null)
    {
        /// <summary>The id under which the whole outcome is stored at the caller, because it is too large for one request.</summary>
        public string? Stored { get; init; }
    }

    // No connection is ever in this group, so removing one from it only tells whether the connection exists.
    private const string EmptyGroup = "$hubs";

    // How often a caller checks that the client's worker is still alive.
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(2);

    // Results that clients of this worker owe, and results that other workers owe. A client can complete only the former.
    private readonly GuardedLogger _log = new(log);
    private readonly ConcurrentDictionary<string, Pending> _pendingFromClients = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Pending> _pendingFromWorkers = new(StringComparer.Ordinal);

    /// <summary>Invokes a method of a client on any worker, and returns its result.</summary>
    /// <exception cref="IOException">The connection does not exist, or a connection of this worker has ended.</exception>
    /// <exception cref="HubException">The client has failed, the call was cancelled, or a connection of another worker has ended.</exception>
    public async Task<T> InvokeAsync<T>(FleetHub hub, string connectionId, string method, object?[] arguments, CancellationToken cancellation)
    {
        // The prefix keeps the id apart from those that clients choose for their streams.
        var invocation = new InvocationMessage($"s{NegotiateRequest.CreateToken()}", method, arguments);
        var pending = new Pending(connectionId, typeof(T));
        CompletionMessage? completion;
        try
        {
            completion = hub.FindLocal(connectionId) is { Connection: { } local } session
                ? await InvokeLocalAsync(session, local, invocation, pending, cancellation).ConfigureAwait(false)
                : await InvokeRemoteAsync(hub, invocation, pending, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            throw new HubException("Invocation canceled by the server.");
        }

        return completion is null ? throw new IOException($"Connection '{connectionId}' does not exist.")
            : completion.HasResult ? (T)completion.Result!
            : throw new HubException(completion.Error ?? "The client returned no result.");
    }

    public bool TryGetReturnType(string invocationId, [NotNullWhen(true)] out Type? type)
    {
        type = _pendingFromClients.GetValueOrDefault(invocationId)?.GetReturnType(invocationId);
        return type is not null;
    }

    /// <summary>Completes an invocation with the result of a client of this worker. A late result is ignored.</summary>
    /// <exception cref="InvalidOperationException">The invocation was sent to another connection. It stays open.</exception>
    public void ReceiveFromClient(string connectionId, CompletionMessage completion)
    {
        if (!_pendingFromClients.TryGetValue(completion.InvocationId!, out var pending))
            return;
        if (pending.ConnectionId != connectionId)
            throw new InvalidOperationException($"Connection ID '{connectionId}' is not valid for invocation ID '{completion.InvocationId}'.");
        pending.TrySetResult(completion);
    }

    /// <summary>Handles another worker's invocation or cancellation, just before the client would receive it.</summary>
    /// <param name="envelope">The request.</param>
    /// <param name="session">The recipient; null if it is not a connection of the envelope's hub.</param>
    /// <returns>Whether to send the envelope's message to the client.</returns>
    public bool Relay(HubEnvelope envelope, IHubSession? session)
    {
        var id = Encoding.UTF8.GetString(envelope.InvocationId.Span);
        if (envelope.Kind == EnvelopeKind.Cancellation)
        {
            _pendingFromClients.GetValueOrDefault(id)?.TrySetResult(null);
            return false;
        }

        var caller = Encoding.UTF8.GetString(envelope.Caller.Span);
        var connection = session?.Connection;
        _ = connection is null ? ForwardAsync(caller, new Forwarded(id)) : RelayAsync(connection, id, caller);
        return connection is not null;
    }

    /// <summary>Completes an invocation with the outcome that another worker forwards. A late one is ignored.</summary>
    public ExchangeReply ReceiveForwarded(ExchangeMessage message)
    {
        if (TryRead(message) is not { InvocationId: not null } outcome)
            return ExchangeReply.Refuse("this worker serves SignalR hubs, and accepts only the results of their clients");
        if (outcome.Stored is not null && large.Take(outcome.Stored) is { } stored)
            return ReceiveForwarded(new ExchangeMessage(MessageKind.Text, stored));
        if (_pendingFromWorkers.TryGetValue(outcome.InvocationId, out var pending))
            pending.TrySetResult(CompletionOf(outcome, pending));
        return "";
    }

    private static string Disconnected(string connectionId) => $"Connection '{connectionId}' disconnected.";

    private static Forwarded? TryRead(ExchangeMessage message)
    {
        try
        {
            return JsonSerializer.Deserialize<Forwarded>(message.Payload.Span);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static async Task<bool> ExistsAsync(FleetHub hub, string connectionId, CancellationToken cancellation)
    {
        try
        {
            return await hub.Groups.RemoveAsync(connectionId, EmptyGroup, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private async Task<CompletionMessage?> InvokeLocalAsync(
        IHubSession session, HubConnectionContext connection, InvocationMessage invocation, Pending pending, CancellationToken cancellation)
    {
        _pendingFromClients[invocation.InvocationId!] = pending;
        try
        {
            using var aborted = connection.ConnectionAborted.Register(() => pending.TrySetResult(null));

            // Cancelling the write itself would end the connection.
            await session.WriteAsync(connection, invocation, CancellationToken.None).WaitAsync(cancellation).ConfigureAwait(false);
            return await pending.Task.WaitAsync(cancellation).ConfigureAwait(false) ?? throw new IOException(Disconnected(pending.ConnectionId));
        }
        catch (OperationCanceledException) when (connection.ConnectionAborted.IsCancellationRequested)
        {
            throw new IOException(Disconnected(pending.ConnectionId));
        }
        finally
        {
            _pendingFromClients.TryRemove(invocation.InvocationId!, out _);
        }
    }

    private async Task<CompletionMessage?> InvokeRemoteAsync(FleetHub hub, InvocationMessage invocation, Pending pending, CancellationToken cancellation)
    {
        var (id, connectionId) = (invocation.InvocationId!, pending.ConnectionId);
        if (!ConnectionIds.TryGetNode(connectionId, out var node) || node == host.Node)
            return null;
        await hub.WhenStartedAsync(cancellation).ConfigureAwait(false);
        _pendingFromWorkers[id] = pending;
        try
        {
            // The probe travels just ahead of the invocation, so a client that has received the call never counts as unknown.
            var exists = ExistsAsync(hub, connectionId, cancellation);
            await hub.SendToConnectionAsync(connectionId, hub.PackWithResult(invocation), cancellation).ConfigureAwait(false);
            if (await Task.WhenAny(pending.Task, exists).ConfigureAwait(false) == exists && !await exists.ConfigureAwait(false))
                pending.TrySetResult(null);

            // After a failed probe the loop waits once more, because the last result of a client may still be on its way.
            var isAlive = true;
            while (!await IsCompletedSoonAsync().ConfigureAwait(false))
            {
                if (!isAlive)
                    throw new HubException(Disconnected(connectionId));
                isAlive = await ExistsAsync(hub, connectionId, cancellation).ConfigureAwait(false);
            }

            return await pending.Task.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = host.SendToConnectionAsync(connectionId, MessageKind.Binary, hub.PackCancellation(id), CancellationToken.None).AsTask();
            throw;
        }
        finally
        {
            _pendingFromWorkers.TryRemove(id, out _);
        }

        async Task<bool> IsCompletedSoonAsync()
        {
            await ((Task)pending.Task).WaitAsync(ProbeInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!pending.Task.IsCompleted)
                cancellation.ThrowIfCancellationRequested();
            return pending.Task.IsCompleted;
        }
    }

    private async Task RelayAsync(HubConnectionContext connection, string id, string caller)
    {
        var pending = _pendingFromClients[id] = new Pending(connection.ConnectionId, typeof(RawResult));
        CompletionMessage? completion;
        using (connection.ConnectionAborted.Register(() => pending.TrySetResult(CompletionMessage.WithError(id, Disconnected(pending.ConnectionId)))))
            completion = await pending.Task.ConfigureAwait(false);
        _pendingFromClients.TryRemove(id, out _);
        if (completion is not null)
            await ForwardAsync(
                caller, new Forwarded(id, connection.Protocol.Name, connection.Protocol.GetMessageBytes(completion).ToArray())).ConfigureAwait(false);
    }

    private async Task ForwardAsync(string caller, Forwarded outcome)
    {
        var reply = await SendAsync(outcome).ConfigureAwait(false);
        if (reply.IsAnswered)
            return;
        _log.LogWarning("The result of a client could not be forwarded to {Node}: {Reason}", caller, reply.Reason);
        await SendAsync(new Forwarded(outcome.InvocationId, Error: $"The client's result could not be forwarded: {reply.Reason}")).ConfigureAwait(false);

        async Task<ExchangeReply> SendAsync(Forwarded message)
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(message);
            if (json.Length <= large.MaxWholeBytes)
                return await host.ExchangeAsync(caller, new ExchangeMessage(MessageKind.Text, json)).ConfigureAwait(false);
            var (id, failure) = await large.StoreAsync(caller, recipient: "", json, CancellationToken.None).ConfigureAwait(false);
            return failure
                ?? await SendAsync(new Forwarded(message.InvocationId, Error: "The client's result was lost.") { Stored = id }).ConfigureAwait(false);
        }
    }

    private CompletionMessage? CompletionOf(Forwarded outcome, Pending pending)
    {
        if (outcome is not { Completion: { } bytes, Protocol: { } name })
            return outcome.Error is null ? null : CompletionMessage.WithError(outcome.InvocationId, outcome.Error);
        var input = new ReadOnlySequence<byte>(bytes);
        try
        {
            return protocols.GetProtocol(name, supportedProtocols: null) is { } protocol
                && protocol.TryParseMessage(ref input, pending, out var message) && message is CompletionMessage completion
                ? completion
                : CompletionMessage.WithError(outcome.InvocationId, $"The client's result is not a message of the protocol {name}.");
        }
        catch (Exception failure)
        {
            // Each protocol has its own exceptions for a result of the wrong type.
            return CompletionMessage.WithError(outcome.InvocationId, $"The client's result cannot be read: {failure.Message}");
        }
    }
}
