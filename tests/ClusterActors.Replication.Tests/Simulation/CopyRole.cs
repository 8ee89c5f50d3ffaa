using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>A copy while its worker runs.</summary>
internal sealed class CopyRole(Simulation world, SimulatedWorker worker)
{
    private readonly Dictionary<SimulatedWorker, Link> _links = [];
    private ReplicaState? _state;
    private (Link Link, Append Append)? _unanswered;

    private TimeSpan Now => worker.Local(world.Time);

    /// <summary>An owner has a new link.</summary>
    public void Linked(Link link)
    {
        _links[link.Owner] = link;
        if (!world.Rules.IsPlaced && worker is { Copied: null, Owner.State.IsFenced: true, Owned: { } fenced })
            Seed(fenced.Log);
    }

    /// <summary>An owner sends something.</summary>
    public void Hear(Link link, Append append)
    {
        if (world.Rules.IsPlaced && worker.Copied is null && !TryMakeRoom())
        {
            link.IsBroken = true;
            return;
        }

        if (append.IsSnapshot && !IsNewest(link) && !world.Bend.TakesLateEntries)
        {
            link.IsBroken = true;
            return;
        }

        if (world.Time < worker.FullUntil)
        {
            _ = Open();
            Answer(link, append, ReplicaVerdict.Broken, default);
            return;
        }

        var (store, state) = Open();
        var (verdict, heard) = ReplicaRules.AcceptTerm(state, append.Term, world.Rules.Lease, Now);
        if (verdict != ReplicaVerdict.Accepted)
        {
            Answer(link, append, verdict, default);
            return;
        }

        if (!TryPromise(store, heard))
            return;
        if (append.IsSnapshot)
            TakeEntries(link, append, store);
        else if (ReplicaRules.Missing(store.Log.Index, append.After) is { } last && !(world.Bend.ComparesSequencesOnly && append.After.Sequence <= store.Log.Index.Last.Sequence))
            Answer(link, append, ReplicaVerdict.Behind, last);
        else if (!TryWrite(store, append))
            Hear(link, append);
        else
            SyncSoon(link, append);
    }

    /// <summary>Somebody wants to own the data, and asks this store.</summary>
    public void Fence(long ownership, Action<Witness> answer, LogTerm? by = null)
    {
        if (world.Rules.IsPlaced && worker.Copied is null)
            return;
        var (store, state) = Open();
        if (world.Bend.LetsInAtOnce)
            state = state with { LeaseUntil = Now };
        var (verdict, next) = ReplicaRules.Fence(state, ownership, Now, by);
        if (verdict == ReplicaVerdict.Waits || !TryPromise(store, next))
            return;
        answer(new Witness(new ReplicaId(worker.Name, store.Id), next.Promised, store.Log.Index.Last, _state!.ReportedCommit));
    }

    /// <summary>The owner does not need the copy any more.</summary>
    public void Release(Link link, LogTerm term, string store)
    {
        if (worker.Copied is not { } copied || (!IsNewest(link) && !world.Bend.HeedsOldLinks))
            return;
        if (!ReplicaRules.IsReleased(Open().State, term, store))
            return;
        world.Story?.Tell(world.Time, worker.Name, $"deletes its copy {copied.Id}");
        if (!world.IsRegisterLost && world.Register.Value.Active?.Set.Has(new ReplicaId(worker.Name, copied.Id)) == true)
            throw new Violation($"{worker.Name} deletes {copied.Id}, which counts");
        (_state, _unanswered, worker.Copied) = (null, null, null);
    }

    /// <summary>Completes the replica's log from a source, and makes it the primary's store (rule B16).</summary>
    public bool TryPromote(FailoverEffect.Promote promote, long ownership, SimulatedLog? source)
    {
        if (worker is not { Owned: null, Copied: { } store } || store.Id != promote.Store || Open().State.Promised != new LogTerm(ownership, 0))
            return false;
        var first = world.Bend.PromotesUncommittedRecords ? store.Log.Index.Last.Sequence : Math.Max(promote.After, _state!.Committed);
        for (var sequence = first + 1; sequence <= source?.Index.Last.Sequence; sequence++)
        {
            if (store.Log.Index.TermAt(sequence) == source.PointAt(sequence).Term)
                continue;
            store.Log.CutAfter(sequence - 1);
            store.Log.Append(source.PointAt(sequence).Term, source.WriteAt(sequence));
            if (world.Dies(worker))
                return false;
        }

        for (var sequence = Math.Max(store.Log.Index.Base.Sequence, source?.Index.Base.Sequence ?? 0) + 1; sequence <= source?.Index.Last.Sequence; sequence++)
        {
            if (store.Log.PointAt(sequence) != source.PointAt(sequence))
                throw new Violation($"{worker.Name} is promoted with {store.Log.PointAt(sequence)} in place of {source.PointAt(sequence)}");
        }

        store.Log.Sync(long.MaxValue);
        store.File = new StoreMetadata(store.Id, store.Promised, ownership, null, null);
        (_state, _unanswered, worker.Copied, worker.Owned) = (null, null, null, store);
        world.Story?.Tell(world.Time, worker.Name, $"PROMOTES its copy {store.Id} at {store.Log.Index.Last}");
        return true;
    }

    /// <summary>Gives the primary's store up. It continues as a replica if the register names it as one.</summary>
    public void YieldTo(Ownership? primary)
    {
        if (worker is { Copied: null, Owned: { } store } && primary?.Set.Has(new ReplicaId(worker.Name, store.Id)) == true && !world.Bend.DeletesPromotedStores)
            Demote(store);
        worker.Owned = null;
    }

