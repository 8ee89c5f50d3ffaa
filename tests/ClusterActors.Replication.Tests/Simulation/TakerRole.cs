using System.Collections.Immutable;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>Somebody who wants to own the data, while he tries.</summary>
internal sealed class TakerRole(Simulation world, SimulatedWorker worker, bool isOrdered, bool isForced, PrimaryState? ended)
{
    private FailoverState _state = null!;
    private SimulatedLog? _fetched;
    private (ReplicaId From, OwnerRole? Owner, SimulatedLog Log)? _prepared;

    private TimeSpan Now => worker.Local(world.Time);

    public void Start()
    {
        worker.Taker = this;
        if (!world.Bend.FoundTailIsNotSynced)
            worker.Owned?.Log.Sync(long.MaxValue);
        Follow(FailoverRules.Start(
            new FailoverState
            {
                Rules = world.Rules,
                Node = worker.Name,
                Own = worker.Owned is { } own ? new OwnStore(worker.Name, own.File, own.Log.Index.Last, ended is not null || world.Bend.TrustsItsOwnDisk) : null,
                LocalReplica = world.Rules.IsPlaced ? worker.Copied?.Id : null,
                MayPromote = world.Rules.IsPlaced,
                MayResume = ended is null && !isForced && worker.Owned is { File.MayResume: true },
                Seen = Math.Max(ended?.Outbid ?? 0, worker.Owned?.File.Promised ?? 0),
                IsOrdered = isOrdered,
                IsForced = isForced,
                Succession = world is { Rules.IsPlaced: true, IsQuiet: false, Register.Value.Active: { } active } && isOrdered && !isForced
                    ? new Succession(active.Primary.Node, IsPlanned: world.Random.Next(2) == 0)
                    : null,
                YieldsUntil = !isOrdered && worker.Owned is { } owned && owned.File.Promised > owned.File.Term.Ownership ? Now + world.Rules.TakeoverTimeout : default,
            },
            Now));
        Tick();
    }

    private void Give(FailoverInput input)
    {
        if (worker.Taker == this)
            Follow(FailoverRules.Step(_state, input, Now));
    }

    private void Follow(FailoverStep step)
    {
        _state = step.State;
        foreach (var effect in step.Effects)
        {
            if (world.Dies(worker))
                return;
            Carry(effect);
        }
    }

    private void Carry(FailoverEffect effect)
    {
        if (effect is not FailoverEffect.Read)
            world.Story?.Tell(world.Time, worker.Name, $"  {effect}");
        switch (effect)
        {
            case FailoverEffect.Read:
                world.Register.Ask(worker, null, Answered);
                break;
            case FailoverEffect.Change change:
                world.Register.Ask(worker, (change.Revision, change.Value), Answered);
                break;
            case FailoverEffect.Fence fence:
                Ask([.. fence.Stores.Select(store => store.Node).Union(fence.AndOthers ? world.Workers.Select(other => other.Name) : [])], FailoverPhase.Fencing, fence.Ownership);
                break;
            case FailoverEffect.Probe probe:
                Ask(probe.Nodes, _state.Phase, 0);
                break;
            case FailoverEffect.ListWorkers:
                world.IsBeyondPromise |= isForced;
                world.At(worker, 1_000, ListWorkers);
                break;
            case FailoverEffect.Extend extend:
                Extend(extend);
                break;
            case FailoverEffect.Resume:
                worker.Taker = null;
                CheckWitnesses();
                new OwnerRole(world, worker, worker.Owned!).Start();
                break;
            case FailoverEffect.Prepare prepare:
                Prepare(prepare.From);
                break;
            case FailoverEffect.Fetch fetch:
                Fetch(fetch.From);
                break;
            case FailoverEffect.Promote promote:
                Promote(promote);
                break;
            case FailoverEffect.BecomePrimary own:
                worker.Taker = null;
                CheckWitnesses();
                Own(own);
                break;
            case FailoverEffect.GiveUp given:
                worker.Taker = null;
                if (given.Primary?.Primary.Node != worker.Name)
                    worker.Copy!.YieldTo(given.Primary);
                break;
        }
    }

    private void Answered(RegisterAnswer answer)
    {
        if (answer is RegisterAnswer.Found { Value.Active: { } active } found)
        {
            if (world.Bend.WipedOwnerIsNew && worker.Owned is null)
                answer = found with { Value = found.Value with { Active = null } };
            else if (world.Bend.OneFenceIsEnough && active.Set.Needed > 0)
                answer = found with { Value = found.Value with { Active = active with { Set = active.Set with { Needed = active.Set.Replicas.Length } } } };
        }

        Give(new FailoverInput.RegisterAnswered(answer));
    }

