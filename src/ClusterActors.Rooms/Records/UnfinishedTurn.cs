using System.Collections.Immutable;

namespace ClusterActors.Rooms.Records;

/// <summary>
/// An alarm, a one-way call or a failure handler whose runs have begun and not ended, so that it may have killed their processes.
/// The names of all members are part of the stored format.
/// </summary>
/// <param name="Runs">The number of those runs.</param>
/// <param name="At">When the last one began or, during a pause, when the next may begin. In Unix milliseconds.</param>
/// <param name="IsPaused">Whether the end of the last run has been noticed.</param>
internal sealed record UnfinishedTurn(int Runs, long At, bool IsPaused = false)
{
    /// <summary>After this many runs, the turn is given up. Its first run was not counted, because nothing made it a suspect.</summary>
    public const int MaxCrashes = 5;

    public const string Problem = "Its process has ended each time that it ran.";

    // The work of an entry can disappear without running, for example when the room cancels the alarm.
    private const long Lifetime = TimeSpan.MillisecondsPerDay;
    private const int MaxCount = 100;

    public static ImmutableDictionary<string, UnfinishedTurn> None { get; } = ImmutableDictionary.Create<string, UnfinishedTurn>(StringComparer.Ordinal);

    /// <summary>Returns the key of an alarm's turn, which also names the alarm for an operator.</summary>
    public static string KeyOfAlarm(string name) => $"alarm:{name}";

    /// <summary>Counts a further run of a turn, and forgets old turns.</summary>
    public static ImmutableDictionary<string, UnfinishedTurn> Begun(ImmutableDictionary<string, UnfinishedTurn> turns, string key, long now)
    {
        var old = turns.OrderByDescending(turn => turn.Value.At).Where((turn, index) => index >= MaxCount - 1 || turn.Value.At < now - Lifetime);
        return turns.RemoveRange(old.Select(turn => turn.Key)).SetItem(key, new UnfinishedTurn((turns.GetValueOrDefault(key)?.Runs ?? 0) + 1, now));
    }

    /// <summary>Begins the pause after a crash.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="jitter">From 0 to 1. It separates the turns that were running during the same crash.</param>
    public UnfinishedTurn Paused(long now, double jitter) => this with { At = now + (long)(RoomRecord.RetryDelay(Runs - 1) * (1 + jitter)), IsPaused = true };
}
