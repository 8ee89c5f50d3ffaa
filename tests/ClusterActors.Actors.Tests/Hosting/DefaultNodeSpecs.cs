using Akka.Event;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>Which folder of its data directory a node without the setting <c>node</c> uses.</summary>
public sealed class DefaultNodeSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("old-9292", "", "old-9292")] // a replaced container
    [InlineData("box-9090", "", "box-9090")] // from lone.hocon to both.hocon
    [InlineData("box-9292", "clustersSwitch=0", "box-9292")] // and the other way
    [InlineData("old-9292 box-9292", "", "box-9292")] // its own folder comes first
    [InlineData("old-9292 old-9301", "clustersPort=9301", "old-9301")] // two nodes of a renamed machine
    [InlineData("manager worker-1 worker-2", "", "box-9292")] // named nodes
    [InlineData("box-9292", "clustersPort=9301 port=[9101]", "box-9301")] // a second node on the machine
    [InlineData("box-9292", "clustersSwitch=0 port=[9101]", "box-9101")] // a standalone one, whose clustersPort is unused
    public void A_node_takes_the_only_folder_that_is_named_after_one_of_its_ports(string folders, string settings, string node)
    {
        Fill(folders.Split(' '));
        string[] sets = [$"dataDirectory={_files.Root}", .. settings.Split(' ', StringSplitOptions.RemoveEmptyEntries)];

        Assert.Equal(node, ConfigurationLoader.Load(null, sets, _ => null, "box").Settings.Node);
    }

    [Fact]
    public async Task A_new_node_refuses_to_start_beside_unused_folders_that_may_be_its_own()
    {
        Fill("one-9292", "two-9292");

        var refusal = await Assert.ThrowsAsync<StartupException>(StartAsync);

        Assert.Contains("one-9292, two-9292", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(2, Directory.GetDirectories(_files.Root).Length);
    }

    [Fact]
    public async Task A_new_node_starts_beside_a_node_that_runs()
    {
        Fill("other-9292");
        using var running = NodeFolderLock.Acquire(_files.Root, "other-9292", NoLogger.Instance);

        await using var node = await StartAsync();

        Assert.NotEqual("other-9292", node.Settings.Node);
    }

    private Task<TestNode> StartAsync() => TestNode.StartAsync($"node = \"\", dataDirectory = \"{_files.Root.Replace('\\', '/')}\"");

    private void Fill(params string[] folders)
    {
        foreach (var folder in folders)
            Directory.CreateDirectory(Path.Combine(_files.Root, folder, "origin"));
    }
}
