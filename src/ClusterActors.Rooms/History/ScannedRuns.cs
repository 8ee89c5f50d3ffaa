using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.History;

/// <summary>Remembers which entries of a run are for the readers of a type, for as long as a log is in use. Thread-safe.</summary>
/// <remarks>The followers of a room on one worker share the log of its head. So only the first of them reads the entries to find where it begins.</remarks>
internal static class ScannedRuns
{
    private static readonly ConditionalWeakTable<HistoryLog, ConcurrentDictionary<(Type Reader, long First, long Last), long[]>> ByLog = [];

    /// <summary>Returns the numbers of those entries in ascending order, by the reader's type and the ends of the run.</summary>
    public static ConcurrentDictionary<(Type Reader, long First, long Last), long[]> Of(HistoryLog log) => ByLog.GetOrCreateValue(log);
}
