using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// The requests for one worker that it has not answered yet (PROTOCOL.md section 4.11). Questions are sent at most once.
/// Numbered requests stay until the worker confirms them; those that have to be dropped are replaced by a
/// <see cref="GapNotice"/>. The queue performs no I/O and is used by one actor.
/// </summary>
internal sealed class ExchangeQueue(QueueOptions options)
{
    /// <summary>A request on the current link.</summary>
    private readonly record struct InFlight(long Seq, QueuedExchange Exchange);

    /// <summary>How many requests may be unanswered on a link.</summary>
    public const int Window = ExchangeLinkCommands.Window;

    /// <summary>A worker that confirms nothing for this long no longer slows senders down.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(5);

    private const int MaxQuestions = 4096;
    private const long MaxQuestionBytes = 16 * 1024 * 1024;

    private readonly LinkedList<QueuedExchange> _waiting = [];
    private readonly LinkedList<QueuedExchange> _urgent = [];
    private readonly List<InFlight> _inFlight = [];
    private GapNotice? _gap;
    private int _numberedInFlight;
    private int _questions;
    private long _questionBytes;
    private long _lastSeq;
    private TimeSpan _confirmedAt;

    /// <summary>The number of the newest numbered request.</summary>
    public long LastNumber { get; private set; }

    /// <summary>Approximate memory use of the unconfirmed numbered requests, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether the worker is unreachable or has stopped confirming. The queue then holds no sender's budget.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>Whether no further question is accepted.</summary>
    public bool IsFull => _questions >= MaxQuestions || _questionBytes >= MaxQuestionBytes;

    /// <summary>Whether a question waits to be sent.</summary>
    public bool HasQuestions => _questions > 0;

    /// <summary>Whether nothing waits or is in flight.</summary>
    public bool IsEmpty => _gap is null && _waiting.Count == 0 && _urgent.Count == 0 && _inFlight.TrueForAll(each => each.Exchange.IsAbandoned);

    /// <summary>The last request, if it is numbered and has never been sent. More messages may be added to it.</summary>
    public NumberedExchange? OpenTail => _waiting.Last?.Value is NumberedExchange { WasSent: false } tail ? tail : null;

    /// <summary>The oldest unconfirmed numbered request, or the notice that replaced it.</summary>
    public NumberedExchange? Oldest => _gap ?? Unconfirmed.FirstOrDefault();

    /// <summary>The unconfirmed numbered requests, oldest first.</summary>
    public IEnumerable<NumberedExchange> Unconfirmed => _inFlight.Select(each => each.Exchange).Concat(_waiting)
        .OfType<NumberedExchange>()
        .Where(each => !each.IsAbandoned && each is not GapNotice);

    /// <summary>Adds a question. An urgent one overtakes the numbered requests.</summary>
    public void Add(QueuedQuestion question, bool isUrgent)
    {
        (isUrgent ? _urgent : _waiting).AddLast(question);
        _questions++;
        _questionBytes += question.Bytes;
    }

    /// <summary>Adds a request and gives it the next number.</summary>
    public void Add(NumberedExchange exchange, TimeSpan now)
    {
        (exchange.Number, exchange.FirstAt, exchange.LastAt) = (++LastNumber, now, now);
        _waiting.AddLast(exchange);
        Bytes += exchange.Weight;
        if (IsStalled)
            exchange.Release();
    }

    /// <summary>Accounts for a message that was added to <see cref="OpenTail"/>.</summary>
    public void Extend(NumberedExchange tail, int weight, TimeSpan now)
    {
        tail.LastAt = now;
        Bytes += weight;
    }

    /// <summary>Starts the queue with a notice that anything sent after a given time may be missing.</summary>
    public void AddGap(TimeSpan since)
    {
        _gap = options.CreateGapNotice();
        (_gap.Number, _gap.FirstAt, _gap.LastAt) = (++LastNumber, since, since);
        _gap.Include(null);
    }

