using System.Net.WebSockets;
using System.Text.Json;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Tests;

public class PushSpecs
{
    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_backend_pushes_to_JSON_and_MessagePack_clients_and_disconnects_a_user_without_reconnect()
    {
        using var files = new TemporaryFiles();
        var (port, httpPort) = (FreePort.Next(), FreePort.Next());
        var configuration = ConfigurationLoader.Load(
            file: null,
            ["clustersSwitch=0", $"port=[{port}]", $"http.port={httpPort}", $"dataDirectory={JsonSerializer.Serialize(files.Root)}", "connection.handshakeTimeout=1m"]);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        HubFleet.AddServices(builder.Services, new HubEvents());
        builder.Services.AddHubHandler(HubFleet.MapHubs).AddClusterActorsServices()
            .AddAkka("shop", akka => akka.AddClusterActors<HubHandler>(configuration).AddClusterActorsHttp());
        using var host = builder.Build();
        await host.StartAsync();
        using var backend = new FleetPublisher(new FleetPublisherOptions { Urls = [new Uri($"http://127.0.0.1:{httpPort}")], RetryTimeout = Eventually.Limit });
        await using var json = await HubClient.ConnectAsync($"http://127.0.0.1:{port}/test", HubFleet.TokenOf("ann"), reconnects: true);
        await using var packed = await HubClient.ConnectAsync($"http://127.0.0.1:{port}/test", HubFleet.TokenOf("bo"), messagePack: true);
        var values = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        packed.Connection.On<Dictionary<string, object?>>("values", map => values.TrySetResult(JsonSerializer.Serialize(map)));
        await json.CallAsync("Node");
        await packed.CallAsync("Join", packed.Id, "red");

        await backend.SendToHubAsync("Test", PushTarget.Group("red"), "values", [new { a = new object?[] { 1, 1L << 40, 0.5, true, null, "x" } }]);
        await backend.SendToHubAsync("/test", PushTarget.User("ann"), "on", ["user"]);
        await backend.SendToHubAsync("/test", PushTarget.Connection(packed.Id), "on", ["connection"]);
        await backend.SendToHubAsync("/test", PushTarget.Everyone, "on", [HubClient.End]);
        var unknown = await Assert.ThrowsAsync<PushException>(() => backend.SendToHubAsync("/missing", PushTarget.Everyone, "on", []));

        Assert.Equal("""{"a":[1,1099511627776,0.5,true,null,"x"]}""", await values.Task.WaitAsync(Eventually.Limit));
        Assert.Equal(["user"], await json.ReceiveUntilEndAsync());
        Assert.Equal(["connection"], await packed.ReceiveUntilEndAsync());
        Assert.Contains("/secure, /test", unknown.Message, StringComparison.Ordinal);

        using var raw = await RawHubClient.ConnectAsync($"http://127.0.0.1:{port}/test?access_token={HubFleet.TokenOf("ann")}");
        await raw.CallAsync("Id");
        await backend.DisconnectAsync(PushTarget.User("ann"), "Signed out.");
        Assert.Equal("""{"type":7,"error":"Signed out."}""", (await raw.ReceiveAsync()).GetRawText());
        Assert.Equal(WebSocketCloseStatus.NormalClosure, await raw.ReceiveCloseAsync());
        Assert.Contains("Signed out.", (await json.Closed)!.Message, StringComparison.Ordinal);
        await host.StopAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_backend_pushes_through_a_manager_to_a_connection_of_Kestrel_and_disconnects_it()
    {
        using var files = new TemporaryFiles();
        var (clusterPort, httpPort) = (FreePort.Next(), FreePort.Next());
        string[] shared = [$"clustersServer=127.0.0.1:{clusterPort}", "akkaMember=off"];
        var configuration = ConfigurationLoader.Load(
            file: null,
            [.. shared, "node=manager", "clustersRole=2", $"clustersPort={clusterPort}", "port=[0]", $"http.port={httpPort}", $"dataDirectory={JsonSerializer.Serialize(files.Root)}"]);
        var ofManager = Host.CreateEmptyApplicationBuilder(null);
        ofManager.Services.AddAkka("manager", akka => akka.AddClusterActors(configuration).AddClusterActorsHttp());
        using var manager = ofManager.Build();
        await manager.StartAsync();
        var builder = WebFleet.CreateBuilder([.. shared, "node=shop", "clustersRole=1", "clustersPort=0", $"dataDirectory={files.Root}"]);
        HubFleet.AddServices(builder.Services, new HubEvents());
        builder.Services.AddSignalR().AddClusterActors();
        await using var app = builder.Build();
        WebFleet.MapHubs(app);
        await app.StartAsync();
        using var backend = new FleetPublisher(new FleetPublisherOptions { Urls = [new Uri($"http://127.0.0.1:{httpPort}")], RetryTimeout = Eventually.Limit });
        await using var client = await HubClient.ConnectAsync($"{app.Urls.Single()}/test", HubFleet.TokenOf("ann"), reconnects: true);
        await client.CallAsync("Join", client.Id, "red");

        await backend.SendToHubAsync("/test", PushTarget.Group("red"), "on", ["group"]);
        await backend.SendToHubAsync("/test", PushTarget.User("ann"), "on", ["user"]);
        await backend.SendToHubAsync("/test", PushTarget.Connection(client.Id), "on", ["connection"]);
        await backend.SendToHubAsync("/test", PushTarget.Everyone, "on", [HubClient.End]);
        Assert.Equal(["group", "user", "connection"], await client.ReceiveUntilEndAsync());

        await backend.DisconnectAsync(PushTarget.User("ann"), "Signed out.");
        Assert.Contains("Signed out.", (await client.Closed)!.Message, StringComparison.Ordinal);
        await app.StopAsync();
        await manager.StopAsync();
    }
}
