using System.Buffers;
using System.Globalization;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>
/// Sends a request to each manager in turn until one replies, and keeps that connection. While there is no leader, it repeats
/// the round until the request's leader timeout expires.
/// </summary>
internal sealed class ManagerTalk(IReadOnlyList<ServerAddress> managers, ClientSettings settings, TimeProvider time)
{
    private readonly LinkDialer _dialer = new(settings, settings.MaxReplyBytes, time, settings.Key);
    private (ServerAddress Manager, ManagerLink Link)? _kept;

    /// <summary>Sends a request. <paramref name="read"/> converts the reply, or throws if it is a refusal.</summary>
    public async Task<T> AskAsync<T>(Question question, Func<ManagerAnswer, T> read, CancellationToken cancellation)
    {
        // The open connection may lead to another manager than the first.
        if (question.StaysWithFirst)
            await CloseAsync();
        var (start, sent) = (time.GetTimestamp(), false);
        await using var dials = new ManagerDials(_dialer, settings.HandshakeTimeout, question.Timeout, time, cancellation);
        for (var round = 0; ; round++)
        {
            var search = Begin(question, _kept?.Manager);
            while (search.Next is not null)
            {
                var (wasKept, limit) = (_kept is not null, question.Timeout);
                if (!wasKept)
                {
                    (search, var dialed) = await dials.ConnectAsync(search, search.MayFindHolder && time.GetElapsedTime(start) < question.Patience);
                    if (dialed is null)
                        continue;
                    _kept = (dialed.Manager, new ManagerLink(dialed.Manager, dialed.Connection!));
                    limit -= dialed.Took;
                }

                try
                {
                    var answer = await AskKeptAsync(question, limit, cancellation);
                    if (question.StaysWithFirst || !ManagerSearch.IsForHolder(answer.Reply))
                        return read(answer);
                    search = search.Redirected(answer);
                    await CloseAsync();
                }
                catch (LinkException failure)
                {
                    // A reused connection may have died long ago, which implies nothing about the manager now.
                    var again = question.IsRepeatable && !sent;
                    sent = true;
                    Forget();
                    if (wasKept)
                        search = Begin(question, kept: null);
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

            var left = question.Patience - time.GetElapsedTime(start);
            if (!search.MayFindHolder || left <= TimeSpan.Zero)
                throw sent && question.Uncertain is { } uncertain ? uncertain(search.Outcome()) : search.Outcome();
            var pause = HolderPause.Of(round, Random.Shared.NextDouble());
            await Task.Delay(pause < left ? pause : left, time, cancellation);
        }
    }

    public async ValueTask CloseAsync()
    {
        var kept = _kept;
        _kept = null;
        if (kept is { } link)
            await link.Link.CloseAsync();
    }

    private ManagerSearch Begin(Question question, ServerAddress? kept) =>
        ManagerSearch.Start(question.StaysWithFirst ? [managers[0]] : managers, settings.MaxRedirects, kept);

    private async Task<ManagerAnswer> AskKeptAsync(Question question, TimeSpan left, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(left > TimeSpan.Zero ? left : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await _kept!.Value.Link.AskAsync(question.Request, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new LinkException(FormattableString.Invariant($"is connected but did not answer within {question.Timeout.TotalSeconds:0.##} s"));
        }
    }

    private void Forget()
    {
        _kept?.Link.Abort();
        _kept = null;
    }
}

/// <summary>A connection to one manager, with one request in flight at a time (PROTOCOL.md section 3).</summary>
internal sealed class ManagerLink(ServerAddress manager, FramedConnection connection)
{
    private long _lastSeq;

    /// <summary>Sends a request and waits for the reply.</summary>
    /// <exception cref="LinkException">The connection ended, or the peer sent an invalid message.</exception>
    public async Task<ManagerAnswer> AskAsync(Message request, CancellationToken cancellation)
    {
        if (connection.IsCshBBrain && request is not AllocateRequest { Origin: null })
            return new ManagerAnswer(manager, Unanswerable(), IsCshBBrain: true);

        // A CshBBrain server supports neither seq nor our parameters, and decodes escapes before it splits (section 5).
        var seq = connection.IsCshBBrain ? null : request.Seq ?? (++_lastSeq).ToString(CultureInfo.InvariantCulture);
        await SendAsync(connection.IsCshBBrain ? new AllocateRequest() : request with { Seq = seq }, cancellation);
        while (true)
        {
            var received = await connection.ReceiveAsync(cancellation);
            if (!received.IsText)
                throw new LinkException("sent a binary message instead of a reply");
            if (ReadCshBBrain(received.Payload.Span) is { } translated)
                return new ManagerAnswer(manager, translated, IsCshBBrain: true);
            if (!MessageReader.TryRead(received.Payload.Span, out var message, out var refusal))
                await RefuseAsync(refusal, cancellation);
            else if (message is not Reply reply)
                await RefuseAsync(Reply.Failed(FailureCode.UnknownAction, "a client does not accept requests") with { Seq = message!.Seq }, cancellation);
            else if (reply.Seq == seq || reply.Seq is null)
                return new ManagerAnswer(manager, reply, connection.IsCshBBrain);
        }
    }

    /// <summary>Closes the connection with a close handshake.</summary>
    public ValueTask CloseAsync() => connection.DisposeAsync();

    /// <summary>Drops the connection immediately.</summary>
    public void Abort() => connection.Abort();

    private static Reply Unanswerable() => Reply.Failed(
        FailureCode.UnknownAction,
        "it is a CshBBrain (Java) server, which supports allocation (action 0) but not views (action 9), allocation by store, or commands. Use a ClusterActors manager");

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
