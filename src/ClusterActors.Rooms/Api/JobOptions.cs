namespace ClusterActors.Rooms;

/// <summary>The policy of one type of job. Set it with <c>services.AddRoomJob&lt;TJob&gt;(job => ...)</c>, the same on every instance.</summary>
public sealed class JobOptions
{
    private static readonly TimeSpan MinTime = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan MaxTime = TimeSpan.FromDays(30);

    /// <summary>How many attempts may fail before the job is given up, at least 1.</summary>
    /// <remarks>The default is <see cref="RoomOptions.MaxJobFailures"/>, or no limit if you set <see cref="RetryFor"/>.</remarks>
    public int? MaxFailures { get; set; }

    /// <summary>How long to retry after the first failure, 1 ms to 30 days. The next failure after that gives the job up. The default is no limit.</summary>
    public TimeSpan? RetryFor { get; set; }

    /// <summary>The pause after the first failure, 1 ms to 30 days. It doubles with each further failure. The default is 1 second.</summary>
    public TimeSpan FirstRetryDelay { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest pause, from <see cref="FirstRetryDelay"/> to 30 days. The default is 5 minutes, or the first pause if that is longer.</summary>
    public TimeSpan MaxRetryDelay
    {
        get => field == default ? TimeSpan.FromTicks(Math.Max(FirstRetryDelay.Ticks, 5 * TimeSpan.TicksPerMinute)) : field;
        set;
    }

    /// <summary>How long one attempt may run, 1 ms to 30 days. Then its token is cancelled, and it counts as a failure. The default is no limit.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>How many of these jobs run on one instance at a time, at least 1. By default only <see cref="RoomOptions.MaxRunningJobs"/> applies.</summary>
    public int? MaxRunning { get; set; }

    /// <summary>How many set-aside jobs of one name a room keeps, at least 0. It drops the older ones. By default it keeps all.</summary>
    /// <remarks>Use 0 for work that is useless later, such as an answer in a chat.</remarks>
    public int? MaxSetAside { get; set; }

    /// <summary>Returns these options.</summary>
    /// <param name="owner">Names the job or the schedule in an error.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal JobOptions Checked(string owner)
    {
        string?[] problems =
        [
            Check(nameof(MaxFailures), MaxFailures, 1, int.MaxValue),
            Check(nameof(RetryFor), RetryFor, MinTime, MaxTime),
            Check(nameof(FirstRetryDelay), FirstRetryDelay, MinTime, MaxTime) ?? Check(nameof(MaxRetryDelay), MaxRetryDelay, FirstRetryDelay, MaxTime),
            Check(nameof(Timeout), Timeout, MinTime, MaxTime),
            Check(nameof(MaxRunning), MaxRunning, 1, int.MaxValue),
            Check(nameof(MaxSetAside), MaxSetAside, 0, int.MaxValue),
        ];
        return string.Join(' ', problems.OfType<string>()) is { Length: > 0 } text
            ? throw new ArgumentException($"The options of {owner} are invalid. {text}")
            : this;
    }

    private static string? Check<T>(string name, T? value, T min, T max)
        where T : struct, IComparable<T> =>
        value is { } set && (set.CompareTo(min) < 0 || set.CompareTo(max) > 0)
            ? FormattableString.Invariant($"JobOptions.{name} is {set}; it must be from {min} to {max}.")
            : null;
}

/// <summary>Throw it from a job to give the job up without a retry, for example because its input is invalid.</summary>
/// <param name="message">Why another attempt would not help.</param>
/// <param name="innerException">The cause, if there is one.</param>
public sealed class PermanentJobException(string message, Exception? innerException = null) : Exception(message, innerException);
