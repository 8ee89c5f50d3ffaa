using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Gateway.Tests.Hosting;

public sealed class NodeFolderLockSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void A_node_directory_cannot_be_locked_again_until_its_lock_is_released()
    {
        var first = Take("node");
        var refusal = Assert.Throws<StartupException>(() => Take("node")).Message;
        using var other = Take("other");

        Assert.Contains(Path.Combine(_files.Root, "node"), refusal, StringComparison.Ordinal);
        Assert.Contains("another node needs another id (node) or another dataDirectory", refusal, StringComparison.Ordinal);
        first.Dispose();
        Take("node").Dispose();
    }

    [Theory]
    [InlineData(11, "another process uses it.")]
    [InlineData(37, "its file system does not support locks (No locks available), so two processes could use it concurrently; choose a directory on a local disk")]
    [InlineData(95, "its file system does not support locks (Operation not supported)")]
    public void A_lock_failure_is_explained_by_its_error_number(int error, string said) =>
        Assert.StartsWith(said, NodeFolderLock.DescribeLockError(error), StringComparison.Ordinal);

    private NodeFolderLock Take(string node) => NodeFolderLock.Acquire(_files.Root, node, NoLogger.Instance);
}
