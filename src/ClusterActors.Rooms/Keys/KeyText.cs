using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Keys;

/// <summary>Checks the text of a key. It often comes from a client, so hubs and endpoints pass the error on.</summary>
internal static class KeyText
{
    public const string InvalidCode = InvalidInput.Key;

    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public static string Checked(string key)
    {
        if (key is not null && RoomNames.IsId(key))
            return key;
        var problem = $"The key {RoomNames.Describe(key)} must have 1-{RoomNames.MaxIdBytes} bytes of UTF-8 "
            + "without control characters. Use a UUID, or a hash of a longer text.";
        throw new InvalidInput(InvalidCode, problem).For(key, nameof(key));
    }
}
