using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Records;

/// <summary>Takes back the times that a room has stored under a clock that was ahead.</summary>
/// <remarks>
/// No pause is longer than its limit, so one that ends further in the future has begun at a wrong time. The alarms that the room's code has set
/// stay, because any time can be right for them. <see cref="Storage.ForgottenCalls"/> corrects the times by which a room refuses old requests.
/// </remarks>
internal static class ClockCorrection
{
    /// <summary>No pause that a room chooses by itself has more milliseconds.</summary>
    public const long LongestPause = RoomRecord.MaxRetryDelay + Tolerances.ClockSkew;

    /// <summary>Returns the record without such times. It returns the same object if it has none.</summary>
    /// <param name="record">The record.</param>
    /// <param name="now">The current time.</param>
    /// <param name="longestPauseOf">Returns the longest pause that the options of a job allow, in milliseconds.</param>
    public static RoomRecord Apply(RoomRecord record, long now, Func<Job, long> longestPauseOf)
    {
        if (!record.NeedsWake && record.Unfinished.IsEmpty)
            return record;
        var corrected = record;
        var latest = now + LongestPause;
        foreach (var call in record.Relations.Outgoing.Where(call => call.RetryAt > latest))
            corrected = corrected with { Relations = corrected.Relations.WithFailed(call, call with { RetryAt = now }) };

        // The pause after a crash postpones the alarm too.
        foreach (var (name, alarm) in record.Alarms.Where(alarm => alarm.Value is { IsSetAside: false } && alarm.Value.Due > latest))
        {
            if (alarm.Failures > 0 || record.Unfinished.GetValueOrDefault(UnfinishedTurn.KeyOfAlarm(name))?.At == alarm.Due)
                corrected = corrected with { Alarms = corrected.Alarms.SetItem(name, alarm with { Due = now }) };
        }

        foreach (var (key, turn) in record.Unfinished.Where(turn => turn.Value.At > latest))
            corrected = corrected with { Unfinished = corrected.Unfinished.SetItem(key, turn with { At = now }) };
        foreach (var (name, job) in record.Jobs.Where(job => !job.Value.IsGivenUp && job.Value.RetryAt > latest))
        {
            if (job.RetryAt - now - Tolerances.ClockSkew > longestPauseOf(job))
                corrected = corrected with { Jobs = corrected.Jobs.SetItem(name, job with { RetryAt = now, FailingSince = Math.Min(job.FailingSince, now) }) };
        }

        if (record.Tables.NoLaterThan(now, Tolerances.ClockSkew) is var tables && !ReferenceEquals(tables, record.Tables))
            corrected = corrected with { Tables = tables };
        return Apply(record.History, now) is var history && ReferenceEquals(history, record.History) ? corrected : corrected with { History = history };
    }

    private static HistoryLog Apply(HistoryLog log, long now)
    {
        if (log.Ages && log.TrimAt > log.TrimTimeOf(new HistoryItem(now + Tolerances.ClockSkew)))
            log = log with { TrimAt = 0 };
        return log.PurgeAt > now + LongestPause ? log with { PurgeAt = 0 } : log;
    }
}
