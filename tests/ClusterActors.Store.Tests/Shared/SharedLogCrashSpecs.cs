using System.Collections.Immutable;
using ClusterActors.Store.Log;
using ClusterActors.Store.Shared;
using ClusterActors.Store.Tests.Log;

namespace ClusterActors.Store.Tests.Shared;

/// <summary>Several stores are written, cut, renamed, replaced and trimmed in one log, and the power fails at any step.</summary>
public class SharedLogCrashSpecs
{
    private const int Seeds = 1500;

    private static readonly string[] Names = ["primary-0", "replica-0", "primary-1", "replica-1"];

    /// <summary>A store as it should be. <c>Records</c> holds one batch per sequence.</summary>
    private sealed record Expected(long Generation, byte Metadata, LogPoint Last, ImmutableDictionary<long, RecordGroup> Records);

    private sealed class Run(Random random)
    {
        private readonly SimulatedDisk _disk = new();
        private readonly DeferredWork _background = new();

        // For each generation, the last record that its entries have on disk. The log need not keep it.
        private readonly Dictionary<long, long> _flushed = [];

        // The states that a crash may leave, from the last durable one on.
        private List<ImmutableDictionary<string, Expected>> _states = [ImmutableDictionary<string, Expected>.Empty];
        private SharedLog _log = null!;

        private ImmutableDictionary<string, Expected> Now => _states[^1];

        public void Live()
        {
            _log = SharedLog.Open(OriginLog.Create(_disk, LogExamples.Small, LogPoint.Beginning));
            for (var life = 0; life < 4; life++)
            {
                _disk.StopBefore = _disk.Steps + random.Next(120);
                try
                {
                    for (var i = 0; i < 60; i++)
                        Act(Names[random.Next(Names.Length)]);
                }
                catch (WorldStoppedException)
                {
                    // The state after the crash is checked below.
                }

                if (random.Next(3) == 0)
                    _disk.Restart();
                else
                    _disk.LosePower(random);
                Recover();
            }
        }

        private void Act(string name)
        {
            if (!Now.TryGetValue(name, out var store) || random.Next(25) == 0)
            {
                Create(name);
                return;
            }

            var part = _log.Parts[name];
            var flushed = _flushed[store.Generation];
            switch (random.Next(20))
            {
                case 0:
                    var kept = random.NextInt64(flushed, store.Last.Sequence + 1);
                    Durably(Now.SetItem(name, store with { Last = new LogPoint(part.Index.TermAt(kept)!.Value, kept) }), () => part.CutAfter(kept, null), kept < store.Last.Sequence);
                    break;
                case 1 or 2:
                    var (role, metadata) = (Names[random.Next(Names.Length)], (byte)random.Next(256));
                    Durably(Now.Remove(name).SetItem(role, store with { Metadata = metadata }), () => part.Save(role, new[] { metadata }));
                    break;
                case 3 when random.Next(3) == 0:
                    Durably(Now.Remove(name), part.Drop);
                    break;
                case 4 when flushed < store.Last.Sequence:
                    Durably(Now, () => part.RewriteAfter(flushed));
                    break;
                case 5 or 6:
                    _flushed[store.Generation] = random.NextInt64(flushed, part.Index.Durable + 1);
                    var newest = _log.StartOfNewest(1);
                    _log.DropBefore(_log.Parts.Values.Select(one => one.FrameOf(_flushed[one.Generation] + 1)).Append(newest).Min());
                    break;
                case 7 or 8:
                    Durably(Now, _log.Sync);
                    break;
                case 9 or 10:
                    SyncInBackground(name);
                    break;
                case 11:
                    part.Evict(long.MaxValue);
                    Compare(part, store);
                    break;
                default:
                    Append(name);
                    break;
            }
        }

        private void Append(string name)
        {
            var (store, batch) = Next(Now[name]);
            _states.Add(Now.SetItem(name, store));
            _log.Parts[name].Append(batch);
        }

        private (Expected Store, RecordGroup Batch) Next(Expected store)
        {
            var term = random.Next(8) == 0 ? new LogTerm(store.Last.Term.Ownership + 1, random.Next()) : store.Last.Term;
            var batch = LogExamples.Group(term, store.Last.Sequence + 1, random.Next(1, 4), random.Next(0, 500));
            var records = Enumerable.Range(0, batch.Count).Select(i => batch.First.Sequence + i).ToDictionary(at => at, at => batch.From(at).Through(at));
            return (store with { Last = batch.Last, Records = store.Records.SetItems(records) }, batch);
        }

        // As a snapshot or a migration does: the records first, then the frame that names the store.
        private void Create(string name)
        {
            var after = new LogPoint(LogExamples.Term, random.Next(5));
            var (store, batch) = Next(new Expected(random.NextInt64(), 0, after, ImmutableDictionary<long, RecordGroup>.Empty));
            var part = new LogPart(_log, store.Generation, after);
            _flushed[store.Generation] = after.Sequence;
            part.Append(batch);
            Durably(Now.SetItem(name, store), () => part.Save(name, new byte[1]));
        }

        private void SyncInBackground(string name)
        {
            var (covered, last) = (_states.Count - 1, Now[name].Last.Sequence);
            _log.BeginSync(_background, () => { });
            Append(name);
            _log.EndSync();
            Assert.Equal(last, _log.Parts[name].Index.Durable);
            _states = _states[covered..];
        }

