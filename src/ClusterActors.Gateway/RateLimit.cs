using Akka.Actor;
using Akka.Event;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Gateway;

/// <summary>
/// A token bucket. Its state is one timestamp, the time at which it is full again (the generic cell rate algorithm), so
/// threads can share it without a lock. The state of a new bucket is 0.
/// </summary>
internal sealed class RateLimit
{
    private readonly int _perSecond;
    private readonly long _frequency;
    private readonly long _capacity;
    private readonly long _portion;

    /// <param name="perSecond">Tokens per second, at least 1.</param>
    /// <param name="burst">The time in which an empty bucket fills. It holds at least one token.</param>
    /// <param name="frequency">Clock ticks per second.</param>
    public RateLimit(int perSecond, TimeSpan burst, long frequency)
    {
        _perSecond = perSecond;
        _frequency = frequency;
        _capacity = Math.Max((long)(burst.TotalSeconds * frequency), TimeOf(1));

        // A quarter of a second's worth, and no more than a quarter of the burst, so that nothing is lost by waiting for it.
        _portion = Math.Max(Math.Min(_capacity, frequency) / 4, TimeOf(1));
    }

    /// <summary>Whether a bucket holds a token.</summary>
    public bool HasToken(long fullAt, long now) => fullAt - now <= _capacity - TimeOf(1);

    /// <summary>Takes tokens from a bucket. It may go into debt, which later callers wait for.</summary>
    /// <returns>When it is full again.</returns>
    public long Take(long fullAt, int tokens, long now) => Math.Max(fullAt, now) + TimeOf(tokens);

    /// <summary>Returns the time it takes to refill this many tokens.</summary>
    public long TimeOf(int tokens) => Math.Max(1, tokens * _frequency / _perSecond);

    /// <summary>
    /// Returns how long to wait at an empty bucket. It waits for several tokens to amortize the cost of a pause.
    /// </summary>
    public long PauseOf(long fullAt, long now) => HasToken(fullAt, now) ? 0 : fullAt - now - _capacity + _portion;
}

/// <summary>How fast each client may be read.</summary>
/// <param name="Messages">The limit on frames; null for none.</param>
/// <param name="Bytes">The limit on decompressed bytes, including frame headers; null for none.</param>
/// <param name="Time">The clock.</param>
internal sealed record ReadLimits(RateLimit? Messages, RateLimit? Bytes, TimeProvider Time);

/// <summary>
/// Enforces the rate limits of one connection by pausing reads, so that TCP slows the peer down. A message of any length
/// is accepted whole, and the pause after it is correspondingly longer.
/// </summary>
/// <param name="limits">The limits.</param>
/// <param name="reader">The actor of the connection: gets <see cref="Refilled"/> after a pause.</param>
internal sealed class ReadThrottle(ReadLimits limits, IActorRef reader) : IDisposable
{
    /// <summary>The peer may send again.</summary>
    public sealed record Refilled : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private long _messagesFullAt;
    private long _bytesFullAt;
    private long _sinceMessage;
    private ITimer? _timer;

    /// <summary>Whether nothing more is to be read until <see cref="Refilled"/>.</summary>
    public bool IsExhausted { get; private set; }

    /// <summary>Counts received input.</summary>
    /// <param name="kind">The kind of frame.</param>
    /// <param name="bytes">The bytes consumed.</param>
    /// <param name="payload">The length of the message that this input completes.</param>
    public void Count(FrameEventKind kind, int bytes, int payload)
    {
        if (bytes == 0)
            return;
        var now = limits.Time.GetTimestamp();
        var pause = 0L;
        if (limits.Bytes is { } ofBytes)
        {
            // A compressed message counts with its decompressed size, because it costs as much to process.
            _sinceMessage += bytes;
            var inflated = (int)Math.Max(0, payload - _sinceMessage);
            if (kind is FrameEventKind.Text or FrameEventKind.Binary)
                _sinceMessage = 0;
            _bytesFullAt = ofBytes.Take(_bytesFullAt, bytes + inflated, now);
            pause = ofBytes.PauseOf(_bytesFullAt, now);
        }

        // Fragments count with the last one of their message.
        if (limits.Messages is { } ofMessages && kind != FrameEventKind.NeedMore)
        {
            _messagesFullAt = ofMessages.Take(_messagesFullAt, 1, now);
            pause = Math.Max(pause, ofMessages.PauseOf(_messagesFullAt, now));
        }

        if (pause > 0)
            Pause(limits.Time.GetElapsedTime(0, pause));
    }

    /// <summary>The pause is over.</summary>
    public void Refill() => IsExhausted = false;

    public void Dispose() => _timer?.Dispose();

    private void Pause(TimeSpan time)
    {
        IsExhausted = true;
        _timer ??= limits.Time.CreateTimer(
            static actor => ((IActorRef)actor!).Tell(new Refilled(), ActorRefs.NoSender), reader, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        // Timers count whole milliseconds. Round up so that this one does not fire early.
        _timer.Change(time + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
    }
}
