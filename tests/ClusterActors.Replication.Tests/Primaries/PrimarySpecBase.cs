using System.Collections.Immutable;
using System.Text;
using Akka.Event;
using Akka.TestKit;
using ClusterActors.Actors.Data;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;
using ClusterActors.Replication.Writes;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Primaries;

/// <summary>A serving primary of a partition, with a clock that the test sets. The test plays the replica.</summary>
public abstract class PrimarySpecBase : ActorKit, IDataWaiter
{
    private protected static readonly BackupRules Rules = new() { Lease = TimeSpan.FromSeconds(5), Replicas = 1, Acks = AckLevel.One, Degrades = true, IsPlaced = true };

    private readonly TemporaryFiles _files = new();
    private readonly SetClock _clock = new() { Now = TimeSpan.FromHours(1) };
    private readonly TestProbe _replica;
    private readonly OriginStore _store;
    private readonly StoreDisk _disk;

    private protected PrimarySpecBase()
    {
        _replica = CreateTestProbe();
        Gateway = CreateTestProbe();
        _store = new OriginStore(_clock);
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
            Store = _store,
            Gateway = Gateway,
            Origins = new OriginStatusTable(),
            FreeBytes = _ => long.MaxValue,
            Time = TimeProvider.System,
            Clock = _clock,
        };
        _disk = options.Disk.Create(new StoreMetadata("own", new LogTerm(1, 1), 1, new ReplicaSet(1, 1, [new ReplicaId("b", "copy")]), null));
        var peers = ImmutableDictionary<string, BackupPeer>.Empty.Add("b", new BackupPeer("b", new HostAndPort("127.0.0.1", 1)));
        Primary = new Primary(options, _disk, failover: null, peers, TestActor, NoLogger.Instance);
        _store.Serve(Primary.Entries, TestActor);
        Primary.TryHandle(new PeerLinkEvents.Opened(_replica, "b") { IsDialed = true });
        while (!Primary.Serves)
            Acknowledge();
    }

    private protected Primary Primary { get; }

    private protected TestProbe Gateway { get; }

    /// <summary>The outcome of the last write; null while it has none.</summary>
    private protected DataOutcome? Outcome { get; private set; }

    void IDataWaiter.Told(in DataOutcome outcome) => Outcome = outcome;

    protected override void Dispose(bool disposing)
    {
        Primary.End(PrimaryWriter.NotWritten);
        _disk.Dispose();
        _files.Dispose();
        base.Dispose(disposing);
    }

    private protected void Write(string key)
    {
        Outcome = null;
        _store.Write(new DataWrite(DataWriteKind.Put, Encoding.UTF8.GetBytes(key), "value"u8.ToArray(), EntryCondition.Any, null), this);
        Primary.TryHandle(PrimaryCommands.WritesQueued.Instance);
    }

    private protected void Advance(TimeSpan time, bool ticks = true)
    {
        _clock.Now += time;
        if (ticks)
            Primary.Tick();
    }

    private protected void LoseLink() => Primary.TryHandle(new PeerLinkEvents.Ended(_replica, "the replica has stopped"));

    private protected void Acknowledge()
    {
        var append = Assert.IsType<BackupMessage.Append>(_replica.ExpectMsg<PeerLinkCommands.Send>(Eventually.Limit).Message);
        var through = RecordGroup.TryRead(append.Records, out var records, out _) ? records!.Last.Sequence : append.After.Sequence;
        Primary.TryHandle(new PeerLinkEvents.Came(_replica, new BackupMessage.Ack(append.Term, "copy", through, append.Sent), 0));
    }
}
