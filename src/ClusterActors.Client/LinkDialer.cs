using System.Buffers;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Handshake;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Dialing;

namespace ClusterActors.Client;

/// <summary>
/// Opens connections and performs the handshake (PROTOCOL.md section 1). If the peer does not answer, a second connection tries
/// another handshake concurrently: the unauthenticated CshBBrain one for managers (section 5), or WebSocket for workers
/// (section 7).
/// The first to be answered wins.
/// </summary>
/// <remarks>With a <paramref name="key"/>, both sides authenticate (section 6).</remarks>
internal sealed class LinkDialer(ClientSettings settings, int maxMessageBytes, TimeProvider time, AccessKey? key = null)
{
    private enum Form
    {
        Clusters,
        CshBBrain,
        Worker,
        WebSocket,
    }

    /// <summary>The credentials that a client presents to a worker, and where its callback for TLS runs.</summary>
    private readonly record struct Claim(string? Lease, string? Token, CallerContext Caller)
    {
        public static Claim None => default;
    }

    // The step that a dial is waiting for, as text that "within 5 s" can follow.
    private sealed class Progress
    {
        public string Missing { get; set; } = "did not accept the connection";
    }

    // Bounds the set of WebSocket-only addresses. A client normally sees far fewer.
    private const int MaxRemembered = 1000;

    // Long enough for a healthy manager to complete an encrypted handshake.
    private static readonly TimeSpan ManagerAttemptDelay = TimeSpan.FromSeconds(1);

    // A server closes a connection whose handshake is late. An attempt that fails sooner than this has failed for another reason.
    private static readonly TimeSpan SlowHandshake = TimeSpan.FromMilliseconds(500);

    private readonly FrameRules _rules = FrameRules.Link with { MaxMessageBytes = maxMessageBytes };
    private ImmutableHashSet<ServerAddress> _webSocketsOnly = [];

    /// <summary>Returns the addresses of a manager's host, in the order in which to try them.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = AddressRace.ResolveAsync;

    /// <summary>Dials a cluster port. <paramref name="limit"/> covers all steps.</summary>
    /// <exception cref="LinkException">The connection or the handshake failed.</exception>
    public Task<FramedConnection> DialAsync(ServerAddress address, TimeSpan limit, CancellationToken cancellation) =>
        WithinAsync(limit, (progress, end) => DialManagerAsync(address, limit, progress, end), cancellation);

    /// <summary>
    /// Dials a client port or its proxy, and presents the lease, if any. <paramref name="limit"/> covers all steps.
    /// </summary>
    /// <exception cref="LinkException">The connection or the handshake failed.</exception>
    public async Task<FramedConnection> DialWorkerAsync(
        WorkerAllocation worker, string? lease, TimeSpan limit, CallerContext caller, CancellationToken cancellation)
    {
        var address = worker.Dialed;
        var token = settings.Token is { } getToken
            ? await caller.RunAsync(() => getToken(cancellation).AsTask(), cancellation).Unwrap().ConfigureAwait(false)
            : null;
        var claim = new Claim(lease, token, caller);
        if (worker.Url is not null)
            return await DialWithAsync([Form.WebSocket]).ConfigureAwait(false);
        var isKnown = _webSocketsOnly.Contains(address);
        var connection = await DialWithAsync(isKnown ? [Form.WebSocket, Form.Worker] : [Form.Worker, Form.WebSocket]).ConfigureAwait(false);
        if (connection.IsWebSocket != isKnown)
        {
            _ = ImmutableInterlocked.Update(
                ref _webSocketsOnly, known => isKnown ? known.Remove(address) : known.Count < MaxRemembered ? known.Add(address) : [address]);
        }

        return connection;

        Task<FramedConnection> DialWithAsync(Form[] forms) =>
            WithinAsync(limit, (progress, end) => DialFormsAsync(address, worker.Url, claim, forms, progress, end), cancellation);
    }

