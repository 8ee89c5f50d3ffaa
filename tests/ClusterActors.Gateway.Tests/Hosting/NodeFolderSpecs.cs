using ClusterActors.Core;

namespace ClusterActors.Gateway.Tests.Hosting;

public class NodeFolderSpecs
{
    [Theory]
    [InlineData("worker-1_a.b", "worker-1_a.b")]
    [InlineData("10.0.0.1:9292", "10.0.0.1%3A9292")]
    [InlineData("::", "%3A%3A")]
    [InlineData(".", "%2E")]
    [InlineData("..", ".%2E")]
    [InlineData("dot.", "dot%2E")]
    [InlineData("con", "%63on")]
    [InlineData("NUL.txt", "%4EUL.txt")]
    [InlineData("console", "console")]
    public void A_node_id_is_escaped_to_a_portable_directory_name(string node, string name) => Assert.Equal(name, NodeFolder.NameOf(node));
}