    /// <summary>Starts the queue with copies of the numbered requests of another queue.</summary>
    public void CopyFrom(ExchangeQueue other, TimeSpan now)
    {
        // The worker has not been silent while these requests waited elsewhere.
        _confirmedAt = now;
        if (other._gap is { } gap)
        {
            _gap?.Include(gap);
            _gap ??= (GapNotice)CopyOf(gap);

            // A worker that has restarted discards a notice that is older than its process.
            if (gap.LastAt > _gap.LastAt)
                _gap.LastAt = gap.LastAt;
        }

        foreach (var exchange in other.Unconfirmed)
            _waiting.AddLast(CopyOf(exchange));
        Bytes += other.Bytes;
    }

    /// <summary>Takes the next request that the window allows.</summary>
    /// <returns>Its sequence number on the link and the request; <see langword="null"/> if there is none.</returns>
    public (long Seq, ExchangeRequest Request)? Next(TimeSpan now)
    {
        if (_inFlight.Count >= Window || TakeNext() is not { } exchange)
            return null;
        _inFlight.Add(new InFlight(++_lastSeq, exchange));
        var request = exchange.ToRequest(now);
        if (exchange is not NumberedExchange numbered)
        {
            Uncount((QueuedQuestion)exchange);
            return (_lastSeq, request);
        }

        _numberedInFlight++;
        request = request with
        {
            Number = numbered.Number,
            Age = (long)(now - numbered.LastAt).TotalMilliseconds,
            IsResent = numbered.WasSent && numbered is not GapNotice,
        };
        numbered.WasSent = true;
        return (_lastSeq, request);
    }

    /// <summary>Finds a request in flight.</summary>
    public QueuedExchange? Find(long seq) => IndexOf(seq) is >= 0 and var index ? _inFlight[index].Exchange : null;

    /// <summary>Removes a request that the worker has answered.</summary>
    public void Complete(long seq, TimeSpan now)
    {
        var index = IndexOf(seq);
        var exchange = _inFlight[index].Exchange;
        _inFlight.RemoveAt(index);
        if (exchange is not NumberedExchange numbered)
            return;
        _numberedInFlight--;
        (_confirmedAt, IsStalled) = (now, false);
        if (numbered == _gap)
            _gap = null;
        if (!numbered.IsAbandoned)
            Uncount(numbered);
    }

    /// <summary>A link has opened: the worker gets a new chance to confirm.</summary>
    public void Connected() => IsStalled &= Oldest is not null;

    /// <summary>The link has ended. Its numbered requests return to the front of the queue.</summary>
    /// <returns>The questions that were in flight.</returns>
    public List<QueuedQuestion> Disconnected()
    {
        var open = _inFlight.Select(each => each.Exchange).Where(each => !each.IsAbandoned).ToList();
        foreach (var exchange in open.Where(each => each is NumberedExchange and not GapNotice).Reverse())
            _waiting.AddFirst(exchange);
        _inFlight.Clear();
        _numberedInFlight = 0;
        _gap?.WasSent = false;
        return [.. open.OfType<QueuedQuestion>()];
    }

    /// <summary>Releases the senders, because the worker cannot be reached or does not confirm.</summary>
    public void Stall()
    {
        if (IsStalled)
            return;
        IsStalled = true;
        foreach (var exchange in Unconfirmed)
            exchange.Release();
    }

    /// <summary>Removes the unsent questions that are due at or before a time.</summary>
    public List<QueuedQuestion> RemoveUnsent(TimeSpan dueBy)
    {
        List<QueuedQuestion> removed = [];
        var unseen = _questions;
        foreach (var list in (ReadOnlySpan<LinkedList<QueuedExchange>>)[_urgent, _waiting])
        {
            for (var node = list.First; node is not null && unseen > 0;)
            {
                (var current, node) = (node, node.Next);
                if (current.Value is not QueuedQuestion question)
                    continue;
                unseen--;
                if (question.Due > dueBy)
                    continue;
                list.Remove(current);
                Uncount(question);
                removed.Add(question);
            }
        }

        return removed;
    }

    /// <summary>Abandons the questions in flight that have timed out.</summary>
    public List<QueuedQuestion> AbandonLate(TimeSpan now)
    {
        var late = _inFlight.Select(each => each.Exchange).OfType<QueuedQuestion>().Where(each => !each.IsAbandoned && each.Due <= now).ToList();
        foreach (var question in late)
            question.IsAbandoned = true;
        return late;
    }