        private void Durably(ImmutableDictionary<string, Expected> next, Action change, bool syncs = true)
        {
            _states.Add(next);
            change();
            if (syncs)
                _states = [next];
        }

        private void Recover()
        {
            _log = SharedLog.Open(LogExamples.Opened(OriginLog.Open(_disk, LogExamples.Small, 0)));
            var found = _states.FindLast(state => state.Count == _log.Parts.Count && state.All(store => _log.Parts.GetValueOrDefault(store.Key) is { } part
                && (part.Generation, part.Metadata.Span[0], part.Index.Last) == (store.Value.Generation, store.Value.Metadata, store.Value.Last)));
            Assert.NotNull(found);
            _states = [found];
            foreach (var (name, store) in found)
                Compare(_log.Parts[name], store);
        }

        private void Compare(LogPart part, Expected store)
        {
            Assert.InRange(part.Index.Base.Sequence, 0, _flushed[store.Generation]);
            var next = part.Index.Base.Sequence + 1;
            for (; part.ReadFrom(next, random.Next(2000)) is { } batch; next = batch.Last.Sequence + 1)
            {
                Assert.Equal(next, batch.First.Sequence);
                for (var at = next; at <= batch.Last.Sequence; at++)
                    Assert.Equal(store.Records[at].Bytes.ToArray(), batch.From(at).Through(at).Bytes.ToArray());
            }

            Assert.Equal(store.Last.Sequence + 1, next);
        }
    }

    /// <summary>Runs its work when it is waited for, which is the latest that another thread may.</summary>
    private sealed class DeferredWork : IBackgroundWork
    {
        private Action? _work;

        public void Begin(Action work, Action? done = null) => _work = work;

        public void Wait() => _work!();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void After_any_crash_the_stores_are_as_they_were_at_one_moment_since_the_last_sync()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            if (Record.Exception(new Run(new Random(seed)).Live) is { } failure)
                throw new InvalidOperationException($"seed {seed}", failure);
        }
    }

    [Fact]
    public void A_batch_above_the_size_of_a_record_survives_a_crash_whole_or_not_at_all()
    {
        var (batch, outcomes) = (LogExamples.Group(1, 2, RecordLimits.MaxValueBytes), new HashSet<long>());
        foreach (var isTorn in (bool[])[false, true])
        {
            var disk = new SimulatedDisk();
            var log = OriginLog.Create(disk, new LogOptions { SegmentBytes = 4 << 20 }, LogPoint.Beginning);
            var shared = SharedLog.Open(log);
            var part = new LogPart(shared, 1, LogPoint.Beginning);
            part.Save("primary-0", new byte[1]);
            part.Append(batch);
            shared.Sync();
            if (isTorn)
                log.CutAfter(log.Index.Last.Sequence - 1, null);

            var reopened = SharedLog.Open(LogExamples.Opened(OriginLog.Open(disk, LogExamples.Small, 0))).Parts["primary-0"];
            outcomes.Add(reopened.Index.Last.Sequence);
            reopened.Append(LogExamples.Group(reopened.Index.Last.Sequence + 1, 1));
            reopened.Sync();

            var records = SharedLog.Open(LogExamples.Opened(OriginLog.Open(disk, LogExamples.Small, 0))).Parts["primary-0"].After(0);
            Assert.Equal(isTorn ? 1 : 3, records.Sum(group => group.Count));
        }

        Assert.Equal([0, 2], outcomes.Order());
    }

    [Fact]
    public void A_full_disk_refuses_the_batch_that_needs_a_segment_and_keeps_those_of_other_stores()
    {
        var disk = new SimulatedDisk();
        var log = SharedLog.Open(OriginLog.Create(disk, LogExamples.Small, LogPoint.Beginning));
        var (small, large) = (new LogPart(log, 1, LogPoint.Beginning), new LogPart(log, 2, LogPoint.Beginning));
        small.Save("small", new byte[1]);
        large.Save("large", new byte[1]);
        small.Append(LogExamples.Group(1, 1));
        disk.Fails = operation => operation == "create";

        Assert.Throws<LogNoRoomException>(() => large.Append(LogExamples.Group(1, 1, 8000)));

        Assert.Equal((1, 0), (small.Sync(), large.Index.Last.Sequence));
        disk.Fails = _ => false;
        large.Append(LogExamples.Group(1, 1, 8000));
        large.Evict(1);
        Assert.Equal(LogExamples.Group(1, 1, 8000).Bytes.ToArray(), large.ReadFrom(1, 1)!.Bytes.ToArray());
    }

    [Fact]
    public void After_a_failed_sync_no_store_counts_its_records_as_durable_or_accepts_more()
    {
        var disk = new SimulatedDisk();
        var log = SharedLog.Open(OriginLog.Create(disk, LogExamples.Small, LogPoint.Beginning));
        var (one, other) = (new LogPart(log, 1, LogPoint.Beginning), new LogPart(log, 2, LogPoint.Beginning));
        one.Append(LogExamples.Group(1, 1));
        disk.Fails = operation => operation == "sync";

        Assert.Throws<LogSyncException>(log.Sync);

        disk.Fails = _ => false;
        Assert.Throws<LogSyncException>(() => one.Sync());
        Assert.Throws<LogSyncException>(() => other.Append(LogExamples.Group(1, 1)));
        Assert.Equal(0, one.Index.Durable);
    }
}
