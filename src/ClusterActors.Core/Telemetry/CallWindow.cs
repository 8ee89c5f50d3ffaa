using System.Diagnostics;
using ClusterActors.Protocol.Activity;

namespace ClusterActors.Core.Telemetry;

/// <summary>How a call has ended. The names are the values of the attribute <c>clusteractors.result</c>.</summary>
internal enum CallResult
{
    Success,

    /// <summary>The code has rejected it on purpose.</summary>
    Refused,

    /// <summary>The caller has canceled it, or has left.</summary>
    Canceled,

    Error,
}

/// <summary>
/// Counts calls since the start, and in steps for the last five minutes. It has no timer: a call replaces the outdated step that it
/// falls into, and a reader skips the others. All times are <see cref="Stopwatch"/> timestamps. Thread-safe.
/// </summary>
internal sealed class CallWindow
{
    private sealed class Step(long number)
    {
        public long Number { get; } = number;

        public long Calls { get; set; }

        public long Refused { get; set; }

        public long Errors { get; set; }

        public TimeSpan Longest { get; set; }

        public int[]? Durations { get; set; }
    }

    private const int StepsPerMinute = 60 / Timeline.StepSeconds;
    private const int StepsOfRate = 2;

    private static readonly long StepLength = Timeline.StepSeconds * Stopwatch.Frequency;

    private readonly Lock _lock = new();
    private readonly long[] _totals = new long[(int)CallResult.Error + 1];

    // The timeline shows complete steps, so the one in progress needs a further place.
    private readonly Step?[] _steps = new Step?[Timeline.Steps + 1];

    /// <summary>Returns the number of calls with a result since the start.</summary>
    public long Total(CallResult result) => Volatile.Read(ref _totals[(int)result]);

    /// <summary>Counts a call that has ended, and its duration if that is given.</summary>
    public void Add(long now, CallResult result, TimeSpan? duration = null)
    {
        lock (_lock)
        {
            _totals[(int)result]++;
            var step = StepAt(now);
            step.Calls++;
            if (result == CallResult.Refused)
                step.Refused++;
            else if (result == CallResult.Error)
                step.Errors++;
            if (duration is not { } time)
                return;
            (step.Durations ??= new int[DurationBuckets.Count])[DurationBuckets.Of(time)]++;
            if (time > step.Longest)
                step.Longest = time;
        }
    }

    /// <summary>Counts an error, but no call.</summary>
    public void AddError(long now)
    {
        lock (_lock)
        {
            _totals[(int)CallResult.Error]++;
            StepAt(now).Errors++;
        }
    }

    /// <summary>Returns the figures of the last minute.</summary>
    public CallFigures Read(long now)
    {
        var current = now / StepLength;
        var secondsOfRate = (double)((StepsOfRate * StepLength) + (now % StepLength)) / Stopwatch.Frequency;
        var durations = new Dictionary<int, long>();
        lock (_lock)
        {
            var steps = _steps.OfType<Step>().Where(step => step.Number > current - StepsPerMinute).ToList();
            foreach (var (bucket, calls) in steps.SelectMany(step => (step.Durations ?? []).Index()).Where(bucket => bucket.Item > 0))
                durations[bucket] = durations.GetValueOrDefault(bucket) + calls;
            return new CallFigures(
                steps.Where(step => step.Number >= current - StepsOfRate).Sum(step => step.Calls) / secondsOfRate,
                steps.Sum(step => step.Calls),
                steps.Sum(step => step.Refused),
                steps.Sum(step => step.Errors),
                steps.Select(step => step.Longest.TotalMilliseconds).DefaultIfEmpty().Max(),
                durations);
        }
    }

    public Timeline ReadTimeline(long now)
    {
        var first = (now / StepLength) - Timeline.Steps;
        var timeline = new Timeline(new long[Timeline.Steps], new long[Timeline.Steps]);
        lock (_lock)
        {
            foreach (var step in _steps.OfType<Step>().Where(step => step.Number - first is >= 0 and < Timeline.Steps))
            {
                timeline.Calls[step.Number - first] = step.Calls;
                timeline.Errors[step.Number - first] = step.Errors;
            }
        }

        return timeline;
    }

    private Step StepAt(long now)
    {
        var number = now / StepLength;
        ref var step = ref _steps[number % _steps.Length];
        return step?.Number == number ? step : step = new Step(number);
    }
}
