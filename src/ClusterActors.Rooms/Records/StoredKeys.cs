namespace ClusterActors.Rooms.Records;

/// <summary>Names a segment in its room's record.</summary>
/// <param name="Id">A random number.</param>
/// <param name="Expires">When its last key expires, in Unix milliseconds. The store removes it some time after that.</param>
internal sealed record SegmentName(long Id, long Expires);

/// <summary>What a room's record holds of its keys. The names of all members are part of the stored format.</summary>
/// <param name="Required">Whether it has a required key. See <see cref="Requests.CallKey.IsRequired"/>.</param>
/// <param name="Lifetime">For how many milliseconds after the write a key may still be needed.</param>
/// <param name="Recent">The keys that are in no segment yet.</param>
/// <param name="Segments">The segments that have the others.</param>
internal sealed record StoredKeys(bool Required, long Lifetime, byte[] Recent, SegmentName[] Segments);