    // Without its register, a store that is only on absent workers looks like a new one.
    private void ListWorkers()
    {
        if (world.IsRegisterLost && !world.Workers.Any(other => other is { IsUp: true, Copied: not null }))
            world.Excuse();
        Give(new FailoverInput.WorkersListed(world.Peers(worker).Add(worker.Name), IsSettled: true));
    }

    // A disk that has gone back is beyond the promise only with a second fault: the one other store with its writes is absent,
    // or there is no leader and all the stores that agree with it have been replaced.
    private void CheckWitnesses()
    {
        if (_state is { IsLeaderless: true, Register.Active.Members: var agreeing } && agreeing.Any(store => store.Node == world.OldDisk?.Name)
            && !agreeing.Any(store => store.Node != world.OldDisk!.Name && world.Register.Value.Active?.Members.Contains(store) == true))
        {
            world.Excuse();
        }

        if (_state.Register.Active is { } active && world.OldDisk is { } old && _state.Witnesses is { AreCertain: false } witnesses
            && witnesses.Stores.Any(store => store.Id.Node == old.Name) && (active.Set.Needed == 0 || (witnesses.Stores.Length > 1 && witnesses.Awaited.Any())))
        {
            world.Excuse();
        }
    }

    /// <summary>Sends a fence, or with the number 0 a probe, until the workers have replied.</summary>
    private void Ask(ImmutableArray<string> nodes, FailoverPhase phase, long ownership)
    {
        if (worker.Taker != this || _state.Phase != phase || _state.Ownership != ownership)
            return;
        foreach (var node in nodes.Where(node => _state.Replies.GetValueOrDefault(node) is null))
            Ask(world.Find(node), ownership);
        world.At(worker, Simulation.Lease / 10, () => Ask(nodes, phase, ownership));
    }

    // The link leads to the store that the register names. A store that is being checked does not reply to other workers.
    private void Ask(SimulatedWorker other, long ownership) => world.Links.Post(worker, other, () =>
    {
        void Answer(Witness? store) => world.Links.Post(other, worker, () => Give(new FailoverInput.Replied(other.Name, store is null ? null : store with
        {
            Last = world.Bend.ComparesSequencesOnly ? store.Last with { Term = default } : store.Last,
            Committed = world.Bend.TrustsRestartedReplicas ? Math.Max(1, store.Committed) : store.Committed,
        })));

        if (other.Owner is { } owner && (owner.State.Set is not null || other.Copied is null))
            owner.Fence(ownership, Answer);
        else if (other is { Owner: null, Owned: not null } && other != worker && world.Register.Value.Active?.Primary.Node == other.Name)
            return;
        else if (other.Copied is not null)
            other.Copy?.Fence(ownership, Answer);
        else if (other.Owned is null)
            Answer(null);
    });

    private void Extend(FailoverEffect.Extend extend)
    {
        var other = world.Find(extend.From.Node);
        bool IsMeant() => worker.Taker == this && _state.Phase == FailoverPhase.Extending && worker.Owned!.Log.Index.Last == extend.After;
        world.Links.Post(worker, other, () =>
        {
            if (other.Copied is not { } store || store.Id != extend.From.Store || store.Log.Index.Base.Sequence > extend.After.Sequence || store.Log.Index.Last.Term != extend.After.Term)
                return;
            var log = store.Log.Copy();
            world.Links.Post(other, worker, () =>
            {
                if (!IsMeant())
                    return;
                for (var sequence = extend.After.Sequence + 1; sequence <= log.Index.Last.Sequence; sequence++)
                    worker.Owned!.Log.Append(log.PointAt(sequence).Term, log.WriteAt(sequence));
                worker.Owned!.Log.Sync(long.MaxValue);
                Give(FailoverInput.Fetched.Instance);
            });
        });
        world.At(worker, Simulation.Lease, () =>
        {
            if (IsMeant())
                Give(new FailoverInput.NotFetched("nothing came"));
        });
    }

    // The link on which the beginning came ends with the owner who gave it.
    private void Prepare(ReplicaId from)
    {
        var other = world.Find(from.Node);
        bool IsMeant() => worker.Taker == this && _state.Phase == FailoverPhase.Preparing;
        world.Links.Post(worker, other, () =>
        {
            if (other.Owned?.Id != from.Store)
                return;
            var (owner, log) = (other.Owner, other.Owned.Log.Copy());
            world.Links.Post(other, worker, () =>
            {
                if (!IsMeant())
                    return;
                _prepared = (from, owner, log);
                Give(FailoverInput.Fetched.Instance);
            });
        });
        world.At(worker, Simulation.Lease, () =>
        {
            if (IsMeant())
                Give(new FailoverInput.NotFetched("nothing came"));
        });
    }

