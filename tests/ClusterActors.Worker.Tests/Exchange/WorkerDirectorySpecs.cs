using ClusterActors.Gateway;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Tests.Exchange;

public class WorkerDirectorySpecs
{
    private static GatewayEvents.WorkersAnswered Answer(bool isSettled, params string[] nodes) =>
        new(1, isSettled, [.. nodes.Select(node => new LivingWorker(node, "127.0.0.1:9292"))]);

    [Fact]
    public void A_lost_worker_is_distinguished_from_an_unknown_name()
    {
        var known = WorkerDirectory.Empty.With(Answer(true, "a", "b"), default);
        var without = known.MarkStale("a").MarkStale("nobody").With(Answer(true, "b"), default);
        var later = without.With(Answer(true, "b"), default);
        var back = later.With(Answer(true, "a", "b"), default);

        Assert.Equal((null, null), (known.MarkStale("a").Find("a"), without.FindAny("a")));
        Assert.Equal((true, true, false), (without.IsLost("a"), later.IsLost("a"), back.IsLost("a")));
        Assert.False(without.IsLost("nobody"));
    }

    [Fact]
    public void An_unsettled_list_from_a_new_leader_does_not_mark_a_worker_as_lost()
    {
        var directory = WorkerDirectory.Empty.With(Answer(true, "a", "b"), default).MarkStale("a").With(Answer(false, "b"), default);

        Assert.NotNull(directory.Find("a"));
        Assert.False(directory.IsLost("a"));
    }
}
