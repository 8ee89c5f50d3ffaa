using ClusterActors.Protocol;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Keys;

/// <summary>Checks the text of a key. It often comes from a client, so hubs and endpoints pass the error on.</summary>
internal static class KeyText
{
    public const string InvalidCode = "invalid-key";

    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public static string Checked(string key)
    {
        if (key is not null && RoomNames.IsId(key))
            return key;
        var problem = $"The key {(key is null ? "is null, and" : Wording.Quote(key))} must have 1-{RoomNames.MaxIdBytes} bytes of UTF-8 "
            + "without control characters. Use a UUID, or a hash of a longer text.";
        var failure = key is null ? new ArgumentNullException(nameof(key), problem) : new ArgumentException(problem, nameof(key));
        failure.Data[InvalidCode] = problem;
        throw failure;
    }

    /// <summary>Returns the text for a client if <see cref="Checked"/> has thrown an exception; otherwise <see langword="null"/>.</summary>
    public static string? ProblemOf(ArgumentException failure) => failure.Data[InvalidCode] as string;
}
