using System.Net;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;

namespace ClusterActors.Actors.Tests.FleetStore;

/// <summary>The only voter has an empty disk and an address at which other machines could join it, but none does.</summary>
[Trait("Category", "Slow")]
public sealed class SoleVoterSpecs
{
    [Theory]
    [InlineData("store")]
    [InlineData("data")]
    public async Task It_tells_clients_that_it_waits_for_other_workers_and_then_serves_alone(string handler)
    {
        using var files = new TemporaryFiles();
        var secret = files.Write("secret", Guid.NewGuid().ToString("N")).Replace('\\', '/');
        await using var node = await TestNode.StartAsync(
            $"clustersHost = \"{Dns.GetHostName()}\", security.secretFile = \"{secret}\", worker.handler = {handler}, "
                + $"clustersPort = {FreePort.Next()}, authority.lease = 2s, fleetStore.timeout = 1s");
        using var client = await FramePeer.OpenAsync(node.BusinessPort);

        await RepliesAsync("the only voter has");
        Assert.NotNull(Readiness.Of(node.System).NotReadyReason);
        await RepliesAsync("ok=1");
        await Eventually.EqualsAsync(null, () => Readiness.Of(node.System).NotReadyReason, "the reason");

        async Task RepliesAsync(string expected)
        {
            var reply = "";
            await Eventually.HoldsAsync(
                async () => (reply = Uri.UnescapeDataString(await client.AskTextAsync("op=put&key=a&value=1"))).Contains(expected, StringComparison.Ordinal),
                () => reply);
        }
    }
}
