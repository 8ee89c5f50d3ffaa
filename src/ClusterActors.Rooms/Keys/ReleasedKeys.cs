namespace ClusterActors.Rooms.Keys;

/// <summary>The keys of nested calls whose outer calls will not run again. Thread-safe.</summary>
/// <remarks>
/// They travel with this worker's next nested call to their room. That costs no message, and reaches the rooms that get many calls.
/// A key that is dropped here only stays until it expires.
/// </remarks>
internal sealed class ReleasedKeys
{
    private const int MaxPerCall = 64;
    private const int MaxKeys = 20_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<RoomKey, List<UInt128>> _byRoom = [];
    private int _count;

    public void Add(RoomKey room, UInt128 id)
    {
        lock (_lock)
        {
            // Nearly all of them then belong to rooms that are rarely called.
            if (_count == MaxKeys)
            {
                _byRoom.Clear();
                _count = 0;
            }

            if (!_byRoom.TryGetValue(room, out var ids))
                _byRoom[room] = ids = [];
            ids.Add(id);
            _count++;
        }
    }

    public UInt128[] Take(RoomKey room)
    {
        lock (_lock)
        {
            if (!_byRoom.TryGetValue(room, out var ids))
                return [];
            UInt128[] taken = [.. ids.TakeLast(MaxPerCall)];
            ids.RemoveRange(ids.Count - taken.Length, taken.Length);
            _count -= taken.Length;
            if (ids.Count == 0)
                _byRoom.Remove(room);
            return taken;
        }
    }
}
