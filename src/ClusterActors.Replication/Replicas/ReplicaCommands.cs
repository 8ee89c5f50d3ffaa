using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Replicas;

/// <summary>Commands for a <see cref="ReplicaActor"/>.</summary>
internal static class ReplicaCommands
{
    /// <summary>Makes the replica a primary's store, and stops the actor (rule B16). The reply is <see cref="ReplicaEvents.PromotionEnded"/>.</summary>
    /// <param name="Store">The id that the replica must have.</param>
    /// <param name="Ownership">The number with which it must be fenced.</param>
    /// <param name="Tail">The end of the newest log, from a record that the replica is sure to share.</param>
    /// <param name="Target">The place of the primary's store.</param>
    /// <param name="ReplyTo">Receives the reply.</param>
    public sealed record Promote(string Store, long Ownership, ImmutableArray<RecordGroup> Tail, EnginePlace Target, IActorRef ReplyTo)
        : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A primary that is about to link has founded its store at this time, in Unix milliseconds.</summary>
    public sealed record Founded(long At) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>An operator chooses this replica of an <see cref="EarlierStore"/>. <see cref="ReplicaEvents.Reclaimed"/> follows.</summary>
    public sealed record Reclaim : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Deletes the store, and stops the actor.</summary>
    public sealed record Delete : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>Events from a <see cref="ReplicaActor"/>.</summary>
internal static class ReplicaEvents
{
    /// <summary>The replica is no longer needed and can be deleted.</summary>
    public sealed record Released(string Origin) : IOriginMessage, INoSerializationVerificationNeeded;

    /// <summary>The register names only this replica, and this worker is to take the store over.</summary>
    public sealed record Reclaimed(string Origin) : INoSerializationVerificationNeeded;

    /// <summary>The reply to <see cref="ReplicaCommands.Promote"/>. <c>Failure</c> is null on success.</summary>
    public sealed record PromotionEnded(string? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The primary of an in-sync replica has been silent for <see cref="ReplicaOptions.AdoptAfter"/>.</summary>
    public sealed record Orphaned(string Origin, string PrimaryNode) : INoSerializationVerificationNeeded;
}

/// <summary>A replica's replies to appends and fences (PROTOCOL.md section 4.10, actions 42 and 46).</summary>
internal static class ReplicaReplies
{
    /// <summary>Refuses an append or snapshot part, and echoes its <paramref name="term"/> and <paramref name="sent"/>.</summary>
    public static BackupMessage.Ack Refusal(ReplicaState state, ReplicaVerdict verdict, string? why, PeerTerm term, long sent) => new(
        term, state.Store, 0, sent)
    {
        Refused = verdict switch
        {
            ReplicaVerdict.Fenced => AckRefusal.Fenced,
            ReplicaVerdict.Waits => AckRefusal.Waits,
            _ => AckRefusal.Broken,
        },
        Promised = state.Promised.ToPeer(),
        Why = why,
    };

    /// <summary>
    /// Refuses an append whose preceding record is missing. The primary can continue from <paramref name="last"/>.
    /// </summary>
    public static BackupMessage.Ack Behind(ReplicaState state, LogPoint last, PeerTerm term, long sent) =>
        new(term, state.Store, 0, sent) { Refused = AckRefusal.Behind, Last = last.ToPeer() };

    /// <summary>Replies to a fence with the replica's state after it and its last record.</summary>
    public static BackupMessage.Fenced Fenced(ReplicaState state, ReplicaVerdict verdict, LogPoint last, TimeSpan now)
    {
        var answer = new BackupMessage.Fenced(state.Store, state.Promised.ToPeer(), last.ToPeer(), state.ReportedCommit);
        return verdict switch
        {
            ReplicaVerdict.Waits => answer with { WaitMs = (long)Math.Ceiling((state.LeaseUntil - now).TotalMilliseconds) },
            ReplicaVerdict.Fenced => answer with { Refused = $"ownership {state.Promised.Ownership} was already accepted" },
            _ => answer,
        };
    }
}
