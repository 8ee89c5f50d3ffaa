using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Primaries;

/// <summary>Events that a primary gets from its supervisor.</summary>
internal static class BackupEvents
{
    /// <summary>The other workers that are currently known.</summary>
    /// <param name="Peers">The live workers.</param>
    /// <param name="IsSettled">Whether all workers have had time to register.</param>
    public sealed record BackupPeersKnown(ImmutableArray<BackupPeer> Peers, bool IsSettled) : INoSerializationVerificationNeeded
    {
        /// <summary>Whether a replica must confirm writes even with <c>acks = local</c>, so that a takeover needs no force.</summary>
        public bool MustConfirm { get; init; }

        /// <summary>The workers that the planner has chosen for a partition, best first; null for a local store.</summary>
        public ImmutableArray<string>? Holders { get; init; }

        /// <summary>How many replicas the planner wants for a partition; null for what the settings say.</summary>
        public Redundancy? Redundancy { get; init; }
    }
}

/// <summary>What a primary of a partition aims for.</summary>
/// <param name="Replicas">The number of replicas.</param>
/// <param name="KeepsReplica">See <see cref="BackupRules.KeepsReplica"/>.</param>
internal sealed record Redundancy(int Replicas, bool KeepsReplica);
