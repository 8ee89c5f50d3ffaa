using System.Collections.Immutable;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Rules;

/// <summary>What a store says about itself when it is probed or fenced.</summary>
/// <param name="Id">The worker and the store.</param>
/// <param name="Promised">The highest term that it has accepted.</param>
/// <param name="Last">Its last record.</param>
/// <param name="Committed">The last sequence that it knows to be committed; 0 if it is not confirmed.</param>
internal sealed record Witness(ReplicaId Id, LogTerm Promised, LogPoint Last, long Committed)
{
    /// <summary>Whether it was compared with another store since its worker started. Otherwise its disk may be older than it was.</summary>
    public bool IsConfirmed => Committed > 0;
}

/// <summary>The primary's store on this worker when a failover begins.</summary>
/// <param name="Node">This worker.</param>
/// <param name="File">Its metadata.</param>
/// <param name="Last">Its last record.</param>
/// <param name="IsConfirmed">Whether it has served since this worker started.</param>
internal sealed record OwnStore(string Node, StoreMetadata File, LogPoint Last, bool IsConfirmed)
{
    public ReplicaId Id => new(Node, File.Store);

    public Witness Witness => new(Id, File.Term, Last, IsConfirmed ? 1 : 0);

    /// <summary>Whether another store proves that this one has lost records or terms that it once had.</summary>
    public bool IsOlderThan(Witness other) =>
        other.Committed > Last.Sequence || (other.Promised.Ownership == File.Term.Ownership && other.Promised > File.Term);
}

/// <summary>Decides whether the stores that have replied are sure to hold every acknowledged write (rules B7 and B13).</summary>
/// <param name="Active">The primary and its in-sync replicas.</param>
/// <param name="Stores">Those of their stores that have replied.</param>
/// <param name="Replied">The workers that have replied, with or without their store.</param>
internal sealed record Witnesses(Ownership Active, ImmutableArray<Witness> Stores, IReadOnlySet<string> Replied)
{
    /// <summary>The workers that may still reply with a newer store.</summary>
    public IEnumerable<string> Awaited => Active.Members.Select(member => member.Node).Where(node => !Replied.Contains(node));

    /// <summary>Whether the stores hold every acknowledged write even if one of their disks has gone back in time.</summary>
    public bool AreCertain => Cover(Stores) && Stores.All(store => store.IsConfirmed || Cover(Stores.Remove(store)));

    /// <summary>Returns the store with the newest log. Of equal ones, the primary's comes first.</summary>
    public static Witness Newest(IEnumerable<Witness> stores, ReplicaId primary) => stores
        .OrderByDescending(store => store.Last.Term)
        .ThenByDescending(store => store.Last.Sequence)
        .ThenByDescending(store => store.Id == primary)
        .ThenBy(store => store.Id.Node, StringComparer.Ordinal)
        .First();

    /// <summary>
    /// Whether to continue with these stores. Unless they are certain, every worker must have replied. After a wait, two stores
    /// are enough, so that one absent worker of three stops nothing. One unconfirmed store never outvotes an absent one.
    /// </summary>
    public bool AreSufficient(bool hasWaited) =>
        AreCertain || (Cover(Stores) && (!Awaited.Any() || (hasWaited && (Stores.Length > 1 || Active.Set.Needed == 0))));

    private bool Cover(ImmutableArray<Witness> stores) =>
        stores.Any(store => store.Id == Active.Primary) || (Active.Set.Needed > 0 && stores.Length >= Active.Set.FencesNeeded);
}
