using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using Npgsql;

namespace ClusterActors.Benchmarks.Once;

/// <param name="Count">The number of saves.</param>
/// <param name="SavedAt">The <see cref="Stopwatch"/> timestamps of the last few, the newest first. All processes of a machine share that clock.</param>
internal sealed record Tally(long Count, long[] SavedAt);

internal sealed record Add : IRoomCall<long>;

/// <summary>Returns the name of the room's instance.</summary>
internal sealed record Locate : IRoomCall<string>;

/// <summary>The rooms of the benchmark differ only in the mechanism that they use.</summary>
internal abstract class TallyRoom(IBusinessHost host) : Room<Tally>, IRoomView<long>
{
    private const int KeptTimes = 4;

    public long View(string? viewer) => State.Count;

    public string Handle(Locate call) => host.Node;

    public long Handle(Add call)
    {
        Save(new Tally(State.Count + 1, [Stopwatch.GetTimestamp(), .. State.SavedAt.Take(KeptTimes - 1)]));
        return State.Count;
    }

    protected override Tally Initial() => new(0, []);
}

[Room("plain")]
internal sealed class PlainRoom(IBusinessHost host) : TallyRoom(host);

[Room("guarded")]
internal sealed class GuardedRoom(IBusinessHost host) : TallyRoom(host), IRoomAccess
{
    public static IReadOnlySet<string> Members { get; } = Enumerable.Range(0, 1000).Select(number => $"user-{number}").ToHashSet();

    public bool Allows(string? user, RoomAccess access) => user is not null && Members.Contains(user);
}

[Room("projected")]
internal sealed class ProjectedRoom(IBusinessHost host) : TallyRoom(host);

/// <summary>It gets its projection with the fleet's second start.</summary>
[Room("existing")]
internal sealed class ExistingRoom(IBusinessHost host) : TallyRoom(host);

/// <summary>Writes each batch in one statement, as the manual's recipe does.</summary>
internal sealed class TallyRows(NpgsqlDataSource database, RowLags lags) : IRoomProjection<Tally>
{
    public const string Table = "CREATE TABLE tallies (id text PRIMARY KEY, version bigint NOT NULL, count bigint NOT NULL)";

    public async Task ApplyAsync(IReadOnlyList<SavedRoom<Tally>> rooms, CancellationToken cancel)
    {
        await using var upsert = database.CreateCommand("""
            INSERT INTO tallies SELECT * FROM unnest($1, $2, $3)
            ON CONFLICT (id) DO UPDATE SET version = excluded.version, count = excluded.count WHERE tallies.version < excluded.version
            """);
        upsert.Parameters.AddWithValue(rooms.Select(room => room.Id).ToArray());
        upsert.Parameters.AddWithValue(rooms.Select(room => room.Version).ToArray());
        upsert.Parameters.AddWithValue(rooms.Select(room => room.State!.Count).ToArray());
        await upsert.ExecuteNonQueryAsync(cancel);
        lags.Record(rooms);
    }
}

/// <summary>The time from each save to the commit of a row that includes it, so a skipped state counts too. Thread-safe.</summary>
internal sealed class RowLags
{
    /// <summary>Begins the ids of the rooms that are measured.</summary>
    public const string Prefix = "paced-";

    private readonly ConcurrentDictionary<(string Room, long Save), double> _seconds = [];

    public double[] Seconds => [.. _seconds.Values];

    public void Record(IReadOnlyList<SavedRoom<Tally>> committed)
    {
        foreach (var room in committed.Where(room => room.Id.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            foreach (var (age, savedAt) in room.State!.SavedAt.Index())
                _seconds.TryAdd((room.Id, room.State.Count - age), Stopwatch.GetElapsedTime(savedAt).TotalSeconds);
        }
    }
}
