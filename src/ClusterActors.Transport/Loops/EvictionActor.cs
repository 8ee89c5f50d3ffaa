using System.Collections.Immutable;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Transport.Loops;

/// <summary>
/// Closes the heaviest connections when a total memory limit is exceeded, until an eighth of the limit is free. States:
/// Watching (until the limit is exceeded) and Weighing (until every lane has reported, or a timeout).
/// </summary>
internal sealed class EvictionActor : UntypedActor, IWithTimers
{
    /// <summary>Requests a lane's pending output or incomplete input. The reply is <see cref="MemoryMeasured"/>.</summary>
    public sealed record MeasureMemory(bool IsOutput) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The connections of a lane that use memory.</summary>
    public sealed record MemoryMeasured(IReadOnlyList<Candidate> Candidates) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The memory use of one connection.</summary>
    /// <param name="Connection">The connection.</param>
    /// <param name="Bytes">The bytes that closing it frees.</param>
    /// <param name="Shared">Its pending shared output, which is freed when the last connection that needs it closes.</param>
    /// <param name="Weight">The connection with the highest weight is closed first.</param>
    public readonly record struct Candidate(Connection? Connection, long Bytes, long Shared, double Weight);

    private sealed record WeighTimedOut : INoSerializationVerificationNeeded
    {
        public static WeighTimedOut Instance { get; } = new();
    }

    private sealed record WatchAgain : INoSerializationVerificationNeeded
    {
        public static WatchAgain Instance { get; } = new();
    }

    private sealed record MinuteOver : INoSerializationVerificationNeeded
    {
        public static MinuteOver Instance { get; } = new();
    }

    private const int PartFreed = 8;

    // A loop that has not replied by then is blocked by a handler. Eviction proceeds without it.
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(1);

    // Gives connections that are not blocked time to free their memory.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LoopGroup _group;
    private readonly bool _isOutput;
    private readonly MemoryTotal _total;
    private readonly List<Candidate> _candidates = [];
    private int _unanswered;
    private long _heldWhenAsked;
    private int _closed;

    public EvictionActor(LoopGroup group, bool isOutput)
    {
        _group = group;
        _isOutput = isOutput;
        _total = isOutput ? group.Output : group.Input;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(LoopGroup group, bool isOutput) => Akka.Actor.Props.Create(() => new EvictionActor(group, isOutput));

    /// <summary>Chooses the connections to close, given the total bytes in use and their limit.</summary>
    public static ImmutableArray<Candidate> Choose(IEnumerable<Candidate> candidates, long held, int limit)
    {
        var chosen = ImmutableArray.CreateBuilder<Candidate>();
        if (held <= limit)
            return [];
        var ordered = candidates.OrderByDescending(candidate => candidate.Weight).ToList();
        var shared = ordered.Count == 0 ? 0 : ordered.Max(candidate => candidate.Shared);
        var tooMuch = held - (limit - (limit / PartFreed));
        foreach (var candidate in ordered)
        {
            // Shared output is freed once no remaining connection needs it, and the remaining ones have read further.
            if (tooMuch <= shared - candidate.Shared)
                break;
            chosen.Add(candidate);
            tooMuch -= candidate.Bytes;
        }

        return chosen.ToImmutable();
    }

    protected override void PreStart() => _total.Watch(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case MemoryTotal.Exceeded:
                _heldWhenAsked = _total.Held;
                _unanswered = _group.AskLanes(new MeasureMemory(_isOutput), Self);
                Timers.StartSingleTimer(nameof(WeighTimedOut), WeighTimedOut.Instance, ReplyTimeout);
                break;
            case MemoryMeasured weighed when _unanswered > 0:
                _candidates.AddRange(weighed.Candidates);
                if (--_unanswered == 0)
                    Evict();
                break;
            case WeighTimedOut when _unanswered > 0:
                Evict();
                break;
            case MemoryMeasured or WeighTimedOut:
                break;
            case WatchAgain:
                _total.Watch(Self);
                break;
            case MinuteOver:
                LogEvictions();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Evict()
    {
        // Do not evict for memory that was added since the lanes were queried, or that is already being freed.
        var held = _isOutput ? Math.Min(_heldWhenAsked, _total.Held) : _candidates.Sum(candidate => candidate.Bytes);
        var chosen = Choose(_candidates, held, _total.Limit);
        foreach (var (connection, _, _, _) in chosen)
            connection!.Post(new ActionRunnable(() => connection.Evict(_isOutput)));
        _closed += chosen.Length;
        _unanswered = 0;
        _candidates.Clear();
        Timers.Cancel(nameof(WeighTimedOut));
        if (!Timers.IsTimerActive(nameof(MinuteOver)))
            LogEvictions();
        Timers.StartSingleTimer(nameof(WatchAgain), WatchAgain.Instance, Pause);
    }

    // Thousands may be evicted together, so log the first eviction immediately and then once a minute.
    private void LogEvictions()
    {
        if (_closed == 0)
            return;
        if (_isOutput)
        {
            _log.Warning(
                "Closed {Count} connections that read too slowly: total pending output exceeded connection.totalOutputLimit ({Limit} bytes)",
                _closed, _total.Limit);
        }
        else
        {
            _log.Warning(
                "Closed {Count} connections with incomplete messages: total buffered input exceeded connection.totalInputLimit ({Limit} bytes)",
                _closed, _total.Limit);
        }

        _closed = 0;
        Timers.StartSingleTimer(nameof(MinuteOver), MinuteOver.Instance, TimeSpan.FromMinutes(1));
    }
}
