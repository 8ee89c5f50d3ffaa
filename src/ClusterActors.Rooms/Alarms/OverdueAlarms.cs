using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Alarms;

/// <summary>Counts the rooms whose alarm is late, as seen by the scanners on this worker. Thread-safe.</summary>
internal sealed class OverdueAlarms
{
    private readonly int[] _byShard = new int[AlarmIndex.Shards];

    public int Count => _byShard.Sum();

    public void Report(int shard, int count) => Volatile.Write(ref _byShard[shard], count);
}