    private async Task<FramedConnection> WithinAsync(
        TimeSpan limit, Func<Progress, CancellationToken, Task<FramedConnection>> dial, CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource(limit, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        var progress = new Progress();
        try
        {
            return await dial(progress, end.Token).ConfigureAwait(false);
        }
        catch (SocketException failure)
        {
            throw new LinkException(SocketErrorText.Of(failure));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new LinkException(FormattableString.Invariant($"{progress.Missing} within {limit.TotalSeconds:0.##} s"));
        }
    }

    /// <summary>
    /// Races whole handshakes, because one name may stand for several managers and a frozen one still accepts connections.
    /// Workers are raced for the TCP connection only: a second handshake would present the lease and the token twice.
    /// </summary>
    private async Task<FramedConnection> DialManagerAsync(ServerAddress manager, TimeSpan limit, Progress progress, CancellationToken cancellation)
    {
        Form[] forms = key is null ? [Form.Clusters, Form.CshBBrain] : [Form.Clusters];
        var addresses = await Resolve(manager.Host, cancellation).ConfigureAwait(false);
        var share = limit / Math.Max(1, addresses.Length);
        return await AddressRace.RunAsync(
            addresses,
            share > TimeSpan.Zero && share < ManagerAttemptDelay ? share : ManagerAttemptDelay,
            (address, stop) => DialFormsAsync(manager with { Host = address.ToString() }, url: null, Claim.None, forms, progress, stop),
            connection => connection.Abort(),
            cancellation).ConfigureAwait(false);
    }

    private async Task<FramedConnection> DialFormsAsync(
        ServerAddress address, Uri? url, Claim claim, Form[] forms, Progress progress, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var dials = new List<Task<FramedConnection?>>();
        FramedConnection? found = null;
        try
        {
            found = await DialInTurnAsync((form, attempt) => TryDialAsync(address, url, form, claim, attempt, end.Token), forms, progress, dials, end.Token)
                .ConfigureAwait(false);
            return found ?? throw new LinkException("accepts connections but closes them without answering the handshake (is this its port?)");
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            foreach (var dial in dials)
                await DropAsync(dial, unless: found).ConfigureAwait(false);
        }
    }

    private async Task<FramedConnection?> DialInTurnAsync(
        Func<Form, Progress, Task<FramedConnection?>> dial, Form[] forms, Progress progress, List<Task<FramedConnection?>> dials, CancellationToken end)
    {
        // Start the timer before the dial, so that it cannot start after the reply.
        var headStart = Task.Delay(settings.HandshakeTimeout, time, end);
        var first = dial(forms[0], progress);
        dials.Add(first);
        if (forms.Length == 1)
            return await first.ConfigureAwait(false);
        await Task.WhenAny(first, headStart).ConfigureAwait(false);
        if (first.IsCompleted && await first.ConfigureAwait(false) is { } answered)
            return answered;
        var second = DialSecondAsync(dial, forms, first);
        dials.Add(second);
        var sooner = await Task.WhenAny(first, second).ConfigureAwait(false);
        return await sooner.ConfigureAwait(false) ?? await first.ConfigureAwait(false) ?? await second.ConfigureAwait(false);
    }

    private static async Task<FramedConnection?> DialSecondAsync(
        Func<Form, Progress, Task<FramedConnection?>> dial, Form[] forms, Task<FramedConnection?> first)
    {
        var connection = await dial(forms[1], new Progress()).ConfigureAwait(false);
        if (connection is null || connection.IsCshBBrain || forms[1] != Form.CshBBrain)
            return connection;

        // The peer is a slow ClusterActors manager. It treats this link as a CshBBrain server's, which may not send commands.
        connection.Abort();
        return await first.ConfigureAwait(false) ?? await dial(forms[0], new Progress()).ConfigureAwait(false);
    }

    private static async Task DropAsync(Task<FramedConnection?> dial, FramedConnection? unless)
    {
        try
        {
            if (await dial.ConfigureAwait(false) is { } late && late != unless)
                late.Abort();
        }
        catch (Exception failure) when (failure is LinkException or SocketException or OperationCanceledException)
        {
            // The losing dial failed, so there is nothing to close.
        }
    }

    /// <summary>
    /// Dials with one handshake, and repeats it if the server may have given up waiting for it. On a busy machine the first
    /// handshake of a process can take longer than the server's <c>connection.handshakeTimeout</c>.
    /// </summary>
    private async Task<FramedConnection?> TryDialAsync(
        ServerAddress address, Uri? url, Form form, Claim claim, Progress progress, CancellationToken cancellation)
    {
        while (true)
        {
            var connection = await FramedConnection.ConnectAsync(address, _rules, settings.CloseTimeout, time, cancellation).ConfigureAwait(false);
            var (start, isOpen) = (time.GetTimestamp(), false);
            try
            {
                isOpen = await OpenAsync(connection, address, url, form, claim, progress, cancellation).ConfigureAwait(false);
                if (isOpen || key is null || !IsSlow())
                    return isOpen ? connection : null;
            }
            catch (LinkException failure) when (IsSlow() && MayBeLate(failure))
            {
                // The caller's limit ends the attempts.
            }
            finally
            {
                if (!isOpen)
                    connection.Abort();
            }

            bool IsSlow() => time.GetElapsedTime(start) >= SlowHandshake;
        }
    }

    // TLS hides the text of a refusal that arrives in place of the server's hello.
    private static bool MayBeLate(LinkException failure) =>
        !failure.IsAnswer || failure.Status == (int)HttpStatusCode.RequestTimeout
            || failure.Message.Contains("handshake was not complete", StringComparison.Ordinal);

    private async Task<bool> OpenAsync(
        FramedConnection connection, ServerAddress address, Uri? url, Form form, Claim claim, Progress progress, CancellationToken cancellation)
    {
        if (url is { Scheme: "wss" })
        {
            progress.Missing = "accepted the connection but did not complete the TLS handshake";
            await connection.EncryptAsync(address.Host, settings.ConfigureTls, claim.Caller, cancellation).ConfigureAwait(false);
        }

        progress.Missing = "accepted the connection but did not answer the handshake";
        if (form == Form.WebSocket)
            return await UpgradeAsync(connection, WebSocketTo(address, url, claim), cancellation).ConfigureAwait(false);
        return key is null
            ? await HandshakeAsync(connection, Request(connection, form, claim), cancellation).ConfigureAwait(false) is not null
            : await ProveAsync(connection, key, key.Ask(Request(connection, form, claim)), progress, cancellation).ConfigureAwait(false);
    }

    private static async Task<HandshakeResponse?> HandshakeAsync(
        FramedConnection connection, HandshakeRequest request, CancellationToken cancellation)
    {
        await connection.SendRequestAsync(request, cancellation).ConfigureAwait(false);
        while (true)
        {
            var status = HandshakeResponseReader.TryRead(
                connection.Received.Unread, request, HandshakeRequest.DefaultMaxBytes, out var response, out var consumed, out var reason);
            connection.Received.Consume(consumed);
            if (status == ReadStatus.Done)
            {
                connection.IsCshBBrain = response!.IsCshBBrain;
                return response;
            }

            // The worker is behind a web server that accepts only WebSockets.
            if (status == ReadStatus.Violation && request.HeartbeatSeconds is not null && connection.Received.Unread.StartsWith("HTTP/"u8))
                return null;
            if (status == ReadStatus.Violation)
                throw new LinkException($"did not accept the handshake: {reason}") { IsAnswer = true, Status = RefusalStatus.Of(connection.Received.Unread) };
            if (await FillAsync(connection, cancellation).ConfigureAwait(false))
                continue;
            return connection.Received.Unread.IsEmpty ? null : throw new LinkException("closed the connection during the handshake");
        }
    }

    private static async Task<bool> UpgradeAsync(FramedConnection connection, WebSocketRequest request, CancellationToken cancellation)
    {
        await connection.SendRequestAsync(request, cancellation).ConfigureAwait(false);
        while (true)
        {
            var status = WebSocketClientHandshake.TryReadResponse(connection.Received.Unread, request, out var isCshBBrain, out var consumed, out var reason);
            connection.Received.Consume(consumed);
            if (status == ReadStatus.Done)
            {
                (connection.IsWebSocket, connection.IsCshBBrain) = (true, isCshBBrain);
                return true;
            }

            if (status == ReadStatus.Violation)
                throw new LinkException($"did not accept a WebSocket: {reason}") { IsAnswer = true, Status = RefusalStatus.Of(connection.Received.Unread) };
            if (!await FillAsync(connection, cancellation).ConfigureAwait(false))
                return false;
        }
    }

    private static async Task<bool> ProveAsync(
        FramedConnection connection, AccessKey key, HandshakeRequest sent, Progress progress, CancellationToken cancellation)
    {
        progress.Missing = "accepted the connection but did not complete the TLS handshake";
        await connection.EncryptAsync(cancellation).ConfigureAwait(false);
        progress.Missing = "set up TLS but did not answer the handshake";
        if (await HandshakeAsync(connection, sent, cancellation).ConfigureAwait(false) is not { } response)
            return false;
        if (response.Challenge is not { } challenge)
            throw new LinkException("cannot prove that it belongs to the fleet: it has no secret") { IsAnswer = true };
        if (key.Answer(sent, challenge, connection.Binding, out var proof) is not { } proofs)
            throw new LinkException($"does not know the given {key.Scope.ToWord()} secret") { IsAnswer = true };
        var payload = new ArrayBufferWriter<byte>();
        MessageWriter.Write(payload, proof!);
        progress.Missing = "answered the handshake but not the authentication request";
        await connection.SendAsync(Opcode.Text, payload.WrittenSpan, cancellation).ConfigureAwait(false);
        var received = await connection.ReceiveAsync(cancellation).ConfigureAwait(false);
        if (!MessageReader.TryRead(received.Payload.Span, out var message, out _) || message is not Reply { Seq: AccessKey.Seq } reply)
            throw new LinkException("did not answer the authentication request");
        if (!reply.IsDone)
            throw new LinkException($"refused ({reply.Code}): {reply.Msg?.TrimEnd('.')}") { IsAnswer = true };
        if (key.Secrets is { Count: > 1 } secrets)
            await connection.SendAsync(Opcode.Ping, proofs.Announce(secrets), cancellation).ConfigureAwait(false);
        return true;
    }

    private static async Task<bool> FillAsync(FramedConnection connection, CancellationToken cancellation)
    {
        try
        {
            return await connection.FillAsync(cancellation).ConfigureAwait(false);
        }
        catch (LinkException)
        {
            // A peer can reject an unknown handshake with a reset as well as with a close.
            return false;
        }
    }

    private static WebSocketRequest WebSocketTo(ServerAddress address, Uri? url, Claim claim) =>
        new(
            url?.Authority ?? address.ToString(),
            HandshakeKey.Create(),
            Heartbeat.DefaultSeconds,
            claim.Lease)
        {
            Target = url?.PathAndQuery ?? "/",
            Token = claim.Token,
        };

    private static HandshakeRequest Request(FramedConnection connection, Form form, Claim claim)
    {
        var local = connection.Local;
        return form == Form.CshBBrain
            ? new HandshakeRequest(local.Address.ToString(), HandshakeKey.CreateHex(), HandshakeRequest.CshBBrain)
            : new HandshakeRequest(local.ToString(), HandshakeKey.Create(), HandshakeRequest.Clusters, claim.Lease)
            {
                HeartbeatSeconds = form == Form.Worker ? Heartbeat.DefaultSeconds : null,
                Token = claim.Token,
            };
    }
}

/// <summary>Describes a socket error as text that follows the peer's address.</summary>
internal static class SocketErrorText
{
    public const string Unresolved = "is a name that cannot be resolved";

    public static string Of(Exception failure)
    {
        var socket = failure as SocketException ?? failure.InnerException as SocketException;
        return socket?.SocketErrorCode switch
        {
            SocketError.ConnectionRefused => "refuses connections (is the server running, and is this its port?)",
            SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.Shutdown => "broke the connection",
            SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => Unresolved,
            SocketError.HostUnreachable or SocketError.NetworkUnreachable or SocketError.AddressNotAvailable =>
                "cannot be reached over the network",
            SocketError.TimedOut => "does not answer",
            _ => $"is unreachable: {failure.Message.TrimEnd('.')}",
        };
    }
}
