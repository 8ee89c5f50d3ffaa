using Akka.Actor;
using Akka.Event;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;

namespace ClusterActors.Replication.Primaries;

/// <summary>Commands for a <see cref="PrimaryActor"/>.</summary>
internal static class PrimaryCommands
{
    /// <summary>Writes are queued in the <see cref="OriginStore"/>.</summary>
    public sealed record WritesQueued : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static WritesQueued Instance { get; } = new();
    }

    /// <summary>A timeout may be due, or offloaded work is done.</summary>
    public sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Tick Instance { get; } = new();
    }

    /// <summary>The shared log was synced.</summary>
    public sealed record Synced : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Synced Instance { get; } = new();
    }

    /// <summary>A read found corrupt data.</summary>
    public sealed record Break(string Reason) : INoSerializationVerificationNeeded;

    /// <summary>Compares the entries with the replicas.</summary>
    public sealed record Scrub : INoSerializationVerificationNeeded;

    /// <summary>An operator's command to take over the origin from its replicas or its current primary.</summary>
    /// <param name="IsForced">Whether to proceed even if acknowledged writes may be lost.</param>
    public sealed record TakeOver(bool IsForced) : INoSerializationVerificationNeeded
    {
        /// <summary>Set if the planner gave the order, and not an operator.</summary>
        public Succession? Succession { get; init; }
    }

    /// <summary>Creates a replica from the local store of a fenced primary. Always answered with <see cref="PrimaryEvents.SeedingEnded"/>.</summary>
    /// <param name="Disk">Where the replica is stored.</param>
    public sealed record SeedReplica(DirectoryPlace Disk) : INoSerializationVerificationNeeded;

    /// <summary>Makes a partition's store a replica if it may become one. Always answered with <see cref="PrimaryEvents.DemotionEnded"/>.</summary>
    public sealed record Demote : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>A message to the supervisor of several stores, about one of them.</summary>
internal interface IOriginMessage
{
    string Origin { get; }
}

/// <summary>Events from a <see cref="PrimaryActor"/>.</summary>
internal static class PrimaryEvents
{
    /// <summary>This worker has become the primary of an origin.</summary>
    public sealed record Promoted(string Origin) : IOriginMessage, INoSerializationVerificationNeeded;

    /// <summary>The register of a partition names this primary, with these replicas.</summary>
    public sealed record Registered(string Origin, Ownership Ownership) : IOriginMessage, INoSerializationVerificationNeeded;

    /// <summary>Another worker is taking over. This primary commits nothing more in its term.</summary>
    public sealed record Fenced(string Origin) : IOriginMessage, INoSerializationVerificationNeeded;

    /// <summary>The primary's term has ended, and other workers can no longer read its store.</summary>
    public sealed record Closed(string Origin) : IOriginMessage, INoSerializationVerificationNeeded;

    /// <summary>The replica can be opened. It starts empty if it could not be seeded.</summary>
    public sealed record SeedingEnded(string Origin) : IOriginMessage, INoSerializationVerificationNeeded;

    /// <summary>The reply to <see cref="PrimaryCommands.Demote"/>. Unless <c>IsPrimary</c>, the worker may hold a replica now.</summary>
    public sealed record DemotionEnded(string Origin, bool IsPrimary) : IOriginMessage, INoSerializationVerificationNeeded;

    /// <summary>The register names another primary of a partition. The parent returns this message once it has stored the entry.</summary>
    public sealed record Replaced(string Origin, Ownership By) : IOriginMessage, INoSerializationVerificationNeeded;

    /// <summary>This worker is no longer the primary of an origin, and has given its store up.</summary>
    public sealed record Lost(string Origin) : IOriginMessage, INoSerializationVerificationNeeded;
}
