using System.Collections.Immutable;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Leadership.Database;

/// <summary>A database that lists the nodes of a fleet and holds the leader's lease. It decides nothing.</summary>
internal interface ILeaseDatabase
{
    /// <summary>Why a name lookup delays new connections; null if none does.</summary>
    string? LookupProblem => null;

    /// <summary>Applies a request atomically and durably, and returns the state after it. If it fails, it may still take effect.</summary>
    Task<DatabaseView> ExchangeAsync(DatabaseRequest request, CancellationToken cancellation);
}

/// <summary>A node's heartbeat, and the change of the lease that it wants.</summary>
/// <param name="Self">The node's row.</param>
/// <param name="Epoch">The highest epoch that the node has seen.</param>
/// <param name="Lifetime">How long a node stays listed without a heartbeat.</param>
/// <param name="IsLeaving">Whether to remove the row instead.</param>
/// <param name="Change">The change of the lease, if any.</param>
internal sealed record DatabaseRequest(ListedNode Self, long Epoch, TimeSpan Lifetime, bool IsLeaving, LeaseChange? Change)
{
    /// <summary>Why the database that replied last is not the fleet's. The node then stores nothing in it, and connects anew.</summary>
    public string? Objection { get; init; }
}

/// <summary>Replaces the lease, but only on the same server and only if the lease still has the same token.</summary>
/// <param name="Server">The expected <see cref="DatabaseView.Server"/>.</param>
/// <param name="Token">The expected token; null if there must be no lease yet.</param>
/// <param name="Next">The new lease.</param>
internal sealed record LeaseChange(string Server, string? Token, LeaseRow Next);

/// <summary>The leader's lease.</summary>
/// <param name="Token">Identifies the write. No two writes have the same.</param>
/// <param name="Server">The server that accepted the write.</param>
/// <param name="Epoch">The epoch of the current or last leader.</param>
/// <param name="Holder">The leader; null if it has released the lease.</param>
/// <param name="Successor">The address of the node to which it was released, if any.</param>
/// <param name="Duration">How long a candidate waits: the longest <c>authority.lease</c> that the writer knew of (D10).</param>
internal sealed record LeaseRow(string Token, string Server, long Epoch, ManagerRun? Holder, string? Successor, TimeSpan Duration);

/// <summary>A node in the database's list.</summary>
/// <param name="Run">Its cluster address and run.</param>
/// <param name="Node">Its node id.</param>
/// <param name="IsManager">Whether workers report to it.</param>
internal sealed record ListedNode(ManagerRun Run, string Node, bool IsManager)
{
    /// <summary>While it cannot reach the leader, its <see cref="DatabaseStanding.Side"/>; otherwise 0.</summary>
    public int Side { get; init; }
}

/// <summary>What the database holds.</summary>
/// <param name="Server">Identifies the server process. It changes with every restart or failover that can lose a write of the lease.</param>
/// <param name="Lease">The lease; null in a new database.</param>
/// <param name="Epoch">The highest epoch that any node has reported.</param>
/// <param name="Others">Up to <see cref="MaxOthers"/> other live nodes: managers first, and the oldest first.</param>
internal sealed record DatabaseView(string Server, LeaseRow? Lease, long Epoch, ImmutableArray<ListedNode> Others)
{
    /// <summary>Limits the size of a view, and the number of managers that a node can report to.</summary>
    public const int MaxOthers = 24;

    /// <summary>Identifies the server process and the tables in it. It begins with <see cref="Server"/>.</summary>
    public string Identity { get; init; } = Server;

    /// <summary>For the run of every other live node, a number that each of its heartbeats changes.</summary>
    public ImmutableDictionary<string, long> Heartbeats { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>Why this node's store cannot use the database, although this request could; null if it can.</summary>
    public string? StoreProblem { get; init; }

    /// <summary>Whether this server has written the lease. Otherwise a failover may have lost later changes.</summary>
    public bool IsLeaseCurrent => Lease?.Server == Server;
}
