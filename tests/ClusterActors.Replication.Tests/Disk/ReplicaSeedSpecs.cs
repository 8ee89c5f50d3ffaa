using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Disk;

/// <summary>Where a new primary finds a replica that needs no full transfer.</summary>
public sealed class ReplicaSeedSpecs : IDisposable
{
    private static readonly LogTerm Term = new(1, 1);

    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void A_seeded_replica_has_the_committed_entries_and_its_own_id_and_outlives_the_primary()
    {
        using var primary = (DirectoryDisk)Plan("origin").Create(StoreFile.New() with { Term = Term, Promised = 2 });
        var records = new GroupWriter(Term, 1);
        var committed = records.Put("committed"u8, "1"u8, 0);
        records.Put("uncommitted"u8, "2"u8, 0);
        primary.Log.Append(records.Finish());
        primary.ApplyThrough(committed.Sequence);

        primary.Seed(Plan("copies/worker-1"));
        primary.Remove("worker-1", NoLogger.Instance);

        using var replica = Plan("copies/worker-1").Open(NoLogger.Instance)!;
        Assert.Equal((committed, committed), (replica.Entries.Applied, replica.Log.Index.Last));
        Assert.Equal(committed, replica.Entries.Get("committed"u8)?.Version);
        Assert.Null(replica.Entries.Get("uncommitted"u8));
        Assert.NotEqual(primary.File.Store, replica.File.Store);
        Assert.Equal(default, replica.File.Term);
    }

    [Fact]
    public void Seeding_never_replaces_an_existing_replica()
    {
        using var primary = (DirectoryDisk)Plan("origin").Create(StoreFile.New());
        var existing = StoreFile.New();
        Plan("copy").Create(existing).Dispose();

        primary.Seed(Plan("copy"));

        using var replica = Plan("copy").Open(NoLogger.Instance)!;
        Assert.Equal(existing.Store, replica.File.Store);
    }

    [Theory]
    [InlineData(true, new[] { "replica", "old-primary" })]
    [InlineData(false, new[] { "replica" })]
    public void The_old_primary_is_a_preferred_replica_only_if_it_answered_the_fence(bool hasAnswered, string[] holders)
    {
        var primary = new ReplicaId("old-primary", "a");
        var state = new FailoverState
        {
            Rules = new BackupRules { Lease = TimeSpan.FromSeconds(5), Replicas = 1, Acks = AckLevel.One, Degrades = true },
            Node = "new-primary",
            Own = null,
            IsOrdered = true,
            IsForced = false,
            Register = new OriginRegister(2, new Ownership(1, primary, new ReplicaSet(1, 1, [new ReplicaId("replica", "b")]))),
        };

        Assert.Equal(holders, FailoverRules.PreferredReplicas(hasAnswered ? state.With(primary.Node, new Witness(primary, default, default, 1)) : state));
    }

    [Fact]
    public void Workers_that_have_the_data_are_preferred_unless_they_share_the_machine()
    {
        BackupPeer[] peers = [Peer("a", "far"), Peer("b", "far"), Peer("c", "far"), Peer("neighbour", "here")];

        Assert.Equal<string>(["c", "a", "b", "neighbour"], BackupPeerOrder.Of("origin", "here", peers, ["neighbour", "c", "a"]));
        Assert.Equal<string>(["b", "c", "a", "neighbour"], BackupPeerOrder.Of("origin", "here", peers, ["b", "c"]));

        static BackupPeer Peer(string node, string host) => new(node, new HostAndPort(host, 9292));
    }

    private DirectoryPlace Plan(string folder) => new(Path.Combine(_files.Root, folder), 64 * 1024, 8 << 20);
}
