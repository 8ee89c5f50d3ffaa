using System.Buffers.Binary;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Keys;

/// <summary>Recognizes the repeat of a call whose JSON differs each time, for example because a converter encrypts an argument.</summary>
/// <remarks>
/// A key depends on the JSON of its call, and stored keys must still be found. No sender can tell whether a converter always writes the same.
/// So a call whose JSON comes from the application's code also has a <see cref="KeyAlias"/>, which depends on its values:
/// <list type="number">
/// <item>Whenever a room stores anything under such a key, it also stores which key the alias stands for.</item>
/// <item>A call that arrives with a stored alias continues with that key instead of its own.</item>
/// </list>
/// The entry adds about 80 bytes, and is part of the stored format. No call has its id.
/// </remarks>
internal static class KeyAliases
{
    private const int IdBytes = 16;

    /// <summary>Returns the entry to store together with another; <see langword="null"/> if that key has no alias.</summary>
    public static UsedKey? EntryFor(UsedKey used)
    {
        if (used.Key is not { Alias: { } alias } key)
            return null;
        var target = new byte[IdBytes];
        BinaryPrimitives.WriteUInt128LittleEndian(target, alias.Target);

        // It must not count as one of the keys that the application has given.
        var origin = key.Origin == KeyOrigin.Given ? KeyOrigin.Inherited : key.Origin;
        return new UsedKey(new CallKey(origin, alias.Id, key.Fingerprint, key.Session), used.Expires, isRefusal: false, target);
    }

    /// <summary>Gives a request the key of an earlier call with the same alias, if there was one.</summary>
    public static void Resolve(RoomRequest request, KeyTable table, long now)
    {
        if (request.Body.Envelope is not { Key: { Alias: { } alias } key } envelope || table.Get(alias.Id, now) is not { Content.Length: IdBytes } entry)
            return;
        var first = key with { Id = BinaryPrimitives.ReadUInt128LittleEndian(entry.Content), Fingerprint = entry.Key.Fingerprint };
        request.Body = request.Body.In(envelope with { Key = first.WithAlias(alias.Id) });
    }
}
