using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>
/// Lists each local store of a fleet once, as its primary reports it. The last report of a silent worker is marked as stale.
/// </summary>
internal static class FleetData
{
    /// <summary>
    /// Returns the stores by name. <paramref name="node"/> selects those that are named after, served by or replicated on a
    /// worker.
    /// </summary>
    public static IReadOnlyList<OriginView> Of(ViewReply view, string? node = null) =>
    [
        .. view.Nodes
            .SelectMany(server => server.Report.Origins.Select(origin => AsKnown(origin, server)))
            .GroupBy(origin => origin.Origin, StringComparer.Ordinal)
            .Select(reports => ExplainUnreported(reports.OrderBy(origin => origin.State == OriginState.Elsewhere).ThenBy(origin => origin.State).First()))
            .Where(origin => node is null || InvolvesNode(origin, node))
            .OrderBy(origin => origin.Origin, StringComparer.Ordinal),
    ];

    /// <summary>
    /// Returns the local stores in the leader's view, which includes those of workers that the manager has forgotten. Without
    /// that view, it returns the stores in the reports.
    /// </summary>
    public static IReadOnlyList<OriginView> Of(ViewReply view, DataView? data, string? node)
    {
        if (data is null)
            return Of(view, node);
        var reported = Of(view).ToDictionary(origin => origin.Origin, StringComparer.Ordinal);
        return
        [
            .. from store in data.LocalStores
               let report = reported.GetValueOrDefault(store.Name) is { } known && known.Owner == store.Primary ? known : null
               let origin = AsOrigin(store) with { Committed = report?.Committed, ProgressAll = report?.ProgressAll }
               where node is null || InvolvesNode(origin, node)
               select origin,
        ];
    }

    /// <summary>Returns the partitions; with <paramref name="node"/>, those that have that name or are on that worker.</summary>
    public static IReadOnlyList<StoreView> Partitions(DataView? data, string? node) =>
        [.. data?.Partitions.Where(partition => node is null || InvolvesNode(AsOrigin(partition), node)) ?? []];

    /// <summary>Converts a store of the leader's view to the form of a report.</summary>
    public static OriginView AsOrigin(StoreView store) => new(store.Name, store.State)
    {
        Why = NoteOf(store),
        Owner = store.Primary,
        IsInCustody = store.IsInCustody,
        Acks = store.Acks,
        Wanted = store.Wanted,
        Sequence = store.Sequence,
        Copies = store.Replicas,
        ScrubbedMs = store.ScrubbedMs,
        Repaired = store.Repaired,
        ProgressDone = store.ProgressDone,
    };

    /// <summary>Returns the problem, the move and the action of a store as one text; null if it has none of them.</summary>
    public static string? NoteOf(StoreView store)
    {
        var facts = string.Join("; ", new[] { store.Problem, store.Move }.OfType<string>());
        return facts.Length == 0 ? store.Action : store.Action is null ? facts : $"{facts}. {store.Action}";
    }

    private static OriginView AsKnown(OriginView origin, ServerView server)
    {
        if (origin.State == OriginState.Elsewhere)
            return origin;
        var known = origin with { Owner = server.Node };
        return server.State switch
        {
            ServerState.Unreachable or ServerState.Gone => Silent(known, OriginState.Waiting,
                $"{server.Node} {(server.State == ServerState.Gone ? "has left" : "cannot be reached")}, and no other worker serves this store. "
                + $"Run 'backup adopt {origin.Origin} --by NODE' to make another worker its primary"),
            ServerState.Late => Silent(known, OriginState.Unknown,
                $"{server.Node} has not reported for {Seconds(server.LastReport)}"),
            _ => known,
        };
    }

    private static string Seconds(long milliseconds) =>
        milliseconds < 9950 ? FormattableString.Invariant($"{milliseconds / 1000.0:0.0} s") : FormattableString.Invariant($"{milliseconds / 1000} s");

    private static OriginView Silent(OriginView origin, OriginState state, string why) =>
        origin with { State = state, Why = why, Acks = null, ProgressDone = null, ProgressAll = null };

    /// <summary>Explains a store that only its former primary reports.</summary>
    private static OriginView ExplainUnreported(OriginView origin) => origin.State == OriginState.Elsewhere
        ? origin with { Why = $"{origin.Owner ?? "another worker"} is the primary, but does not report this store to this manager" }
        : origin;

    private static bool InvolvesNode(OriginView origin, string node) =>
        origin.Origin == node || origin.Owner == node || origin.Copies.Any(copy => copy.Node == node);
}
