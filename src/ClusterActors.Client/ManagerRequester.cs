using System.Buffers;
using System.Globalization;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>
/// Sends a request to each manager in turn until one replies, and keeps that connection. While there is no leader, it repeats
/// the round until the request's leader timeout expires.
/// </summary>
internal sealed class ManagerRequester(IReadOnlyList<ServerAddress> managers, ClientSettings settings, TimeProvider time)
{
    private readonly LinkDialer _dialer = new(settings, settings.MaxReplyBytes, time, settings.Key);
    private (ServerAddress Manager, ManagerLink Link)? _current;
    private IReadOnlyList<Protocol.Access.SharedSecret> _secrets = [];

    /// <summary>Sends a request. <paramref name="read"/> converts the reply, or throws if it is a refusal.</summary>
    public async Task<T> AskAsync<T>(ManagerCall call, Func<ManagerReply, T> read, CancellationToken cancellation)
    {
        // The open connection may lead to another manager than the first.
        // It may also have died long ago, which would leave the outcome of a request that is sent once unknown.
        // After a rotation, both sides prove the current secrets on a new one.
        var secrets = settings.Key?.Secrets ?? [];
        if (call.IsFirstManagerOnly || call.IsSentOnce || !secrets.SequenceEqual(_secrets))
            await CloseAsync().ConfigureAwait(false);
        _secrets = secrets;
        var (start, sent) = (time.GetTimestamp(), false);
        var dials = new ManagerDials(_dialer, settings.HandshakeTimeout, call.Timeout, time, cancellation);
        await using var ending = dials.ConfigureAwait(false);
        for (var round = 0; ; round++)
        {
            var search = Begin(call, _current?.Manager);
            while (search.Next is not null)
            {
                var (isReused, limit) = (_current is not null, call.Timeout);
                if (!isReused)
                {
                    (search, var dialed) = await dials.ConnectAsync(search, search.MayFindLeader && time.GetElapsedTime(start) < call.LeaderTimeout)
                        .ConfigureAwait(false);
                    if (dialed is null)
                        continue;
                    _current = (dialed.Manager, new ManagerLink(dialed.Manager, dialed.Connection!));
                    limit -= dialed.Took;
                }

                try
                {
                    var answer = await AskCurrentAsync(call, limit, cancellation).ConfigureAwait(false);
                    if (call.IsFirstManagerOnly || !ManagerSearch.NeedsLeader(answer.Reply))
                        return read(answer);
                    search = search.Redirected(answer);
                    await CloseAsync().ConfigureAwait(false);
                }
                catch (LinkException failure)
                {
                    // A reused connection may have died long ago, which implies nothing about the manager now.
                    var again = call.IsRepeatable && !sent;
                    sent = true;
                    Forget();
                    if (call.IsSentOnce)
                        throw call.Uncertain!(search.Failed(failure.Message).Outcome());
                    if (isReused)
                        search = Begin(call, kept: null);
                    else if (!again)
                        search = search.Failed(failure.Message);
                }
                catch (OperationCanceledException)
                {
                    // A late reply must not be mistaken for the reply to the next request.
                    Forget();
                    throw;
                }
            }

            var left = call.LeaderTimeout - time.GetElapsedTime(start);
            if (!search.MayFindLeader || left <= TimeSpan.Zero)
                throw sent && call.Uncertain is { } uncertain ? uncertain(search.Outcome()) : search.Outcome();
            var pause = LeaderBackoff.Of(round, Random.Shared.NextDouble());
            await Task.Delay(pause < left ? pause : left, time, cancellation).ConfigureAwait(false);
        }
    }

    public async ValueTask CloseAsync()
    {
        var kept = _current;
        _current = null;
        if (kept is { } link)
            await link.Link.CloseAsync().ConfigureAwait(false);
    }

    private ManagerSearch Begin(ManagerCall call, ServerAddress? kept) =>
        ManagerSearch.Start(call.IsFirstManagerOnly ? [managers[0]] : managers, settings.MaxRedirects, kept);

