using ClusterActors.Rooms;
using ClusterActors.Rooms.Storage;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Application;

/// <summary>The options and the size of the application in one run.</summary>
internal sealed class Settings(Dice dice, bool isAboutAccess, bool isAboutTables)
{
    public static IReadOnlyList<string> Users { get; } = ["ann", "bob"];

    /// <summary>Whether all pages watch one room with rules, whose users often lose their access. A leak needs several users in one room.</summary>
    public bool IsAboutAccess => isAboutAccess;

    /// <summary>Whether each plan changes rows, and the faults last long enough for a purge. A merge needs many changes in one room.</summary>
    public bool IsAboutTables => isAboutTables;

    /// <summary>A room awaits only the rooms after it, so there is no cycle.</summary>
    public IReadOnlyList<RoomKey> Rooms { get; } = isAboutAccess
        ? [new RoomKey(ClubRoom.Type, "r1")]
        : [.. Enumerable.Range(1, dice.Between(1, isAboutTables ? 2 : 4))
            .Select(number => new RoomKey(dice.Chance(0.35) ? ClubRoom.Type : AccountRoom.Type, $"r{number}"))];

    public int Instances { get; } = isAboutAccess ? 2 : dice.Between(1, 3);

    public TimeSpan CallTimeout { get; } = TimeSpan.FromSeconds(dice.Pick(2, 5, 10));

    public TimeSpan IdleTimeout { get; } = TimeSpan.FromSeconds(dice.Pick(1, 4, 120));

    /// <summary>After how many failures a one-way call or a job is set aside.</summary>
    public int MaxAttempts { get; } = dice.Between(1, 3);

    public int? KeptEntries { get; } = dice.Chance(0.2) ? dice.Pick(2, 5, 40) : null;

    /// <summary>Returns the room that a segment belongs to; <see langword="null"/> for that of a schedule.</summary>
    public RoomKey? RoomOfSegment(RoomKey segment) =>
        Rooms.Where(room => segment.Id.StartsWith($"{{{FleetRoomStore.KeyOf(room)}}}", StringComparison.Ordinal)).Cast<RoomKey?>().FirstOrDefault();

    public override string ToString() => $"{Instances} instances, rooms {string.Join(' ', Rooms)}, CallTimeout {CallTimeout.TotalSeconds} s, "
        + $"IdleTimeout {IdleTimeout.TotalSeconds} s, {MaxAttempts} attempts, keeps {(object?)KeptEntries ?? "all"} entries";
}
