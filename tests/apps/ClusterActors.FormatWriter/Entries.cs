using System.Text;

namespace ClusterActors.FormatWriter;

/// <summary>A put, or without a value a removal.</summary>
public sealed record EntryWrite(string Key, byte[]? Value, TimeSpan? Lifetime = null)
{
    public EntryWrite(string key, string text, TimeSpan? lifetime = null)
        : this(key, Encoding.UTF8.GetBytes(text), lifetime)
    {
    }
}

/// <summary>The writes to the local store and to the fleet store.</summary>
public static class Entries
{
    public const string Prefix = "entry/";

    /// <summary>The entry whose lifetime is over when the tests open the data.</summary>
    public const string Expired = "entry/expired";

    public static IReadOnlyList<EntryWrite> BeforeStop { get; } =
    [
        new("entry/text", "plain"),
        new("entry/grüße/世界", "Grüße 世界 🌍"),
        new("entry/empty", ""),
        new("entry/bytes", [.. Enumerable.Range(0, 256).Select(value => (byte)value)]),
        new("entry/large", string.Concat(Enumerable.Repeat("0123456789", 10_000))),
        new("entry/replaced", "old"),
        new("entry/removed", "old"),
        new("entry/expiring", "for a day", TimeSpan.FromDays(1)),
        new(Expired, "for half an hour", TimeSpan.FromMinutes(30)),
        .. Enumerable.Range(1, 40).Select(number => new EntryWrite($"entry/many/{number}", $"value {number}")),
    ];

    public static IReadOnlyList<EntryWrite> BeforeCrash { get; } =
        [new("entry/replaced", "new"), new("entry/removed", Value: null), new("entry/late", "only in the log")];
}
