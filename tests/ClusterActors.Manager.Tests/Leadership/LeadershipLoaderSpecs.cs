using Akka.Actor;
using Akka.Event;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership;

public sealed class LeadershipLoaderSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [SkippableTheory]
    [InlineData("ballot.json")]
    [InlineData("fence.json")]
    public void A_node_does_not_start_without_a_file_that_it_may_not_read(string name)
    {
        var options = new LeadershipOptions
        {
            Node = "m",
            Lease = TimeSpan.FromSeconds(5),
            IsWorker = true,
            Manager = new ManagerOnDemand(() => ActorRefs.Nobody),
            Commands = null,
            Gate = new LeadershipGate(TimeProvider.System),
            Ballots = new BallotFile(_files.Root, "m"),
            Fences = new FenceFile(_files.Root, "m"),
            Registers = new RegisterFile(_files.Root, "m"),
            Random = Random.Shared,
        };
        using var denied = new DeniedAccess(_files.Write($"m/{name}", "{}"));

        var failure = Assert.Throws<IOException>(
            () => LeadershipLoader.Start(options, new LeadershipCommands.Open("m:1", ["m:1"], 0), NoLogger.Instance, TimeSpan.Zero));

        Assert.Contains(name, failure.Message, StringComparison.Ordinal);
    }
}
