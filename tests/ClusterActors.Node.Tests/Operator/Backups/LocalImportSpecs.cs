using System.Net;
using System.Security.Cryptography;
using ClusterActors.Node.Tests.Operator.Backups.Files;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator.Backups;

/// <summary><c>backup import</c> against a real node.</summary>
[Trait("Category", "Slow")]
public sealed class LocalImportSpecs
{
    [Fact]
    public async Task A_local_store_is_restored_although_its_client_port_requires_tokens()
    {
        await using var node = new DataNode("w");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await File.WriteAllTextAsync(node.PathOf("tokens.pem"), key.ExportSubjectPublicKeyInfoPem());
        await StartAsync(node, $"tokens.keys={node.PathOf("tokens.pem")}", "tokens.issuer=login", "tokens.audience=shop");

        var (code, text) = await node.ImportAsync([("a", "1", 0), ("b", "2", DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds())]);

        Assert.True(code == 0, text);
        Assert.Equal("a=1 b=2", await node.ContentAsync());
    }

    [Fact]
    public async Task The_file_of_one_store_replaces_other_values_only_with_overwrite()
    {
        await using var node = new DataNode("w");
        await StartAsync(node);
        Assert.Equal(0, (await node.ImportAsync([("a", "newer", 0)])).Code);
        (string, string, long)[] older = [("a", "older", 0), ("b", "older", 0)];

        var (code, text) = await node.ImportAsync(older);

        Assert.Equal((1, "a=newer"), (code, await node.ContentAsync()));
        Assert.Contains("'a' of w has another value in local store w", text, StringComparison.Ordinal);
        Assert.Equal((0, "a=newer b=older"), ((await node.ImportAsync(older, "--missing-only")).Code, await node.ContentAsync()));
        Assert.Equal((0, "a=older b=older"), ((await node.ImportAsync(older, "--overwrite")).Code, await node.ContentAsync()));
    }

    [Fact]
    public async Task Existing_values_that_exceed_the_output_of_a_link_are_all_compared()
    {
        await using var node = new DataNode("w");
        await StartAsync(node, "store.segmentSize=16MiB");
        var (keys, large) = (Enumerable.Range(10, 40).Select(number => $"k{number}").ToArray(), new string('x', 1000 * 1000));
        Assert.Equal(0, (await node.ImportAsync([.. keys.Select(key => (key, large, 0L))])).Code);

        var (_, text) = await node.ImportAsync([.. keys.Select(key => (key, "small", 0L))]);

        Assert.Contains("40 collisions:", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rooms_are_restored_in_a_fleet_with_a_Java_worker()
    {
        await using var node = new DataNode("w");
        await StartAsync(node);
        using var java = await TcpPeer.ConnectAsync(new IPEndPoint(IPAddress.Loopback, node.ClusterPort));
        await java.SendAsync("CshBBrain\r\nHost:127.0.0.1\r\nKey:3eed7d5bcedc494da9621f2e\r\nProtocol:Protocol\r\n"u8.ToArray());
        await java.ReadExactlyAsync(1);
        byte[] report = [0x81, 0x6c, .. "action=1&coreCount=2&readerWriterCount=2&workerCount=10&clientCount=0&clustersCount=0&port=7074&localCount=0"u8];
        await java.SendAsync(report);
        await Eventually.HoldsAsync(async () => (await node.RunAsync("status")).Text.Contains(":7074", StringComparison.Ordinal), () => "it is listed");
        await ExportFiles.WriteFleetAsync(node.PathOf("backup"), ("fleet/0", [("$rooms/state/chat/a", """{"format":1,"state":7}""", 0)]));

        var (code, text) = await node.RunAsync("backup", "import", node.PathOf("backup"), "--overwrite", "--wait", "20");

        Assert.True(code == 0, text);
        Assert.Contains("done, 1 entry written", text, StringComparison.Ordinal);
    }

    private static async Task StartAsync(DataNode node, params string[] settings)
    {
        await node.StartAsync(settings);
        await node.ShowsAsync(status => status.Text.Contains("degraded", StringComparison.Ordinal) || status.Text.Contains("serving", StringComparison.Ordinal));
    }
}
