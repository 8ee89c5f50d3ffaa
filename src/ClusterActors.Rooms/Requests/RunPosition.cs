using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Requests;

/// <summary>The place of a nested call among those that one run makes to its target (R9). Unlike the key, it does not depend on the call.</summary>
/// <remarks>
/// The target stores it as a further key, together with that of a call that has changed something. A call whose key is new, and whose position is
/// stored, comes from a retry that differs from an earlier run. Version 0.16 neither sends nor reads it, and keeps the stored entry.
/// </remarks>
/// <param name="Id">A hash of the outer call's own position or its key, and of the number of the call.</param>
/// <param name="IsOfAlarm">Whether the chain of calls has begun in an alarm, whose retries outlast <see cref="RoomOptions.KeyLifetime"/>.</param>
internal sealed record RunPosition(UInt128 Id, bool IsOfAlarm)
{
    /// <summary>The <see cref="RoomReply.ErrorType"/> of such a call, and of the outer calls that fail because of it.</summary>
    public const string DivergedType = "diverged:";

    public static RunPosition Read(BinaryReader reader) => new(reader.ReadUInt128(), reader.ReadBoolean());

    /// <summary>Returns the key under which the position of a call is stored. It is forgotten together with the key of that call.</summary>
    public CallKey KeyBeside(CallKey key) => new(key.Origin, Id, key.Fingerprint, key.Session);

    public void Write(BinaryWriter writer)
    {
        writer.WriteUInt128(Id);
        writer.Write(IsOfAlarm);
    }
}
