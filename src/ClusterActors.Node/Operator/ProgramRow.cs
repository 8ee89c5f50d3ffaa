using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary>Which program runs on a node, and since when, as <c>status</c> shows it.</summary>
internal sealed record ProgramRow(string Node, string Role, string Release, string Handler, string Uptime)
{
    /// <summary>Returns a row for each node that has not left, or none if no node reports its version.</summary>
    public static IReadOnlyList<ProgramRow> Of(ViewReply view, DataView? data = null)
    {
        var listed = FleetServers.Of(view, data).Select(server => server.Reported).OfType<ServerView>();
        var workers = listed.Where(server => server.State != ServerState.Gone).Select(server => Of(
            server.Node,
            server.Role,
            server.Report.Release,
            server.Report.HandlerVersion,
            server.State == ServerState.Unreachable ? null : server.Report.Uptime + server.LastReport));
        var voters = view.Voters.Where(voter => voter.Node is not null && view.Nodes.All(server => server.Node != voter.Node))
            .Select(voter => Of(voter.Node!, voter.Node == view.Manager ? ServerRole.Manager : voter.Role, voter.Release, null, voter.Uptime));
        var rows = workers.Concat(voters).OrderBy(row => row.Node, StringComparer.Ordinal).ToList();
        return rows.Exists(row => row.Release != HumanUnits.Unknown) ? rows : [];
    }

    // A peer chooses the uptime, and a TimeSpan has a limit.
    private static ProgramRow Of(string node, int? role, string? release, string? handler, long? uptime) => new(
        node,
        role switch { ServerRole.Worker => "worker", ServerRole.Manager => "manager", ServerRole.Both => "both", _ => HumanUnits.Unknown },
        release ?? HumanUnits.Unknown,
        handler ?? HumanUnits.Unknown,
        uptime is >= 0 and < 1L << 48 ? HumanUnits.Duration(TimeSpan.FromMilliseconds(uptime.Value)) : HumanUnits.Unknown);
}
