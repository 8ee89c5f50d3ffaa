namespace ClusterActors.Rooms.Types;

/// <summary>A set of ids in a fixed space. It can lose an id, and rarely contains one that was not added, so it is only a hint. Thread-safe.</summary>
internal sealed class FoundRooms
{
    private const int Slots = 1 << 16;

    private readonly int[] _hashes = new int[Slots];

    public bool Contains(RoomKey room) => SlotOf(room) == room.GetHashCode();

    public void Add(RoomKey room) => SlotOf(room) = room.GetHashCode();

    public void Remove(RoomKey room) => SlotOf(room) = 0;

    private ref int SlotOf(RoomKey room) => ref _hashes[room.GetHashCode() & (Slots - 1)];
}
