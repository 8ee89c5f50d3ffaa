using System.Collections.Immutable;
using Akka.Event;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;
using ClusterActors.Replication.Writes;
using ClusterActors.Store.Log;
using ClusterActors.TestHarness;

namespace ClusterActors.Replication.Tests.Primaries;

/// <summary>A primary is fenced while a write waits for its replica. The test plays the replica and the successor.</summary>
public sealed class DelayedFenceSpecs : TestKit, IDataWaiter
{
    private static readonly BackupRules Rules = new() { Lease = TimeSpan.FromSeconds(5), Replicas = 1, Acks = AckLevel.One, Degrades = true, IsPlaced = true };

    private readonly TemporaryFiles _files = new();
    private readonly SetClock _clock = new() { Now = TimeSpan.FromHours(1) };
    private readonly TestProbe _replica;
    private readonly TestProbe _successor;
    private readonly StoreDisk _disk;
    private readonly Primary _primary;
    private DataOutcome? _outcome;

    public DelayedFenceSpecs()
    {
        (_replica, _successor) = (CreateTestProbe(), CreateTestProbe());
        var options = new PrimaryOptions
        {
            Origin = "fleet/0",
            Node = "a",
            Host = "127.0.0.1",
            Disk = new DirectoryPlace(Path.Combine(_files.Root, "store"), 64 * 1024, 8 << 20),
            ReserveBytes = 0,
            KeepBytes = 1 << 20,
            ScrubInterval = null,
            Rules = Rules,
            Store = new OriginStore(_clock),
            Origins = new OriginStatusTable(),
            FreeBytes = _ => long.MaxValue,
            Time = TimeProvider.System,
            Clock = _clock,
        };
        _disk = options.Disk.Create(new StoreMetadata("own", new LogTerm(1, 1), 1, new ReplicaSet(1, 1, [new ReplicaId("b", "copy")]), null));
        var peers = ImmutableDictionary<string, BackupPeer>.Empty.Add("b", new BackupPeer("b", new HostAndPort("127.0.0.1", 1)));
        _primary = new Primary(options, _disk, failover: null, peers, TestActor, NoLogger.Instance);
        options.Store.Bind(TestActor);
        options.Store.Serve(_primary.Entries);
        _primary.TryHandle(new PeerLinkEvents.Opened(_replica, "b") { IsDialed = true });
        while (!_primary.Serves)
            Acknowledge();

        options.Store.Write(new DataWrite(DataWriteKind.Put, "key"u8.ToArray(), "value"u8.ToArray(), EntryCondition.Any, null), this);
        _primary.TryHandle(PrimaryCommands.WritesQueued.Instance);
        _primary.TryHandle(new PeerLinkEvents.Came(_successor, new BackupMessage.Fence(2), 0));
    }

    void IDataWaiter.Told(in DataOutcome outcome) => _outcome = outcome;

    [Fact]
    public async Task A_slow_replica_delays_the_fence_and_the_write_succeeds()
    {
        Advance(Rules.Validity * 0.9);
        Assert.False(_primary.State.IsFenced);

        while (_outcome is null)
            Acknowledge();

        Assert.Equal(DataResult.Written, _outcome.Value.Result);
        await _successor.ExpectMsgAsync<PeerLinkCommands.Send>(send => send.Message is BackupMessage.Fenced { Refused: null }, Eventually.Limit);
    }

    [Fact]
    public async Task A_silent_replica_delays_the_fence_only_until_the_lease_ends()
    {
        Advance(Rules.Validity);

        Assert.Equal(PrimaryWriter.Unknown, _outcome?.Refusal);
        await _successor.ExpectMsgAsync<PeerLinkCommands.Send>(send => send.Message is BackupMessage.Fenced { Refused: null }, Eventually.Limit);
    }

    protected override void Dispose(bool disposing)
    {
        _primary.End(PrimaryWriter.NotWritten);
        _disk.Dispose();
        _files.Dispose();
        base.Dispose(disposing);
    }

    private void Advance(TimeSpan time)
    {
        _clock.Now += time;
        _primary.Tick();
    }

    private void Acknowledge()
    {
        var append = Assert.IsType<BackupMessage.Append>(_replica.ExpectMsg<PeerLinkCommands.Send>(Eventually.Limit).Message);
        var through = RecordGroup.TryRead(append.Records, out var records, out _) ? records!.Last.Sequence : append.After.Sequence;
        _primary.TryHandle(new PeerLinkEvents.Came(_replica, new BackupMessage.Ack(append.Term, "copy", through, append.Sent), 0));
    }
}
