using System.Text.Json;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>The client is always on worker 0, so a caller on worker 0 is local and one on worker 1 is remote.</summary>
public abstract class ClientResultSpecs(HubServers fleet)
{
    [Collection(nameof(SharedFleet))]
    public sealed class On_the_own_transport(HubFleet fleet) : ClientResultSpecs(fleet);

    [Collection(nameof(SharedWebServers))]
    public sealed class On_Kestrel(WebFleet fleet) : ClientResultSpecs(fleet);

    [Collection(nameof(SharedWebServers))]
    public sealed class On_both_kinds_of_worker(MixedFleet fleet) : ClientResultSpecs(fleet);

    [Collection(nameof(SharedWebServers))]
    public sealed class On_plain_SignalR(PlainServer fleet) : ClientResultSpecs(fleet);

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public async Task Results_errors_and_wrong_types_reach_the_caller(int caller, bool messagePack)
    {
        await using var client = await fleet.ConnectAsync(0, messagePack: messagePack);
        client.Connection.On("fail", (int _) => Task.FromException<int>(new InvalidOperationException("no number")));
        client.Connection.On("text", (int _) => "not a number");
        client.Connection.On("nothing", (int _) => (string?)null);
        await client.CallAsync("Node");

        Assert.Equal(40, await InvokeAsync<int>(caller, client.Id, "twice"));
        Assert.Null(await InvokeAsync<string?>(caller, client.Id, "nothing"));
        Assert.Equal("no number", (await Assert.ThrowsAsync<HubException>(() => InvokeAsync<int>(caller, client.Id, "fail"))).Message);
        await Assert.ThrowsAsync<HubException>(() => InvokeAsync<int>(caller, client.Id, "text"));
        await Assert.ThrowsAsync<HubException>(() => InvokeAsync<int>(caller, client.Id, "missing"));
        Assert.Equal("open", await client.CallAsync<string>("Echo", "open"));
    }

    [Fact]
    public async Task Invocations_from_two_workers_have_different_ids()
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var id = await client.CallAsync("Id");

        var local = InvokeAsync<int>(0, id, "any");
        var first = IdOf(await client.ReceiveAsync());
        var remote = InvokeAsync<int>(1, id, "any");
        var second = IdOf(await client.ReceiveAsync());
        await client.SendAsync(new { type = 3, invocationId = second, result = 2 });
        await client.SendAsync(new { type = 3, invocationId = first, result = 1 });

        Assert.NotEqual(first, second);
        Assert.Equal((1, 2), (await local, await remote));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_result_from_the_wrong_connection_is_refused_and_the_call_stays_open(int caller)
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        using var other = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var call = InvokeAsync<int>(caller, await client.CallAsync("Id"), "any");
        var invocationId = IdOf(await client.ReceiveAsync());
        var manager = fleet.ServicesOf(0).GetRequiredService<HubLifetimeManager<TestHub>>();

        await Assert.ThrowsAsync<InvalidOperationException>(() => manager.SetConnectionResultAsync("other", CompletionMessage.WithResult(invocationId, 1)));
        await other.SendAsync(new { type = 3, invocationId, result = 1 });
        Assert.Equal(HubProtocolConstants.CloseMessageType, (await other.ReceiveAsync()).GetProperty("type").GetInt32());

        await client.SendAsync(new { type = 3, invocationId, result = 2 });
        Assert.Equal(2, await call);
    }

    [Theory]
    [InlineData("unknown")]
    [InlineData("worker-1~AAAAAAAAAAAAAAAAAAAAAA")]
    [InlineData("worker-2~AAAAAAAAAAAAAAAAAAAAAA")]
    public async Task An_unknown_connection_is_an_IOException(string id) =>
        Assert.Equal($"Connection '{id}' does not exist.", (await Assert.ThrowsAsync<IOException>(() => InvokeAsync<int>(0, id, "twice"))).Message);

    [Theory]
    [InlineData(0, typeof(IOException))]
    [InlineData(1, typeof(HubException))]
    public async Task A_disconnect_ends_the_call(int caller, Type exception)
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        var id = await client.CallAsync("Id");
        var call = InvokeAsync<int>(caller, id, "any");
        await client.ReceiveAsync();

        client.Abort();

        // A single server has no remote caller.
        exception = fleet is PlainServer ? typeof(IOException) : exception;
        Assert.Equal($"Connection '{id}' disconnected.", (await Assert.ThrowsAsync(exception, () => call)).Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Cancellation_is_a_HubException_and_the_late_result_is_ignored(int caller)
    {
        using var client = await RawHubClient.ConnectAsync($"{fleet.Worker(0)}/test");
        using var cancellation = new CancellationTokenSource();
        var call = InvokeAsync<int>(caller, await client.CallAsync("Id"), "any", cancellation.Token);
        var invocationId = IdOf(await client.ReceiveAsync());

        await cancellation.CancelAsync();

        Assert.Equal("Invocation canceled by the server.", (await Assert.ThrowsAsync<HubException>(() => call)).Message);
        var manager = fleet.ServicesOf(0).GetRequiredService<HubLifetimeManager<TestHub>>();
        await Eventually.HoldsAsync(() => !manager.TryGetReturnType(invocationId, out _), "the client's worker has forgotten the invocation");
        await client.SendAsync(new { type = 3, invocationId, result = 1 });
        Assert.Equal("open", await client.CallAsync("Echo", "open"));
    }

    private static string IdOf(JsonElement invocation) => invocation.GetProperty("invocationId").GetString()!;

    private Task<T> InvokeAsync<T>(int caller, string id, string method, CancellationToken cancellation = default) =>
        fleet.ContextOf(caller).Clients.Client(id).InvokeAsync<T>(method, 20, cancellation).WaitAsync(Eventually.Limit, CancellationToken.None);
}
