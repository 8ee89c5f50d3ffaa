using System.Collections.Immutable;
using System.Globalization;

namespace ClusterActors.Architecture.Tests.Samples.Elsewhere;

internal static class UserOfCurrentCulture
{
    public static object Order(string[] names) => names.Order();

    public static object? SmallestByTuple(string[] names) => names.MinBy(name => (name.Length, name));

    public static object SortedSet() => new SortedSet<string>();

    public static object EmptySorted() => ImmutableSortedDictionary<string, int>.Empty;

    public static bool StartsWith(string name) => name.StartsWith("ab");

    public static string Lower(string name) => name.ToLower();

    public static double Parse(string number) => double.Parse(number);
}

internal static class UserOfNoCulture
{
    public static object Order(string[] names) => names.OrderBy(name => name.Length).ThenBy(name => name, StringComparer.Ordinal);

    public static object EmptySorted() => ImmutableSortedSet<string>.Empty.WithComparer(StringComparer.Ordinal);

    public static bool StartsWith(string name) => name.StartsWith('a') || name.StartsWith("ab", StringComparison.Ordinal);

    public static double Parse(string number) => double.Parse(number, CultureInfo.InvariantCulture);
}
