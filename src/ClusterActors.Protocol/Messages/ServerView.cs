namespace ClusterActors.Protocol.Messages;

/// <summary>One server as a manager sees it: an element of <c>nodes</c> in the answer to action 9 (PROTOCOL.md section 4).</summary>
/// <param name="Node">Node id.</param>
/// <param name="State">State in the manager's registry.</param>
/// <param name="Ip">The address that is advertised to other servers and clients.</param>
/// <param name="ClustersPort">Its cluster port, or 0 if unknown.</param>
/// <param name="Role">1 worker, 2 manager, 3 both.</param>
/// <param name="LastReport">Age of its newest report in milliseconds.</param>
/// <param name="Report">The newest report.</param>
internal sealed record ServerView(
    string Node,
    ServerState State,
    string Ip,
    int ClustersPort,
    int Role,
    long LastReport,
    ServerReport Report)
{
    /// <summary>
    /// Member <c>outstandingLeases</c> (extension): the replying manager's leases for this server that are neither claimed
    /// nor expired.
    /// <see langword="null"/> if the manager does not report it.
    /// </summary>
    public int? OutstandingLeases { get; init; }

    /// <summary>
    /// Member <c>member</c> (extension): the server's Akka.Cluster state, as the replying manager sees it.
    /// <see langword="null"/> if the
    /// manager does not report it.
    /// </summary>
    public MemberState? Member { get; init; }

    /// <summary>
    /// Member <c>left</c> (extension): whether a server that is gone has shut down gracefully. <see langword="null"/> in other states,
    /// and if the manager does not report it.
    /// </summary>
    public bool? Left { get; init; }

    /// <summary>
    /// Member <c>notes</c> (extension): at most <see cref="MaxNotes"/> warnings for operators. Each consists of a short
    /// label, a colon
    /// and a sentence.
    /// </summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The maximum number of <see cref="Notes"/>.</summary>
    public const int MaxNotes = 16;
}

/// <summary>State of a server in a manager's registry (PROTOCOL.md section 4, action 9). Only <see cref="Up"/> is allocated to.</summary>
[EditorBrowsable(Never)]
public enum ServerState
{
    /// <summary>Its link is open and its reports are on time.</summary>
    Up,

    /// <summary>Its link is open, but no report has arrived for three intervals.</summary>
    Late,

    /// <summary>Its link is lost.</summary>
    Unreachable,

    /// <summary>It serves its current clients and gets no new ones.</summary>
    Draining,

    /// <summary>It left, or was unreachable for too long.</summary>
    Gone,
}