    /// <summary>Detects a stall, and drops what a stalled worker has left unconfirmed for too long or beyond the memory limit.</summary>
    /// <returns>How many messages were dropped.</returns>
    public int Trim(TimeSpan now)
    {
        if (Oldest is { } first && SilentFor(first, now) >= StallTimeout)
            Stall();
        var dropped = 0;
        while (IsStalled && Unconfirmed.FirstOrDefault() is { } oldest && (Bytes > options.ResendMemory || SilentFor(oldest, now) >= options.ResendTimeout))
            dropped += Drop(oldest);
        return dropped;
    }

    /// <summary>Replaces the numbered requests that were queued before a time by a notice.</summary>
    public void DropBefore(TimeSpan time)
    {
        while (Unconfirmed.FirstOrDefault() is { } oldest && oldest.LastAt < time)
            Drop(oldest);
    }

    /// <summary>Removes all numbered requests without leaving a notice.</summary>
    public List<NumberedExchange> RemoveNumbered()
    {
        var all = Unconfirmed.ToList();
        foreach (var exchange in all)
            Remove(exchange);
        _gap?.IsAbandoned = true;
        _gap = null;
        return all;
    }

    private NumberedExchange CopyOf(NumberedExchange exchange)
    {
        var copy = exchange.Copy();
        (copy.Number, copy.FirstAt, copy.LastAt) = (++LastNumber, exchange.FirstAt, exchange.LastAt);
        return copy;
    }

    private TimeSpan SilentFor(NumberedExchange exchange, TimeSpan now) => now - (exchange.FirstAt > _confirmedAt ? exchange.FirstAt : _confirmedAt);

    private int IndexOf(long seq)
    {
        var index = 0;
        while (index < _inFlight.Count && _inFlight[index].Seq != seq)
            index++;
        return index < _inFlight.Count ? index : -1;
    }

    private QueuedExchange? TakeNext()
    {
        // Urgent questions leave room for numbered requests, because the peer's reply may wait for those.
        if (_urgent.Count > 0 && _inFlight.Count - _numberedInFlight < Window - options.NumberedWindow)
            return TakeFirst(_urgent);
        var mayNumber = _numberedInFlight < options.NumberedWindow;
        if (_gap is { WasSent: false })
            return mayNumber ? _gap : null;
        return _waiting.First is { } first && (mayNumber || first.Value is QueuedQuestion) ? TakeFirst(_waiting) : null;

        static QueuedExchange TakeFirst(LinkedList<QueuedExchange> list)
        {
            var first = list.First!.Value;
            list.RemoveFirst();
            return first;
        }
    }

    private int Drop(NumberedExchange oldest)
    {
        Remove(oldest);
        if (_gap is not { WasSent: false })
        {
            // A notice in flight covers less than the new one, so its reply must not clear the gap.
            var earlier = _gap;
            earlier?.IsAbandoned = true;
            _gap = (GapNotice?)earlier?.Copy() ?? options.CreateGapNotice();
            _gap.FirstAt = (earlier ?? oldest).FirstAt;
        }

        (_gap.Number, _gap.LastAt) = (oldest.Number, oldest.LastAt);
        _gap.Include(oldest);
        return oldest.Count;
    }

    private void Remove(NumberedExchange exchange)
    {
        exchange.IsAbandoned = true;
        if (!_inFlight.Exists(each => each.Exchange == exchange))
            _waiting.Remove(exchange);
        Uncount(exchange);
    }

    private void Uncount(NumberedExchange exchange)
    {
        Bytes -= exchange.Weight;
        exchange.Release();
    }

    private void Uncount(QueuedQuestion question)
    {
        _questions--;
        _questionBytes -= question.Bytes;
    }
}

/// <summary>The limits of an <see cref="ExchangeQueue"/>.</summary>
/// <param name="NumberedWindow">How many numbered requests may be in flight.</param>
/// <param name="ResendTimeout">How long requests are held for a worker that confirms nothing.</param>
/// <param name="ResendMemory">How many bytes are held for such a worker.</param>
/// <param name="CreateGapNotice">Creates the notice that replaces dropped requests.</param>
internal sealed record QueueOptions(int NumberedWindow, TimeSpan ResendTimeout, long ResendMemory, Func<GapNotice> CreateGapNotice);
