using System.Text;
using System.Text.Json;

namespace ClusterActors.Protocol;

/// <summary>Converts the protocol's enums to and from their names on the wire, where <c>NoAuthority</c> is <c>no-authority</c>.</summary>
internal static class WireNames
{
    /// <exception cref="ArgumentOutOfRangeException">The enum has no such value.</exception>
    public static string Of<T>(T value)
        where T : struct, Enum =>
        Table<T>.Names.GetValueOrDefault(value) ?? throw new ArgumentOutOfRangeException(nameof(value), value, $"There is no such {typeof(T).Name}.");

    /// <summary>Returns the value with exactly this name, or <see langword="null"/>.</summary>
    public static T? Parse<T>(string? name)
        where T : struct, Enum => name is not null && Table<T>.Values.TryGetValue(name, out var value) ? value : null;

    /// <inheritdoc cref="Parse{T}(string)"/>
    public static T? Parse<T>(ReadOnlySpan<byte> name)
        where T : struct, Enum => Parse<T>(Encoding.UTF8.GetString(name));

    private static class Table<T>
        where T : struct, Enum
    {
        public static readonly Dictionary<T, string> Names =
            Enum.GetValues<T>().ToDictionary(value => value, value => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString()));

        public static readonly Dictionary<string, T> Values = Names.ToDictionary(pair => pair.Value, pair => pair.Key);
    }
}