    private async Task<ManagerReply> AskCurrentAsync(ManagerCall call, TimeSpan left, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(left > TimeSpan.Zero ? left : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await _current!.Value.Link.AskAsync(call.Request, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new LinkException(FormattableString.Invariant($"is connected but did not answer within {call.Timeout.TotalSeconds:0.##} s"));
        }
    }

    private void Forget()
    {
        _current?.Link.Abort();
        _current = null;
    }
}

/// <summary>A connection to one manager, with one request in flight at a time (PROTOCOL.md section 3).</summary>
internal sealed class ManagerLink(ServerAddress manager, FramedConnection connection)
{
    private long _lastSeq;

    /// <summary>Sends a request and waits for the reply.</summary>
    /// <exception cref="LinkException">The connection ended, or the peer sent an invalid message.</exception>
    public async Task<ManagerReply> AskAsync(Message request, CancellationToken cancellation)
    {
        if (connection.IsCshBBrain && request is not AllocateRequest { Origin: null })
            return new ManagerReply(manager, Unsupported(), IsCshBBrain: true);

        // A CshBBrain server supports neither seq nor our parameters, and decodes escapes before it splits (section 5).
        var seq = connection.IsCshBBrain ? null : request.Seq ?? (++_lastSeq).ToString(CultureInfo.InvariantCulture);
        await SendAsync(connection.IsCshBBrain ? new AllocateRequest() : request with { Seq = seq }, cancellation).ConfigureAwait(false);
        while (true)
        {
            var received = await connection.ReceiveAsync(cancellation).ConfigureAwait(false);
            if (!received.IsText)
                throw new LinkException("sent a binary message instead of a reply");
            if (ReadCshBBrain(received.Payload.Span) is { } translated)
                return new ManagerReply(manager, translated, IsCshBBrain: true);
            if (!MessageReader.TryRead(received.Payload.Span, out var message, out var refusal))
                await RefuseAsync(refusal, cancellation).ConfigureAwait(false);
            else if (message is not Reply reply)
                await RefuseAsync(Reply.Failed(FailureCode.UnknownAction, "a client does not accept requests") with { Seq = message!.Seq }, cancellation)
                    .ConfigureAwait(false);
            else if (reply.Seq == seq || reply.Seq is null)
                return new ManagerReply(manager, reply, connection.IsCshBBrain);
        }
    }

    /// <summary>Closes the connection with a close handshake.</summary>
    public ValueTask CloseAsync() => connection.DisposeAsync();

    /// <summary>Drops the connection immediately.</summary>
    public void Abort() => connection.Abort();

    private static Reply Unsupported() => Reply.Failed(
        FailureCode.UnknownAction,
        "it is a CshBBrain (Java) server, which supports allocation (action 0) but not views (action 9), allocation by store, or commands. "
            + "Use a ClusterActors manager");

    private static Reply? ReadCshBBrain(ReadOnlySpan<byte> payload)
    {
        if (CshBBrainCompat.TryReadAllocation(payload, out var ip, out var port))
            return Reply.Done(new Parameter("ip", ip), new Parameter("port", port.ToString(CultureInfo.InvariantCulture)));
        return CshBBrainCompat.TryReadFailure(payload, out var reason)
            ? Reply.Failed(FailureCode.Internal, $"{reason} (a CshBBrain manager replies this to an allocation when no server reports to it)")
            : null;
    }

    private Task RefuseAsync(Reply? refusal, CancellationToken cancellation) =>
        refusal is null ? throw new LinkException("sent a reply that cannot be read") : SendAsync(refusal, cancellation);

    private Task SendAsync(Message message, CancellationToken cancellation)
    {
        var payload = new ArrayBufferWriter<byte>();
        MessageWriter.Write(payload, message);
        return connection.SendAsync(Opcode.Text, payload.WrittenSpan, cancellation);
    }
}
