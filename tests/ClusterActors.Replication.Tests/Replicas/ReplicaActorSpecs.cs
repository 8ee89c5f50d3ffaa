using System.Text;
using Akka.Actor;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;
using ClusterActors.Replication.Transfer;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Replicas;

/// <summary>The copy of an origin over a real store, at the end of a link that does what links do not do on good days.</summary>
public sealed class ReplicaActorSpecs : ActorKit
{
    private const int Records = 60;
    private const int Reserve = 1000;
    private static readonly LogTerm Term = new(1, 1);
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan AdoptAfter = TimeSpan.FromMinutes(1);

    private readonly TemporaryFiles _files = new();
    private readonly SetClock _clock = new();
    private readonly PartitionSpace _space = new();
    private long _sent;
    private int _copies;
    private long _free = long.MaxValue;
    private int _measurements;

    public ReplicaActorSpecs()
        : base(NodeAkka.Defaults)
    {
    }

    private string Folder => Path.Combine(_files.Root, $"copy-{_copies}");

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Duplicate_or_reordered_appends_leave_the_replica_with_the_log_of_the_primary()
    {
        for (var seed = 1; seed <= 8; seed++)
        {
            var random = new Random(seed);
            var (log, copy) = (Written(Term, 1, Records), Start());
            var (has, last) = (0L, 0L);
            for (var i = 0; i < 80; i++)
            {
                var first = random.Next(1, Math.Min(Records, (int)has + 5) + 1);
                last = Math.Min(Records, first + random.Next(0, 8));
                var answer = await AskAsync(copy, Append(Term, log, first, last));
                if (first - 1 > has)
                {
                    Assert.True((answer.Refused, answer.Last?.Sequence) == (AckRefusal.Behind, has), $"seed {seed}, {first} to {last} behind {has}: {answer}");
                    continue;
                }

                Assert.True((answer.Refused, answer.Through) == (null, last), $"seed {seed}, {first} to {last} behind {has}: {answer}");
                has = Math.Max(has, last);
            }

            Assert.Equal(Records, (await AskAsync(copy, Append(Term, log, has + 1, Records))).Through);
            var read = await ReadAsync(copy);
            Assert.True(log.Bytes.Span.SequenceEqual(read), $"seed {seed}: the copy has other records");
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Records_with_a_flipped_bit_are_not_written_and_close_the_link()
    {
        var (log, copy) = (Written(Term, 1, Records), Start());
        await AskAsync(copy, Append(Term, log, 1, 10));
        var flipped = log.From(11).Bytes.ToArray();
        flipped[flipped.Length / 2] ^= 1;

        Tell(copy, Append(Term, log, 11, Records) with { Records = flipped });

        await FishForMessageAsync<PeerLinkCommands.Close>(_ => true, Eventually.Limit);
        Assert.Equal(log.Through(10).Bytes.ToArray(), await ReadAsync(copy));
    }

    [Fact]
    public async Task A_snapshot_on_a_replaced_link_closes_that_link()
    {
        var copy = Start();
        var later = CreateTestProbe();
        copy.Tell(new PeerLinkEvents.Opened(later, "worker-1"));
        copy.Tell(new PeerLinkEvents.Ended(later, "it belonged to nobody"));

        Tell(copy, new BackupMessage.Snapshot(Term.ToPeer(), new EntryVersion(1, 1, 9), 0, true, ++_sent, default));

        await FishForMessageAsync<PeerLinkCommands.Close>(_ => true, Eventually.Limit);
    }

    [Fact]
    public async Task Records_that_a_newer_primary_lacks_are_set_aside_and_the_older_primary_is_refused()
    {
        var (log, copy) = (Written(Term, 1, 20), Start());
        await AskAsync(copy, Append(Term, log, 1, 20) with { Commit = 10 });
        var newer = new LogTerm(2, 1);
        var others = Written(newer, 11, 15);
        var append = Append(newer, others, 11, 15) with { After = new EntryVersion(1, 1, 10) };

        Assert.Equal(AckRefusal.Waits, (await AskAsync(copy, append)).Refused);
        _clock.Now += Lease;
        Assert.Equal((null, 15), ((await AskAsync(copy, append)) is var answer ? answer.Refused : null, answer.Through));
        Assert.Equal(AckRefusal.Fenced, (await AskAsync(copy, Append(Term, log, 11, 20))).Refused);
        Assert.Equal(others.Bytes.ToArray(), await ReadAsync(copy, 10));
        Assert.Equal(log.From(11).Bytes.ToArray(), await File.ReadAllBytesAsync($"{Folder}~{Term}.diverged"));
    }

    [Fact]
    public async Task The_first_record_of_a_term_is_no_write_and_is_dropped_without_a_file()
    {
        var (log, copy) = (Written(Term, 1, 10), Start());
        await AskAsync(copy, Append(Term, log, 1, 10) with { Commit = 10 });
        foreach (var term in new LogTerm[] { new(2, 1), new(3, 1) })
        {
            var first = new GroupWriter(term, 11);
            first.BeginTerm();
            var append = Append(term, first.Finish(), 11, 11) with { After = new EntryVersion(1, 1, 10) };
            Assert.Equal(AckRefusal.Waits, (await AskAsync(copy, append)).Refused);
            _clock.Now += Lease;
            Assert.Equal((null, 11), ((await AskAsync(copy, append)) is var answer ? answer.Refused : null, answer.Through));
        }

        Assert.Empty(Directory.GetFiles(_files.Root, "*.diverged"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_replica_with_committed_records_that_a_forced_primary_lacks_is_set_aside_and_replaced()
    {
        var (log, copy) = (Written(Term, 1, 20), Start());
        var store = (await AskAsync(copy, Append(Term, log, 1, 20) with { Commit = 10 })).Store;
        _clock.Now += Lease;
        var newer = new LogTerm(2, 1);
        var append = Append(newer, Written(newer, 6, 9), 6, 9) with { After = new EntryVersion(1, 1, 5) };

        Tell(copy, append);

        await FishForMessageAsync<PeerLinkCommands.Close>(_ => true, Eventually.Limit);
        Assert.True(Directory.Exists(Folder + "~damaged-1"));
        var answer = await AskAsync(copy, append);
        Assert.Equal((AckRefusal.Behind, 0L), (answer.Refused, answer.Last?.Sequence));
        Assert.NotEqual(store, answer.Store);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task With_a_silent_primary_an_in_sync_replica_requests_failover_and_a_replaced_one_is_released()
    {
        var copy = Start(isWatched: true);
        var store = (await AskAsync(copy, Append(Term, Written(Term, 1, 5), 1, 5))).Store;

        _clock.Now += AdoptAfter;
        await AnswerAsync(copy, new ReplicaSet(1, 1, [new ReplicaId("worker-2", store)]));
        Assert.Equal(new ReplicaEvents.Orphaned("worker-1", "worker-1"), await FishForMessageAsync<ReplicaEvents.Orphaned>(_ => true, Eventually.Limit));

        _clock.Now += SilentReplica.ForgottenAfter;
        await AnswerAsync(copy, new ReplicaSet(2, 1, [new ReplicaId("worker-2", "another store")]));
        await FishForMessageAsync<ReplicaEvents.Released>(_ => true, Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_replica_with_a_full_disk_accepts_removals_until_it_has_rejected_a_put()
    {
        var copy = Start();
        await AskAsync(copy, Append(Term, Written(Term, 1, 5), 1, 5));
        await LeaveAsync(Reserve - 1);
        var writer = new GroupWriter(Term, 6);
        writer.Remove("key-2"u8);
        writer.Put("key-2"u8, "again"u8, 0);
        var records = writer.Finish();

        var removal = await AskAsync(copy, Append(Term, records, 6, 6));
        var put = await AskAsync(copy, Append(Term, records, 7, 7));
        var heartbeat = await AskAsync(copy, Append(Term, records, 7, 6));

        Assert.Equal((null, 6), (removal.Refused, removal.Through));
        Assert.Equal((AckRefusal.Broken, AckRefusal.Broken), (put.Refused, heartbeat.Refused));
        Assert.Contains("is full", put.Why, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(Reserve - 1, 7, true)]
    [InlineData((Reserve / 2) + 1, 5, true)]
    [InlineData((Reserve / 2) + 1, 7, false)]
    [InlineData((Reserve / 2) - 1, 5, false)]
    public async Task A_full_replica_catches_up_from_its_reserve_once_all_puts_have_stopped(long free, long committed, bool accepts)
    {
        var (copy, log) = (Start(), Written(Term, 1, 7));
        await AskAsync(copy, Append(Term, log, 1, 5));
        await LeaveAsync(free);
        Assert.Equal(AckRefusal.Broken, (await AskAsync(copy, Append(Term, log, 6, 7))).Refused);

        _space.StopsPuts = true;
        var again = await AskAsync(copy, Append(Term, log, 6, 7) with { Commit = committed });

        Assert.Equal(accepts, again is { Refused: null, Through: 7 });
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_replica_accepts_removals_again_after_a_compaction_has_returned_the_reserve()
    {
        var (copy, log) = (Start(), Written(Term, 1, 5));
        await AskAsync(copy, Append(Term, log, 1, 5));
        await LeaveAsync(0);
        Assert.Equal(AckRefusal.Broken, (await AskAsync(copy, Append(Term, log, 6, 5))).Refused);

        await LeaveAsync(Reserve - 1);

        Assert.Null((await AskAsync(copy, Append(Term, log, 6, 5))).Refused);
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _files.Dispose();
    }

    private static RecordGroup Written(LogTerm term, long first, long last)
    {
        var writer = new GroupWriter(term, first);
        writer.BeginTerm();
        for (var sequence = first + 1; sequence <= last; sequence++)
            writer.Put(Encoding.UTF8.GetBytes($"key-{sequence % 7}"), Encoding.UTF8.GetBytes($"value-{sequence}"), 0);
        return writer.Finish();
    }

    private BackupMessage.Append Append(LogTerm term, RecordGroup log, long first, long last) => new(
        term.ToPeer(),
        first == 1 ? default : new LogPoint(term, first - 1).ToPeer(),
        0,
        ++_sent,
        first > last ? default : log.From(first).Through(last).Bytes);

    private Task LeaveAsync(long freeBytes)
    {
        Volatile.Write(ref _free, freeBytes);
        var before = Volatile.Read(ref _measurements);
        return Eventually.HoldsAsync(() => Volatile.Read(ref _measurements) >= before + 3, "the replica has measured the free space");
    }

    private async Task AnswerAsync(IActorRef copy, ReplicaSet set)
    {
        var asked = await FishForMessageAsync<GatewayCommands.AskRegister>(_ => true, Eventually.Limit);
        var register = new OriginRegister(1, new Ownership(1, new ReplicaId("worker-1", "its store"), set));
        copy.Tell(new GatewayEvents.RegisterAnswered(asked.Query.Ticket, new RegisterOutcome.Value(1, register.Write())));
    }

    private IActorRef Start(bool isWatched = false)
    {
        _copies++;
        var props = ReplicaActor.Props(new ReplicaOptions
        {
            Origin = "worker-1",
            Node = "worker-2",
            Gateway = TestActor,
            AdoptAfter = AdoptAfter,
            Disk = new DirectoryPlace(Folder, 64 * 1024, 8 << 20),
            Rules = new BackupRules { Lease = Lease, Replicas = 1, Acks = AckLevel.One, Degrades = true },
            ReserveBytes = Reserve,
            FreeBytes = _ =>
            {
                Interlocked.Increment(ref _measurements);
                return Volatile.Read(ref _free);
            },
            Clock = _clock,
            Space = _space,
        });
        var copy = isWatched ? ChildActorOf(props) : Sys.ActorOf(props);
        copy.Tell(new PeerLinkEvents.Opened(TestActor, "worker-1"));
        return copy;
    }

    private void Tell(IActorRef copy, BackupMessage message) => copy.Tell(new PeerLinkEvents.Came(TestActor, message, 1));

    private async Task<BackupMessage.Ack> AskAsync(IActorRef copy, BackupMessage.Append append)
    {
        Tell(copy, append);
        var sent = await FishForMessageAsync<PeerLinkCommands.Send>(send => send.Message is BackupMessage.Ack ack && ack.Sent == append.Sent, Eventually.Limit);
        return (BackupMessage.Ack)sent.Message;
    }

    private async Task<byte[]> ReadAsync(IActorRef copy, long after = 0)
    {
        Tell(copy, new BackupMessage.FetchLog(after, 1 << 20));
        var sent = await FishForMessageAsync<PeerLinkCommands.Send>(send => send.Message is BackupMessage.Fetched, Eventually.Limit);
        return ((BackupMessage.Fetched)sent.Message).Records.ToArray();
    }
}
