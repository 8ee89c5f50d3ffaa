using System.Collections.Immutable;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>The owner of the data while it runs: does what the rules say, in the order they say it.</summary>
internal sealed class OwnerRole(Simulation world, SimulatedWorker worker, SimulatedStore store)
{
    private readonly Dictionary<string, Link> _links = [];
    private readonly HashSet<Link> _opened = [];
    private PrimaryState _state = null!;

    public PrimaryState State => _state;

    private SimulatedLog Log => store.Log;

    private TimeSpan Now => worker.Local(world.Time);

    /// <summary>Whether a client that asks now is shown the data.</summary>
    public bool MayRead => world.Bend.ReadsWithoutLease ? _state.ServesUntil != TimeSpan.MinValue : Now < _state.ServesUntil;

    /// <summary>Begins the next start of an ownership; the store's file says what was.</summary>
    public void Start(bool mayLack = false)
    {
        if (!world.Bend.FoundTailIsNotSynced)
            Log.Sync(long.MaxValue);
        if (!world.Bend.StartsTheSameTerm || store.File.Term.Start == 0)
            store.File = store.File.NextTerm(null, world.Time / 1000);
        if (world.Dies(worker))
            return;
        Log.Append(store.File.Term, world.NextWrite());
        if (world.Dies(worker))
            return;
        if (!world.Bend.FoundTailIsNotSynced)
            Log.Sync(long.MaxValue);
        world.Story?.Tell(world.Time, worker.Name, $"OWNS at {store.File.Term} with {Log.Index.Last}, set {store.File.Set}, next {store.File.Next}, promised {store.File.Promised}");
        worker.Owner = this;
        Follow(PrimaryRules.Start(world.Rules, worker.Name, store.File, Seen(), Now, mayLack));
        Meet();
        Tick();
    }

    public void Write()
    {
        if (_state.Set is null || _state.IsFenced)
            return;
        for (var i = world.Random.Next(1, 4); i > 0; i--)
            Log.Append(_state.Term, world.NextWrite());
        Give(new PrimaryInput.Wrote(Seen()));
        var through = Log.Index.Last.Sequence;
        world.At(worker, world.Random.NextInt64(world.Random.Next(10) == 0 || world.Bend.AnswersAfterPromise ? Simulation.Lease / 2 : 10_000), () =>
        {
            if (worker.Owner != this)
                return;
            Log.Sync(through);
            Give(new PrimaryInput.Wrote(Seen()));
        });
    }

    public void Read()
    {
        if (world.Bend.ReadsBeforeCommit && MayRead)
            world.Judge.Read(worker, Log.Through(Log.Index.Last.Sequence));
        else if (MayRead || (world.Bend.ServesBeforeItsTerm && _state.Set is { } set && Now < Quorum.LeaseOf(set, _state.Streams, world.Rules)))
            world.Judge.Read(worker, Log.Through(Log.Applied));
    }

    public void Fence(long ownership, Action<Witness> answer)
    {
        if (!world.Bend.StopsInWordsOnly)
            Give(new PrimaryInput.Fenced(ownership));
        var term = _state.Term;
        if (worker.Owner == this && ownership > 0 && ((_state.IsFenced && _state.Promised == ownership) || world.Bend.StopsInWordsOnly))
        {
            foreach (var link in _links.Values)
                world.Links.Late(link, () => link.Copy.Copy?.Fence(ownership, _ => { }, term));
        }

        if (worker.Owner == this)
            answer(new Witness(_state.Self, _state.IsFenced ? new LogTerm(_state.Promised, 0) : term, Log.Index.Last, Math.Max(1, _state.Committed)));
    }

    public void Give(PrimaryInput input)
    {
        if (worker.Owner == this)
            Follow(PrimaryRules.Step(_state, input, Now));
    }

    public void Heard(Link link, string node, ReplicaAnswer answer)
    {
        // An owner listens to no link that he has given up. What was said to an earlier start of his may come all the same.
        if (_opened.Contains(link) && _links.GetValueOrDefault(node) != link)
            return;
        if (answer.Verdict != ReplicaVerdict.Accepted)
            world.Story?.Tell(world.Time, worker.Name, $"hears from {node}: {answer.Verdict}, {answer.Store}, last {answer.Last}, promised {answer.Promised}");
        if (world.Bend.CountsOlderTerms)
            answer = answer with { Term = _state.Term };
        if (world.Bend.IgnoresStores && _state.Set?.Replicas.FirstOrDefault(copy => copy.Node == node) is { Store: { } known })
            answer = answer with { Store = known };
        Give(new PrimaryInput.Answered(node, answer));
    }

    // What the rules are told of the log.
    private LogIndex Seen() => world.Bend.OwnerDoesNotSync || world.Bend.FoundTailIsNotSynced ? Log.Index with { Durable = Log.Index.Last.Sequence } : Log.Index;

