using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Links;

/// <summary>
/// The list formats of actions 60-69 (PROTOCOL.md section 4.5). A table is <c>address=number:id,address=number:id</c>, and
/// voters are <c>address,address</c>. Addresses and ids are <see cref="ListItems"/>.
/// </summary>
internal static class LeadershipLists
{
    /// <summary>The maximum number of entries in a table.</summary>
    public const int MaxEntries = 16;

    /// <summary>The highest incarnation number. It leaves room to increment without overflow.</summary>
    public const int MaxIncarnation = 1_000_000_000;

    /// <summary>Writes a table. An empty table is an empty string.</summary>
    public static string Write(IncarnationTable table) =>
        string.Join(
            ',',
            table.Entries.Select(entry =>
                $"{ListItems.Encode(entry.Key)}={entry.Value.Number.ToString(CultureInfo.InvariantCulture)}:{ListItems.Encode(entry.Value.Id)}"));

    public static string Write(ImmutableArray<string> voters) => string.Join(',', voters.Select(ListItems.Encode));

    /// <summary>Reads a table. Returns null if it is malformed, too long, or lists a voter twice.</summary>
    public static IncarnationTable? ReadTable(string text)
    {
        var table = IncarnationTable.Empty;
        if (text.Length == 0)
            return table;
        foreach (var entry in text.Split(',', MaxEntries + 1))
        {
            var equals = entry.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0
                || table.Entries.Length == MaxEntries
                || ListItems.ReadName(entry[..equals]) is not { } voter
                || table.Find(voter) is not null
                || !TryReadIncarnation(entry[(equals + 1)..], ListItems.ReadName, out var incarnation))
                return null;
            table = table.With(voter, incarnation);
        }

        return table;
    }

    /// <summary>Reads voters. Returns null if an address is invalid.</summary>
    public static ImmutableArray<string>? ReadVoters(string text)
    {
        var voters = ImmutableArray.CreateBuilder<string>();
        foreach (var part in text.Split(',', MaxEntries + 1))
        {
            if (ListItems.ReadName(part) is not { } voter)
                return null;
            voters.Add(voter);
        }

        return voters.ToImmutable();
    }

    /// <summary>Reads <c>number:id</c>. <paramref name="readId"/> parses the id and returns null if it is invalid.</summary>
    public static bool TryReadIncarnation(string text, Func<string, string?> readId, out Incarnation incarnation)
    {
        incarnation = default;
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon < 0 || !TryReadNumber(text.AsSpan(0, colon), MaxIncarnation, out var number) || number < 1 || readId(text[(colon + 1)..]) is not { } id)
            return false;
        incarnation = new Incarnation((int)number, id);
        return true;
    }

    /// <summary>Reads a digits-only integer from 0 to <paramref name="max"/>.</summary>
    public static bool TryReadNumber(ReadOnlySpan<char> text, long max, out long number)
    {
        number = 0;
        return !text.ContainsAnyExceptInRange('0', '9')
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number)
            && number <= max;
    }
}
