using System.Text;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Operations;

/// <summary>What is stored for a room, for operators.</summary>
/// <param name="State">The state as JSON; <see langword="null"/> if the room has only alarms or its record cannot be read.</param>
/// <param name="Alarms">When each alarm is due.</param>
/// <param name="Problem">Why the record or the state cannot be read.</param>
/// <param name="Record">The whole record.</param>
internal sealed record RoomSnapshot(string? State, IReadOnlyDictionary<string, DateTimeOffset> Alarms, string? Problem, RoomRecord Record)
{
    public RoomRelations Relations => Record.Relations;
}

/// <summary>What the requests of operators share on one worker. Thread-safe.</summary>
internal sealed class RoomOperations(RoomFeatures features)
{
    public RoomFeatures Features => features;

    public RoomContext Context => features.Context;

    public WorkCensus<SetAsideFigures[]> SetAside { get; } = new(features.Context, WorkCensus.CountSetAsideAsync);

    public WorkCensus<FailingJobs> Failing { get; } = new(features.Context, WorkCensus.CountFailingAsync);

    public UnregisteredTypes Unregistered { get; } = new(features.Context);

    /// <summary>Returns the counters of the room types that operators see, ordered by name.</summary>
    public IReadOnlyList<RoomTypeCounts> Counts() =>
        [.. Context.Types.All.Select(type => type.Counts).Where(features.Schedules.IsShown).OrderBy(counts => counts.Type, StringComparer.Ordinal)];

    /// <summary>Reads what is stored for a room, without starting it.</summary>
    /// <returns><see langword="null"/> if the room has no state, alarms, history, jobs or one-way calls.</returns>
    public async Task<RoomSnapshot?> InspectAsync(RoomKey room, CancellationToken cancellation)
    {
        if (await Context.Node.Store.ReadAsync(room, cancellation).ConfigureAwait(false) is not { } stored
            || InspectedRoom.Of(room.Id, stored, Context.Types.Find(room.Type)) is not { IsEmpty: false, Record: var record, Problem: var problem })
        {
            return null;
        }

        var alarms = record.Alarms.ToDictionary(alarm => alarm.Key, alarm => DateTimeOffset.FromUnixTimeMilliseconds(alarm.Value.Due), StringComparer.Ordinal);
        return new RoomSnapshot(record.State is null ? null : Encoding.UTF8.GetString(record.State), alarms, problem, record);
    }
}