    private void Follow(PrimaryStep step)
    {
        var before = _state;
        _state = step.State;
        if (_state.Committed < before?.Committed)
            throw new Violation($"{worker.Name} takes its commit mark back from {before.Committed} to {_state.Committed}");
        if (world.Bend.BelievesChangesAtOnce && _state is { Next: { } next, Set: not null })
            _state = _state with { Set = next };
        foreach (var effect in step.Effects)
        {
            if (world.Dies(worker))
                return;
            Carry(effect);
        }

        if (worker.Owner != this)
            return;
        if (_state.Committed > Log.Applied || _state.Committed > (before?.Committed ?? 0))
        {
            world.Judge.Commit(worker, Log.Through(_state.Committed), before?.Committed ?? 0);
            Log.Apply(world.Bend.EntriesAheadOfCommit ? Log.Index.Last.Sequence : _state.Committed);
        }

        foreach (var node in _state.Streams.Values.Select(stream => stream.Node))
            Stream(node);
    }

    private void Stream(string node)
    {
        while (_links.TryGetValue(node, out var link) && _state.NextFor(node, Now) is { } step)
        {
            var stream = _state.Streams[node];
            var at = Streaming.TimeOfNext(stream, Now);
            var append = step switch
            {
                StreamStep.Entries => Append.Entries(_state, Log, world.Bend.EntriesAheadOfCommit ? Log.Index.Last.Sequence : Log.Applied, at),
                StreamStep.Records => Append.Records(_state, Log, stream.Sent, at),
                _ => new Append(_state.Term, stream.Sent, _state.Committed, at, [], [], false),
            };
            stream = Streaming.Sent(stream, append.Last, 100, at);
            _state = _state.With(append.IsSnapshot ? Streaming.Loaded(stream, append.Last) : stream);
            world.Links.ToCopy(link, () => link.Copy.Copy?.Hear(link, append));
        }
    }

    private void Carry(PrimaryEffect effect)
    {
        if (effect is not PrimaryEffect.Read)
            world.Story?.Tell(world.Time, worker.Name, $"  {effect}");
        switch (effect)
        {
            case PrimaryEffect.Save save:
                store.File = save.File;
                if (world.Bend.ReleasesTooEarly && save.File is { Next: { } next })
                    ReleaseOthers(next);
                break;
            case PrimaryEffect.Read:
                world.Register.Ask(worker, null, answer => Give(new PrimaryInput.RegisterAnswered(answer)));
                break;
            case PrimaryEffect.Change change when world.Bend.ChangesAlone && _state.Set is not null:
                world.At(worker, 1, () => Give(new PrimaryInput.RegisterAnswered(new RegisterAnswer.Found(change.Revision, change.Value))));
                break;
            case PrimaryEffect.Change change:
                world.Register.Ask(worker, (change.Revision, change.Value), answer => Give(new PrimaryInput.RegisterAnswered(answer)));
                break;
            case PrimaryEffect.Dial dial:
                Dial(dial.Node);
                break;
            case PrimaryEffect.Release release:
                Release(release);
                break;
            case PrimaryEffect.RenewOwnership:
                worker.Owner = null;
                world.At(worker, 1, () => world.Take(worker, !world.Rules.IsPlaced, false, _state));
                break;
            case PrimaryEffect.End end:
                worker.Owner = null;
                worker.Copy!.YieldTo(end.Primary);
                break;
        }
    }

    private void ReleaseOthers(ReplicaSet next)
    {
        foreach (var copy in world.Register.Value.Active?.Set.Replicas ?? ImmutableArray<ReplicaId>.Empty)
        {
            if (!next.Has(copy) && _links.TryGetValue(copy.Node, out var link))
                world.Links.ToCopy(link, () => link.Copy.Copy?.Release(link, _state.Term, copy.Store));
        }
    }

    private void Release(PrimaryEffect.Release release)
    {
        if (!_links.Remove(release.Node, out var link))
            return;
        var term = _state.Term;
        if (release.Replica is { } copy)
            world.Links.Late(link, () => link.Copy.Copy?.Release(link, term, copy.Store));
    }

    private void Dial(string node) => world.Links.Dial(
        worker,
        world.Find(node),
        link =>
        {
            if (worker.Owner != this || !_state.Streams.ContainsKey(node))
                return;
            _links[node] = link;
            _opened.Add(link);
            Give(new PrimaryInput.Linked(node));
        },
        () =>
        {
            if (worker.Owner != this || !_state.Streams.ContainsKey(node))
                return;
            _ = _links.Remove(node);
            Give(new PrimaryInput.Lost(node));
            world.At(worker, Simulation.Lease / 10, () =>
            {
                if (worker.Owner == this && _state.Streams.ContainsKey(node) && !_links.ContainsKey(node))
                    Dial(node);
            });
        });

    private void Tick()
    {
        if (worker.Owner != this)
            return;
        Give(PrimaryInput.Tick.Instance);
        world.At(worker, Simulation.Lease / 20, Tick);
    }

    // Who could hold a copy, and what the log does not need any more.
    private void Meet()
    {
        if (worker.Owner != this)
            return;
        Give(new PrimaryInput.WorkersKnown(world.Peers(worker), Now - _state.StartedAt > world.Rules.Lease));
        if (worker.Owner != this)
            return;
        if (world.Random.Next(2) == 0)
            Log.Flush();
        if (world.Random.Next(3) == 0)
        {
            Log.Drop(world.Bend.DropsBeforeFlush ? Log.Applied : Log.Flushed);
            Give(new PrimaryInput.Wrote(Seen()));
        }

        world.At(worker, Simulation.Lease / 3, Meet);
    }
}
