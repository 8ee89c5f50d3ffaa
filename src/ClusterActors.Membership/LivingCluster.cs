using ClusterActors.Protocol.Messages;

namespace ClusterActors.Membership;

/// <summary>
/// Holds this node's reply to the query for the running Akka.Cluster (PROTOCOL.md section 4.7). The membership actor writes
/// it, and connections read it directly.
/// </summary>
internal sealed class LivingCluster
{
    private ClusterAnswer _current = ClusterAnswer.None;

    /// <summary>The newest reply. It names no cluster before the first update, and on a node without membership.</summary>
    public ClusterAnswer Current
    {
        get => Volatile.Read(ref _current);
        set => Volatile.Write(ref _current, value);
    }
}
