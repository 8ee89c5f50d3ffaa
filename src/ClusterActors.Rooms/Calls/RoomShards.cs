namespace ClusterActors.Rooms.Calls;

/// <summary>Assigns each room to a shard. The hash and the number of shards must never change, because all workers must agree.</summary>
internal static class RoomShards
{
    /// <summary>The number of shards. The coordinator moves them one after another, so more would lengthen a failover.</summary>
    public const int Count = 128;

    private const uint FnvOffset = 2166136261;
    private const uint FnvPrime = 16777619;

    /// <summary>Returns the shard of a room: FNV-1a over the UTF-16 code units of <c>type/id</c>, then MurmurHash3's finalizer.</summary>
    public static int Of(RoomKey room) => Finish(Add(Add(Add(FnvOffset, room.Type), "/"), room.Id));

    /// <summary>Returns the same for the entity id <c>type/id</c>.</summary>
    public static int OfEntity(string entityId) => Finish(Add(FnvOffset, entityId));

    private static uint Add(uint hash, string text)
    {
        foreach (var character in text)
            hash = (hash ^ character) * FnvPrime;
        return hash;
    }

    private static int Finish(uint hash)
    {
        hash = (hash ^ (hash >> 16)) * 0x85ebca6b;
        hash = (hash ^ (hash >> 13)) * 0xc2b2ae35;
        return (int)((hash ^ (hash >> 16)) % Count);
    }
}
