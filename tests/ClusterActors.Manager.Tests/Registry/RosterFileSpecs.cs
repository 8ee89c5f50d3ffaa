using Akka.Event;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;

namespace ClusterActors.Manager.Tests.Registry;

public sealed class RosterFileSpecs
{
    [Fact]
    public void The_file_that_version_0_17_has_written_is_read()
    {
        using var data = new ScratchFolder();
        var folder = Directory.CreateDirectory(Path.Combine(data.Path, "manager"));
        File.WriteAllText(Path.Combine(folder.FullName, "roster.json"), """[{"node":"worker-1","address":"127.0.0.1:9293"}]""");

        Assert.Equal(new NamedServer("worker-1", "127.0.0.1:9293"), Assert.Single(new RosterFile(data.Path, "manager").Load(NoLogger.Instance)));
    }
}
