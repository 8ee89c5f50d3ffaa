using System.Buffers.Binary;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Keys;

/// <summary>Decides when a nested call that has only read returns its first reply, and when it reads again.</summary>
/// <remarks>
/// A run that has changed another room must see the same values when it is repeated, or it would make other changes. A run that has only read,
/// and has then refused or failed, has left nothing to repeat. The runs of a key therefore form rounds:
/// <list type="number">
/// <item>The first round is 0. Each nested call carries the round of its outer call.</item>
/// <item>The target remembers a change under the call's key, and a read under a key that also depends on the round.</item>
/// <item>A run that ends without a result and without an effect stores a new, random round among its room's keys.</item>
/// </list>
/// A read that returns its first reply counts as an effect, because it shows that an earlier run of the round has ended in another way.
/// The ids of both keys are part of the stored format.
/// </remarks>
internal static class ReadRounds
{
    /// <summary>Returns the key under which a nested call is remembered if it has only read.</summary>
    public static CallKey KeyOfRead(CallKey key, ulong round) => key with { Id = key.Id ^ new UInt128(round, 1) };

    /// <summary>Returns the round that a room has stored for a key.</summary>
    public static ulong Of(KeyTable table, CallKey key, long now) =>
        table.Get(KeyOfRound(key).Id, now) is { Content: { Length: sizeof(ulong) } round } ? BinaryPrimitives.ReadUInt64LittleEndian(round) : 0;

    /// <summary>Returns the key under which a room stores the round of a key.</summary>
    public static CallKey KeyOfRound(CallKey key) => key with { Id = key.Id ^ 2 };
}
