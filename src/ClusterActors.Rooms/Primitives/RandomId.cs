namespace ClusterActors.Rooms.Primitives;

/// <summary>Creates the unique ids in records and keys. They are not secret. Unlike a <see cref="Guid"/>, they repeat with a simulation's seed.</summary>
internal static class RandomId
{
    /// <summary>Returns 32 hex digits.</summary>
    public static string Next() => Random.Shared.GetHexString(32, lowercase: true);
}
