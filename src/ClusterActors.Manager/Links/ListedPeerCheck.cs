using ClusterActors.Manager.Leadership;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>
/// In a fleet on a database, keeps the node that has dialed a link out of the fleet until this node has seen it write to the same
/// database (D7). Operators and the links for data send no status, and are not affected. Used by one actor only.
/// </summary>
/// <param name="gate">Has no state yet when the first links arrive.</param>
/// <param name="hasDatabase">Whether the fleet runs on a database.</param>
internal sealed class ListedPeerCheck(LeadershipGate gate, bool hasDatabase)
{
    public const string Unlisted = "it does not write to the database of this fleet. A copy of a database is another fleet, which needs its own secret";

    private bool _hasPassed;
    private TimeSpan _heldAt;

    /// <summary>The status with which the peer has named its run, while that is not known yet.</summary>
    public AuthorityNote? Held { get; private set; }

    /// <summary>Whether the peer may take part in the fleet. Once it may, an outage of the database does not change that.</summary>
    public bool IsOpen => _hasPassed || !hasDatabase;

    /// <summary>Whether the peer would have appeared in the database by now. After a failover, this node needs one lease to accept the new server.</summary>
    public bool IsOverdue =>
        gate.Newest?.State is { } state && gate.Now - _heldAt > state.Settings.Lease && gate.Now - state.Database!.ReachableSince > state.Settings.Lease * 2;

    public void Hold(AuthorityNote status) => (_heldAt, Held) = (Held is null ? gate.Now : _heldAt, status);

    /// <summary>Returns the held status if the peer has passed now.</summary>
    public AuthorityNote? TryPass()
    {
        if (Held is not { } status || gate.Newest?.State.Database!.Standing.Writers.ContainsKey(status.Find("run") ?? "") != true)
            return null;
        (_hasPassed, Held) = (true, null);
        return status;
    }
}