    /// <summary>What is here of a store with what it has more by now.</summary>
    private SimulatedLog Continue(SimulatedWorker other, ReplicaId from, SimulatedLog now)
    {
        if (_prepared is not { } prepared || prepared.From != from || !(world.Bend.ContinuesAnotherOwner || (prepared.Owner is not null && prepared.Owner == other.Owner)))
            return now.Copy();
        var log = prepared.Log.Copy();
        if (log.Index.Last.Sequence < now.Index.Base.Sequence)
            return now.Copy();
        for (var sequence = log.Index.Last.Sequence + 1; sequence <= now.Index.Last.Sequence; sequence++)
            log.Append(now.PointAt(sequence).Term, now.WriteAt(sequence));
        return log.Copy();
    }

    private void Promote(FailoverEffect.Promote promote)
    {
        var ownership = _state.Ownership;
        bool IsMeant() => worker.Taker == this && _state.Ownership == ownership && _state.Phase == FailoverPhase.Promoting;
        void Finish(SimulatedLog? source)
        {
            if (IsMeant())
                Give(worker.Copy!.TryPromote(promote, ownership, source) ? FailoverInput.Fetched.Instance : new FailoverInput.NotFetched("the replica has changed"));
        }

        if (promote.From is not { Id: var from, Last: var last } || world.Bend.PromotesWithoutFetching)
        {
            world.At(worker, world.Random.NextInt64(Simulation.Lease / 10), () => Finish(null));
            return;
        }

        var other = world.Find(from.Node);
        world.Links.Post(worker, other, () =>
        {
            if ((other.Copied?.Id == from.Store ? other.Copied : other.Owned?.Id == from.Store ? other.Owned : null)?.Log.Copy() is { } log
                && log.Index.Last == last && log.Index.Base.Sequence <= promote.After)
            {
                world.Links.Post(other, worker, () => Finish(log));
            }
        });
        world.At(worker, Simulation.Lease, () =>
        {
            if (IsMeant())
                Give(new FailoverInput.NotFetched("nothing came"));
        });
    }

    private void Fetch(ReplicaId from)
    {
        var (other, ownership) = (world.Find(from.Node), _state.Ownership);
        if (world.Bend.HalfIsWhole && _state.Register.Active is { } active && active.Primary.Node == worker.Name)
            worker.Owned = new SimulatedStore(active.Primary.Store, new SimulatedLog()) { File = new StoreMetadata(active.Primary.Store, new LogTerm(active.Number, 9), 0, active.Set, null) };
        bool IsMeant() => worker.Taker == this && _state.Ownership == ownership && _state.Phase == FailoverPhase.Fetching;
        world.Links.Post(worker, other, () =>
        {
            if ((other.Copied?.Id == from.Store ? other.Copied : other.Owned?.Id == from.Store ? other.Owned : null) is not { } store)
                return;
            var log = Continue(other, from, store.Log);
            world.Links.Post(other, worker, () =>
            {
                if (!IsMeant())
                    return;
                _fetched = log;
                Give(FailoverInput.Fetched.Instance);
            });
        });
        world.At(worker, Simulation.Lease, () =>
        {
            if (IsMeant())
                Give(new FailoverInput.NotFetched("nothing came"));
        });
    }

    private void Own(FailoverEffect.BecomePrimary own)
    {
        var store = own.Source switch
        {
            FailoverSource.Kept => own.KeepsId ? worker.Owned! : world.NewStore(worker.Owned!.Log),
            FailoverSource.Promoted => worker.Owned!,
            FailoverSource.Fetched => own.KeepsId ? new SimulatedStore(worker.Owned!.Id, _fetched!) : world.NewStore(_fetched!),
            _ => world.NewStore(new SimulatedLog()),
        };
        if (own.MayLackWrites)
            world.Register.Forced = own.Ownership;
        store.File = new StoreMetadata(store.Id, new LogTerm(own.Ownership, 0), own.Ownership, null, null);
        worker.Owned = store;
        if (!world.Dies(worker))
            new OwnerRole(world, worker, store).Start(own.MayLackWrites);
    }

    private void Tick()
    {
        if (worker.Taker != this)
            return;
        Give(FailoverInput.Tick.Instance);
        world.At(worker, Simulation.Lease / 10, Tick);
    }
}
