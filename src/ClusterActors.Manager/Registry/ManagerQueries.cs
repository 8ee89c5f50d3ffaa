using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Registry;

/// <summary>Queries to the manager, and their replies.</summary>
internal static class ManagerQueries
{
    /// <summary>Marks a query to the manager.</summary>
    public interface IManagerQuery;

    /// <summary>Marks the answers to <see cref="Allocate"/>.</summary>
    public interface IAllocationAnswer;

    /// <summary>Requests a worker and port for a client: action 0 (PROTOCOL.md section 4).</summary>
    /// <param name="Key">Clients with the same key get the same worker while it is up and has room; null or empty: none.</param>
    /// <param name="Explain">Whether to explain why each server was or was not chosen. This scans every server.</param>
    public sealed record Allocate(string? Key, bool Explain) : IManagerQuery
    {
        /// <summary>The name of a local store. Selects its current primary, regardless of the key. Null for any worker.</summary>
        public string? Origin { get; init; }

        /// <summary>Node ids of workers that the client recently failed to connect to.</summary>
        public ImmutableArray<string> Avoid { get; init; } = [];

        /// <summary>Whether the client requires a TLS port.</summary>
        public bool IsSecure { get; init; }

        /// <summary>Address of the client, without its port; empty when it is not known.</summary>
        public string From { get; init; } = "";
    }

    /// <summary>A connection slot on a worker, reserved until the client connects or the lease expires.</summary>
    /// <param name="Node">Node id of the worker.</param>
    /// <param name="Ip">Its address.</param>
    /// <param name="Port">One of its open client ports.</param>
    /// <param name="Lease">The token that the client presents when it connects.</param>
    /// <param name="Expires">How long the slot stays reserved, from now.</param>
    /// <param name="Explain">Why each server was or was not chosen; empty unless the request asked for that.</param>
    public sealed record AllocationGranted(
        string Node,
        string Ip,
        int Port,
        string Lease,
        TimeSpan Expires,
        ImmutableArray<AllocationCandidate> Explain) : IAllocationAnswer
    {
        /// <summary>
        /// The leadership epoch of the grant. The reply may be sent only while this node is the leader at this epoch.
        /// </summary>
        public long Epoch { get; init; }

        /// <summary>The URL for external clients, or null if they use <see cref="Ip"/> and <see cref="Port"/>.</summary>
        public string? Url { get; init; }
    }

    /// <summary>This manager cannot allocate, because it is not the leader.</summary>
    public sealed record NotAuthority : IAllocationAnswer
    {
        /// <summary>The singleton instance.</summary>
        public static NotAuthority Instance { get; } = new();
    }

    /// <summary>No connection slot was granted.</summary>
    /// <param name="Code">
    /// A code of PROTOCOL.md section 3: <c>no-capacity</c>, or <c>bad-request</c> for a key that is too long.
    /// </param>
    /// <param name="Message">How many workers there are, and why none can accept the client.</param>
    /// <param name="Explain">Why each server was or was not chosen; empty unless the request asked for that.</param>
    public sealed record AllocationRefused(string Code, string Message, ImmutableArray<AllocationCandidate> Explain)
        : IAllocationAnswer;

    /// <summary>Requests the list of servers: action 9 (PROTOCOL.md section 4). Answered with <see cref="FleetView"/>.</summary>
    public sealed record ViewFleet : IManagerQuery
    {
        /// <summary>The number of recent events to include.</summary>
        public int Events { get; init; }
    }

    /// <summary>Every server of the registry as this manager sees it now.</summary>
    /// <param name="Manager">Node id of this manager.</param>
    /// <param name="Authority">Node id of the leader, or empty if there is none.</param>
    /// <param name="Epoch">The leader's epoch, or 0 if there is none.</param>
    /// <param name="Servers">Ordered by node id.</param>
    /// <param name="Holder">Details of the leader and the voters.</param>
    public sealed record FleetView(string Manager, string Authority, long Epoch, ImmutableArray<ServerView> Servers, HolderView Holder)
    {
        /// <summary>The requested number of recent events, oldest first.</summary>
        public ImmutableArray<FleetEvent> Events { get; init; } = [];

        /// <summary>Whether this node also serves action 75.</summary>
        internal bool HasDataView { get; init; }

        /// <summary>The workers of this manager's previous run that have not reported since.</summary>
        internal ImmutableArray<NamedServer> Missing { get; init; } = [];
    }

    /// <summary>A manager's view of leadership.</summary>
    /// <param name="Address">Cluster address of the leader, or null if there is none.</param>
    /// <param name="SinceMs">Milliseconds since this manager learned of the leader, or null if there is none.</param>
    /// <param name="Why">Why there is no leader, or null if there is one.</param>
    /// <param name="Voters">Every voter.</param>
    public sealed record HolderView(string? Address, long? SinceMs, string? Why, ImmutableArray<VoterView> Voters)
    {
        /// <summary>Nothing is known.</summary>
        public static HolderView None { get; } = new(null, null, null, []);
    }

    /// <summary>
    /// Requests the live workers: action 73 (PROTOCOL.md section 4.9). Answered with <see cref="Workers"/> or
    /// <see cref="NotAuthority"/>.
    /// </summary>
    /// <param name="Origin">The name of the store that needs replicas.</param>
    public sealed record ListWorkers(string Origin) : IManagerQuery;

    /// <summary>The live workers.</summary>
    /// <param name="Settled">Whether every worker has had time to connect to this manager.</param>
    /// <param name="Living">Node ids with the cluster addresses of the workers.</param>
    public sealed record Workers(bool Settled, ImmutableArray<KeyValuePair<string, string>> Living) : INoSerializationVerificationNeeded
    {
        /// <summary>The workers among them that are being decommissioned.</summary>
        internal ImmutableHashSet<string> Leaving { get; init; } = [];

        /// <summary>Whether the fleet has more live workers than a reply may list.</summary>
        internal bool IsCut { get; init; }
    }

    /// <summary>
    /// A command for a worker: actions 2-5, 7, 8, 10, 11 (PROTOCOL.md section 4.4). Answered with
    /// <see cref="CommandAnswer"/>.
    /// </summary>
    /// <param name="Request">The command and its target node.</param>
    /// <param name="From">The operator's address, without the port.</param>
    public sealed record Command(CommandRequest Request, string From) : IManagerQuery, INoSerializationVerificationNeeded;

    /// <summary>The worker's reply to a command, or why the command failed. Arrives within twice the command timeout.</summary>
    /// <param name="Reply">The reply, without the request's <c>seq</c>.</param>
    public sealed record CommandAnswer(Reply Reply) : INoSerializationVerificationNeeded;
}