    // A primary that may still serve refuses the link. A store that cannot become the replica stays beside a new one.
    private bool TryMakeRoom()
    {
        if (worker.Owner is { State.IsSuperseded: false })
            return false;
        if (worker.Owned is { File.MayBecomeReplica: true } store)
            Demote(store);
        return true;
    }

    private void Demote(SimulatedStore store)
    {
        store.Log.Sync(long.MaxValue);
        store.Promised = store.File.AsReplica().Term;
        (worker.Owner, worker.Taker, worker.Owned, worker.Copied) = (null, null, null, store);
        (_state, _unanswered) = (null, null);
        world.Story?.Tell(world.Time, worker.Name, $"DEMOTES {store.Id} at {store.Log.Index.Last}");
    }

    // A fenced primary starts the replica for its successor from its own committed entries (rule B7).
    private void Seed(SimulatedLog fenced)
    {
        var through = world.Bend.SeedsUncommittedRecords ? fenced.Index.Last.Sequence : fenced.Applied;
        var log = new SimulatedLog();
        log.Load(fenced.Through(through), fenced.PointAt(through));
        worker.Copied = world.NewStore(log);
        world.Story?.Tell(world.Time, worker.Name, $"seeds its copy {worker.Copied.Id} through {log.Index.Last}");
    }

    private bool IsNewest(Link link) => _links.GetValueOrDefault(link.Owner) == link;

    private (SimulatedStore Store, ReplicaState State) Open()
    {
        var store = worker.Copied ??= world.NewStore(new SimulatedLog());
        _state ??= ReplicaState.Start(store.Id, store.Promised, store.Log.Flushed, world.Rules.Lease, Now);
        return (store, _state);
    }

    // What was written for an older owner is dealt with before a newer one is let in, so that neither is told what is true of the other.
    private bool TryPromise(SimulatedStore store, ReplicaState next)
    {
        if (next.Promised != _state!.Promised && !world.Bend.AnswersAfterPromise)
        {
            Sync();
            next = next with { Shared = _state.Shared, Committed = _state.Committed, IsConfirmed = _state.IsConfirmed };
        }

        _state = next;
        if (!world.Bend.ForgetsPromises)
            store.Promised = next.Promised;
        return !world.Dies(worker);
    }

    private void TakeEntries(Link link, Append append, SimulatedStore store)
    {
        Sync();
        if (world.Bend.TakesLateEntries || ReplicaRules.NeedsSnapshot(_state!, store.Log.Index, append.Term, append.After))
        {
            if (IsSetAside(_state!, append.After.Sequence))
            {
                Hear(link, append);
                return;
            }

            store.Log.Load(append.Writes, append.After);
        }

        _state = ReplicaRules.Share(_state!, append.Commit, append.After.Sequence);
        Answer(link, append, ReplicaVerdict.Accepted, default);
    }

    // Whatever comes until then is synced and answered together.
    private void SyncSoon(Link link, Append append)
    {
        if (_unanswered is null)
            world.At(worker, world.Random.NextInt64(world.Random.Next(10) == 0 || world.Bend.AnswersAfterPromise ? Simulation.Lease / 5 : 5_000), Sync);
        _unanswered = (link, append);
    }

    private void Sync()
    {
        if (_unanswered is not var (link, append) || worker.Copied is not { } store)
            return;
        _unanswered = null;
        if (!world.Bend.CopyDoesNotSync)
            store.Log.Sync(long.MaxValue);
        var committed = _state!.Committed;
        _state = ReplicaRules.Share(_state, append.Commit, world.Bend.AcknowledgesItsOwnEnd ? store.Log.Index.Last.Sequence : append.Last.Sequence);
        if (IsNewest(link))
            _state = ReplicaRules.Confirm(_state, store.Log.Index, append.Commit);
        if (_state.Committed < committed)
            throw new Violation($"{worker.Name} takes the commit mark of its copy back");
        store.Log.Apply(_state.Committed);
        if (world.Random.Next(10) == 0)
            store.Log.Flush();
        if (world.Random.Next(50) == 0)
            store.Log.Drop(store.Log.Flushed);
        Answer(link, append, ReplicaVerdict.Accepted, default);
    }

    private bool IsSetAside(ReplicaState state, long kept)
    {
        if (!ReplicaRules.IsContradicted(state, kept))
            return false;
        if (world.Register.Forced == 0)
            throw new Violation($"{worker.Name} would keep its copy through {kept}, and has committed through {state.Committed}");
        world.Story?.Tell(world.Time, worker.Name, $"sets its copy {state.Store} aside");
        (_state, _unanswered, worker.Copied) = (null, null, null);
        return true;
    }

    private bool TryWrite(SimulatedStore store, Append append)
    {
        var first = ReplicaRules.FirstNew(store.Log.Index, append.Beginnings(), append.Last);
        if (first <= Math.Min(append.Last.Sequence, store.Log.Index.Last.Sequence))
        {
            if (IsSetAside(_state!, first - 1))
                return false;
            store.Log.CutAfter(first - 1);
        }

        for (var sequence = first; sequence <= append.Last.Sequence; sequence++)
        {
            var i = (int)(sequence - append.After.Sequence - 1);
            store.Log.Append(append.Terms[i], append.Writes[i]);
        }

        return true;
    }

    private void Answer(Link link, Append append, ReplicaVerdict verdict, LogPoint last)
    {
        var state = _state!;
        var answer = new ReplicaAnswer(append.Term, state.Store, append.SentAt, verdict, verdict == ReplicaVerdict.Accepted ? state.Shared.Sequence : 0, last, state.Promised);
        world.Links.ToOwner(link, () => link.Owner.Owner?.Heard(link, worker.Name, answer));
    }
}
