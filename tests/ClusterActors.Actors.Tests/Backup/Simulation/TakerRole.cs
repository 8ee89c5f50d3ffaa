using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Tests.Backup.Simulation;

/// <summary>Somebody who wants to own the data, while he tries.</summary>
internal sealed class TakerRole(Simulation world, SimulatedWorker worker, bool isOrdered, bool isForced)
{
    private FailoverState _state = null!;
    private SimulatedLog? _fetched;
    private (ReplicaId From, OwnerRole? Owner, SimulatedLog Log)? _prepared;

    private TimeSpan Now => worker.Local(world.Time);

    public void Start()
    {
        worker.Taker = this;
        Follow(FailoverRules.Start(
            new FailoverState
            {
                Rules = world.Rules,
                Node = worker.Name,
                Store = worker.Owned?.Id,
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
                Fence(fence);
                break;
            case FailoverEffect.Prepare prepare:
                Prepare(prepare.From);
                break;
            case FailoverEffect.Fetch fetch:
                Fetch(fetch.From);
                break;
            case FailoverEffect.BecomePrimary own:
                worker.Taker = null;
                Own(own);
                break;
            case FailoverEffect.GiveUp:
                (worker.Taker, worker.Owned) = (null, null);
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

    private void Fence(FailoverEffect.Fence fence)
    {
        if (worker.Taker != this || _state.Phase != FailoverPhase.Fencing || _state.Ownership != fence.Ownership)
            return;
        var others = fence.AndOthers ? world.Workers.Where(other => other.Copied is not null).Select(other => new ReplicaId(other.Name, other.Copied!.Id)) : [];
        foreach (var copy in fence.Stores.Union(others))
        {
            if (!_state.Accepted.ContainsKey(copy))
                Fence(copy, fence.Ownership);
        }

        world.At(worker, Simulation.Lease / 10, () => Fence(fence));
    }

    private void Fence(ReplicaId copy, long ownership)
    {
        var other = world.Find(copy.Node);
        void Answer(LogPoint? last, long promised) => world.Links.Post(other, worker, () =>
        {
            if (last is { } point)
                Give(new FailoverInput.Accepted(copy, world.Bend.ComparesSequencesOnly ? point with { Term = default } : point, ownership));
            else
                Give(new FailoverInput.Outbid(promised));
        });
        world.Links.Post(worker, other, () =>
        {
            if (other.Copied?.Id == copy.Store)
                other.Copy?.Fence(ownership, Answer);
            else if (other.Owned is { } owned && owned.Id == copy.Store)
                FenceOwner(other, owned, ownership, Answer);
        });
    }

    private static void FenceOwner(SimulatedWorker other, SimulatedStore owned, long ownership, Action<LogPoint?, long> answer)
    {
        if (other.Owner is { } owner)
        {
            owner.Fence(ownership, answer);
            return;
        }

        if (ownership > Math.Max(owned.File.Promised, owned.File.Term.Ownership))
            owned.File = owned.File with { Promised = ownership };
        answer(owned.File.Promised == ownership ? owned.Log.Index.Last : null, owned.File.Promised);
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
            var (owner, log) = (other.Owner, InPlace(other.Owned.Log));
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
            return InPlace(now);
        var log = prepared.Log.Copy();
        if (log.Index.Last.Sequence < now.Index.Base.Sequence)
            return now.Copy();
        for (var sequence = log.Index.Last.Sequence + 1; sequence <= now.Index.Last.Sequence; sequence++)
            log.Append(now.PointAt(sequence).Term, now.WriteAt(sequence));
        return log.Copy();
    }

    /// <summary>Builds a partition from the applied entries of the replica on this worker, and the source's records after them.</summary>
    private SimulatedLog InPlace(SimulatedLog source)
    {
        if (!world.Rules.IsPlaced || worker.Copied is not { } own || FailoverRules.LocalBase(_state)?.Store != own.Id)
            return source.Copy();
        var through = world.Bend.PromotesUncommittedRecords ? own.Log.Index.Last.Sequence : own.Log.Applied;
        if (through < source.Index.Base.Sequence || through > source.Index.Last.Sequence)
            return source.Copy();
        var log = new SimulatedLog();
        log.Load(own.Log.Through(through), source.PointAt(through));
        for (var sequence = through + 1; sequence <= source.Index.Last.Sequence; sequence++)
            log.Append(source.PointAt(sequence).Term, source.WriteAt(sequence));
        return log.Copy();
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
            FailoverSource.Kept => worker.Owned!,
            FailoverSource.Fetched => world.NewStore(_fetched!),
            _ => world.NewStore(new SimulatedLog()),
        };
        if (own.MayLack)
            world.Register.Forced = own.Ownership;
        store.File = new StoreMetadata(store.Id, new LogTerm(own.Ownership, 0), Math.Max(own.Ownership, store.File.Promised), null, null);
        worker.Owned = store;
        if (!world.Dies(worker))
            new OwnerRole(world, worker, store).Start(own.MayLack);
    }

    private void Tick()
    {
        if (worker.Taker != this)
            return;
        Give(FailoverInput.Tick.Instance);
        world.At(worker, Simulation.Lease / 10, Tick);
    }
}
