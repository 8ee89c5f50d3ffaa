using System.Net;
using Akka.Actor;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Tests.Membership;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Actors.Tests.FleetStore;

/// <summary>The only voter has an empty disk and an address at which other machines could join it, but none does.</summary>
[Trait("Category", "Slow")]
public sealed class SoleVoterSpecs
{
    [Theory]
    [InlineData("store")]
    [InlineData("data")]
    public async Task A_sole_voter_names_the_command_that_it_waits_for_and_then_serves_alone(string handler)
    {
        using var files = new TemporaryFiles();
        var secret = files.Write("secret", Guid.NewGuid().ToString("N")).Replace('\\', '/');
        await using var node = await TestNode.StartAsync(
            $"clustersHost = \"{Dns.GetHostName()}\", security.secretFile = \"{secret}\", worker.handler = {handler}, "
                + $"clustersPort = {FreePort.Next()}, authority.lease = 2s, fleetStore.timeout = 1s");
        using var client = await FramePeer.OpenAsync(node.BusinessPort);

        await RepliesAsync("clusteractors bootstrap");
        Assert.NotNull(Readiness.Of(node.System).NotReadyReason);
        await BootstrapAsync(node.System);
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

    [Theory]
    [InlineData("a room before the start")]
    [InlineData("the store before the start")]
    [InlineData("the store after the start")]
    public async Task The_first_call_of_an_application_outlasts_that_wait(string call)
    {
        using var files = new TemporaryFiles();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRoom<FleetActorsSpecs.Counter>().Configure<RoomOptions>(options => options.CallTimeout = TimeSpan.FromSeconds(10));
        builder.Services.AddClusterActors(options =>
        {
            (options.ClusterPort, options.DataDirectory) = (FreePort.Next(), Path.Combine(files.Root, "data"));
            options.Managers.Add($"{Dns.GetHostName()}:{options.ClusterPort}");
            options.Set("host", Dns.GetHostName()).Set("akkaPort", $"{FreePort.Next()}").Set("authority.lease", "2s").Set("fleetStore.timeout", "4s");
            options.Set("security.secretFile", files.Write("secret", Guid.NewGuid().ToString("N")));
        });
        var host = builder.Build();
        await using var disposable = (IAsyncDisposable)host;
        var bootstrapped = BootstrapAsync(host.Services.GetRequiredService<HostedNode>().System);

        if (call == "the store after the start")
            await host.StartAsync();
        if (call == "a room before the start")
            Assert.Equal(0, await host.Services.GetRequiredService<IRooms>().Get<FleetActorsSpecs.Counter>("1").CallAsync(new FleetActorsSpecs.Count()));
        else
            Assert.Equal(1, await host.Services.GetRequiredService<IFleetStore>().AddAsync("visits", 1));
        await bootstrapped;
        await host.StopAsync();
    }

    /// <summary>Does what an operator does when the view of the data asks for it.</summary>
    private static async Task BootstrapAsync(ActorSystem system)
    {
        await Eventually.HoldsAsync(async () => (await ViewAsync())?.FoundingProblem is not null, () => "the view names the command");
        Assert.True((await AskAsync(new InventoryRequest.Bootstrap("ann"))).IsDone);
        await Eventually.HoldsAsync(async () => await ViewAsync() is { FoundingProblem: null }, () => "the view no longer names the command");

        async Task<DataView?> ViewAsync() =>
            await AskAsync(new InventoryRequest.View()) is { IsDone: true } reply && DataView.TryRead(reply, out var view, out _) ? view : null;

        async Task<Reply> AskAsync(InventoryRequest request)
        {
            var inventory = system.ActorSelection("/user/inventory");
            await Eventually.HoldsAsync(async () => await Record.ExceptionAsync(() => inventory.ResolveOne(Eventually.Limit)) is null, () => "the node starts");
            return (await inventory.Ask<LeadershipQueries.Answer>(request, Eventually.Limit)).Reply;
        }
    }
}
