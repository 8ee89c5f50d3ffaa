using System.Collections.Immutable;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Core.Configuration;

/// <summary>The keys of reference.hocon, for suggestions after a typo.</summary>
internal sealed class KnownKeys
{
    public const string Root = "clusterActors";

    public const string Akka = "akka";

    // Far longer than any key. Comparing long names is slow.
    private const int MaxLength = 64;

    private readonly ImmutableArray<string> _keys;

    public KnownKeys(HoconSection reference) => _keys = [.. Walk(reference, Root).Prepend(Akka).Prepend(Root)];

    /// <summary>Returns advice in parentheses, after a space, for an unknown key in the section <paramref name="path"/>; empty if there is none.</summary>
    public string HintFor(string unknown, string path) => Nearest(unknown, path) switch
    {
        null => string.Empty,
        Akka when IsNested(unknown, Akka) =>
            " (Akka's settings go into the top-level section akka of a file, or into the section ClusterActors:akka of a host)",
        Root when IsNested(unknown, Root) => " (the section is nested in itself: move its settings up)",
        var near => $" (did you mean {near}?)",
    };

    /// <summary>
    /// Returns the known key that is most similar to an unknown one in the section <paramref name="path"/>, if any.
    /// </summary>
    public string? Nearest(string unknown, string path)
    {
        if (Leaf(unknown).Length > MaxLength)
            return null;
        // The edit distance is at least the difference in length.
        var maxTypos = MaxTypos(unknown);
        var nearest = _keys.Where(known => known != unknown && Math.Abs(Leaf(known).Length - Leaf(unknown).Length) <= maxTypos)
            .MinBy(known => (Distance(known, unknown, path), Sections(known, path)));
        return nearest is not null && EditDistance.Between(Leaf(nearest), Leaf(unknown)) <= maxTypos ? nearest : null;
    }

    private static IEnumerable<string> Walk(HoconSection section, string path) =>
        section.Members.SelectMany(member => member.Value is HoconSection below
            ? Walk(below, $"{path}.{member.Key}").Prepend($"{path}.{member.Key}")
            : [$"{path}.{member.Key}"]);

    private static bool IsNested(string key, string name) => key.EndsWith($".{name}", StringComparison.OrdinalIgnoreCase);

    private static string Leaf(string key) => key[(key.LastIndexOf('.') + 1)..];

    private static int MaxTypos(string unknown) => Math.Max(1, Leaf(unknown).Length / 4);

    // The right name in the wrong section is as likely as a typo in the right section.
    private static int Distance(string known, string unknown, string path) =>
        (2 * EditDistance.Between(Leaf(known), Leaf(unknown))) + (known.StartsWith(path + ".", StringComparison.Ordinal) ? 0 : 1);

    // Breaks ties: several sections have a key "port".
    private static int Sections(string known, string path)
    {
        var (there, here) = (known.Split('.')[..^1], path.Split('.'));
        var common = there.Zip(here).TakeWhile(pair => pair.First == pair.Second).Count();
        return there.Length + here.Length - (2 * common);
    }
}

internal static class EditDistance
{
    /// <summary>
    /// Counts insertions, deletions, replacements and transpositions (optimal string alignment), ignoring case.
    /// </summary>
    public static int Between(string one, string other)
    {
        int[] beforePrevious = [];
        var previous = Enumerable.Range(0, other.Length + 1).ToArray();
        for (var row = 1; row <= one.Length; row++)
        {
            var current = new int[other.Length + 1];
            current[0] = row;
            for (var column = 1; column <= other.Length; column++)
            {
                var replaced = Same(one[row - 1], other[column - 1]) ? 0 : 1;
                current[column] = Math.Min(
                    Math.Min(previous[column] + 1, current[column - 1] + 1), previous[column - 1] + replaced);
                if (row > 1 && column > 1 && Same(one[row - 1], other[column - 2]) && Same(one[row - 2], other[column - 1]))
                {
                    current[column] = Math.Min(current[column], beforePrevious[column - 2] + 1);
                }
            }

            (beforePrevious, previous) = (previous, current);
        }

        return previous[other.Length];
    }

    private static bool Same(char one, char other) => char.ToUpperInvariant(one) == char.ToUpperInvariant(other);
}
