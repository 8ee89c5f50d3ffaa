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
            .Where(origin => node is null || IsAbout(origin, node))
            .OrderBy(origin => origin.Origin, StringComparer.Ordinal),
    ];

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

    private static bool IsAbout(OriginView origin, string node) =>
        origin.Origin == node || origin.Owner == node || origin.Copies.Any(copy => copy.Node == node);
}
