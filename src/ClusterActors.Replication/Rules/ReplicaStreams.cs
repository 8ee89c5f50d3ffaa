using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace ClusterActors.Replication.Rules;

/// <summary>
/// The streams of a primary by node id, in ordinal order. There are only a few, and each batch replaces them several times, so they
/// are kept in an array. Immutable.
/// </summary>
internal readonly record struct ReplicaStreams(ImmutableArray<ReplicaStream> Values)
{
    public static ReplicaStreams Empty { get; } = new([]);

    public ReplicaStream this[string node] => GetValueOrDefault(node) ?? throw new ArgumentException($"there is no stream to {node}", nameof(node));

    public bool ContainsKey(string node) => IndexOf(node) >= 0;

    public ReplicaStream? GetValueOrDefault(string node) => IndexOf(node) is >= 0 and var at ? Values[at] : null;

    public bool TryGetValue(string node, [NotNullWhen(true)] out ReplicaStream? stream) => (stream = GetValueOrDefault(node)) is not null;

    /// <summary>Adds a stream, or replaces the one to the same node.</summary>
    public ReplicaStreams With(ReplicaStream stream) => new(IndexOf(stream.Node) is >= 0 and var at
        ? Values.SetItem(at, stream)
        : Values.Add(stream).Sort(static (one, other) => string.CompareOrdinal(one.Node, other.Node)));

    public ReplicaStreams Remove(string node) => new(Values.RemoveAll(stream => stream.Node == node));

    private int IndexOf(string node)
    {
        var at = Values.Length - 1;
        while (at >= 0 && Values[at].Node != node)
            at--;
        return at;
    }
}
