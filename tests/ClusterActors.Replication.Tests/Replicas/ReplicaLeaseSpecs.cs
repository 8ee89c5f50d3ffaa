using Akka.Event;
using ClusterActors.Replication.Replicas;
using ClusterActors.TestSupport;

namespace ClusterActors.Replication.Tests.Replicas;

public sealed class ReplicaLeaseSpecs : IDisposable
{
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    private readonly TemporaryFiles _files = new();

    private string Path => System.IO.Path.Combine(_files.Root, ReplicaLease.FileName);

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Replicas_grant_the_longer_lease_of_another_worker_until_it_has_restarted_with_a_short_one()
    {
        var lease = Start(Short);

        lease.Note("w-1", Long);
        lease.Note("w-2", Short / 2);
        Assert.Equal(Long, lease.Grant(TimeSpan.Zero));

        lease.Note("w-1", Short);
        Assert.Equal(Short, lease.Grant(TimeSpan.Zero));
    }

    [Fact]
    public void After_a_restart_with_a_shorter_lease_the_longer_one_counts_until_it_has_run_out()
    {
        Start(Long).Grant(TimeSpan.Zero);

        var restarted = Start(Short);
        restarted.Grant(TimeSpan.Zero);
        restarted.Grant(Long - Short);
        Assert.Equal((Long, Long), (restarted.Outstanding(), Start(Short).Outstanding()));

        restarted.Grant(Long);
        Assert.Equal((Short, Short), (restarted.Outstanding(), Start(Short).Outstanding()));
    }

    [Fact]
    public void A_lease_that_was_granted_to_another_worker_counts_after_a_restart()
    {
        var lease = Start(Short);
        lease.Note("w-1", Long);
        lease.Grant(TimeSpan.Zero);

        Assert.Equal(Long, Start(Short).Outstanding());
    }

    [Fact]
    public void A_damaged_file_is_replaced()
    {
        File.WriteAllText(Path, "soon");

        Assert.Equal(Long, Start(Long).Grant(TimeSpan.Zero));
        Assert.Equal(Long, Start(Short).Outstanding());
    }

    private ReplicaLease Start(TimeSpan own) => new(own, Path, NoLogger.Instance);
}
