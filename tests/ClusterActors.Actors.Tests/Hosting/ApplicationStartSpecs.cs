using Akka.Event;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Hosting;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>When the node of <c>AddClusterActors()</c> starts, and what it waits for.</summary>
public sealed class ApplicationStartSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    private string Folder => Path.Combine(_files.Root, "data");

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("GetDocument.Insider")]
    [InlineData("ef")]
    public async Task A_tool_starts_no_node_and_needs_no_valid_settings(string tool)
    {
        using var host = Build(options => options.Set("security.secretFile", "missing").Set("clustersSwitch", "1"), new EntryProgram(tool));

        await host.StartAsync().WaitAsync(Eventually.Limit);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => StoreOf(host).AddAsync("visits", 1));
        await host.StopAsync();

        Assert.Contains($"starts no node in the tool {tool}", failure.Message, StringComparison.Ordinal);
        Assert.Null(NodeRegistration.NodeOf(host.Services).Handler);
        Assert.False(Directory.Exists(Folder));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_host_that_never_runs_can_use_the_store_and_releases_it_when_it_is_disposed()
    {
        for (var run = 1; run <= 2; run++)
        {
            var host = Build();
            await using var disposable = (IAsyncDisposable)host;
            Assert.Equal(run, await StoreOf(host).AddAsync("runs", 1));
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_single_instance_serves_the_store_when_its_previous_process_has_stopped()
    {
        using var previous = Build();
        using var next = Build();
        await previous.StartAsync().WaitAsync(Eventually.Limit);
        await StoreOf(previous).AddAsync("visits", 1);
        await next.StartAsync().WaitAsync(Eventually.Limit);

        var waiting = StoreOf(next).AddAsync("visits", 1);
        var readiness = Readiness.Of(NodeRegistration.NodeOf(next.Services).System);
        await Eventually.EqualsAsync($"another process uses {Path.Combine(Folder, "app")}", () => readiness.NotReadyReason, "the reason");
        await StoreOf(previous).AddAsync("visits", 1);
        await previous.StopAsync();

        Assert.Equal(3, await waiting);
        await Eventually.EqualsAsync(null, () => readiness.NotReadyReason, "the reason");
        await next.StopAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_single_instance_that_joins_a_fleet_brings_its_data_once_its_previous_process_has_stopped()
    {
        using var single = Build();
        await single.StartAsync().WaitAsync(Eventually.Limit);
        await StoreOf(single).AddAsync("visits", 1);
        using var member = Build(options => options.Set("clustersSwitch", "1").Set("akkaMember", "off").Set("clustersPort", "0").Set("clustersServer", ""));

        var starting = member.StartAsync();
        await StoreOf(single).AddAsync("visits", 1);
        await single.StopAsync();
        await starting.WaitAsync(Eventually.Limit);

        Assert.Equal(3, await StoreOf(member).AddAsync("visits", 1));
        Assert.NotEqual("app", NodeRegistration.NodeOf(member.Services).Settings.Node);
        await member.StopAsync();
    }

    [Fact]
    public void A_single_instance_returns_to_the_folder_that_it_had_in_a_fleet()
    {
        Directory.CreateDirectory(Path.Combine(Folder, "box-9292", "fleet"));
        Directory.CreateDirectory(Path.Combine(Folder, "uploads-2027", "images"));
        using var host = Build();

        Assert.Equal("box-9292", host.Services.GetRequiredService<HostedNode>().Settings.Node);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_instance_of_a_fleet_starts_when_its_folder_is_released()
    {
        using var host = Build(JoinAbsentFleet);
        Task starting;
        using (NodeFolderLock.Acquire(Folder, "web-1", NoLogger.Instance))
        {
            starting = host.StartAsync();
            Assert.NotSame(starting, await Task.WhenAny(starting, Task.Delay(500)));
        }

        await starting.WaitAsync(Eventually.Limit);
        Assert.Null(NodeFolderLock.TryAcquire(Folder, "web-1", NoLogger.Instance));
        await host.StopAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_call_waits_beyond_its_timeout_until_the_application_has_started()
    {
        using var host = Build(options => JoinAbsentFleet(options.Set("fleetStore.timeout", "1s")));
        var store = StoreOf(host);
        await host.Services.GetRequiredService<HostedNode>().StartOnUseAsync().WaitAsync(Eventually.Limit);
        var router = NodeRegistration.NodeOf(host.Services).Get<StoreRouter>();
        Assert.NotEqual(TimeSpan.Zero, router.StartEndsAt);
        router.StartEndsAt = router.Now + Eventually.Limit;

        var waiting = store.GetAsync("key");
        Assert.NotSame(waiting, await Task.WhenAny(waiting, Task.Delay(2000)));
        await host.StartAsync().WaitAsync(Eventually.Limit);

        Assert.Equal(TimeSpan.Zero, router.StartEndsAt);
        await Assert.ThrowsAsync<FleetStoreException>(() => waiting);
        await host.StopAsync();
    }

    [Theory]
    [InlineData("127.0.0.4")]
    [InlineData("192.0.2.4")]
    public async Task An_instance_warns_if_it_does_not_listen_at_its_advertised_address(string address)
    {
        await using var application = new TestApplication();
        application.Configuration["ClusterActors:clustersSwitch"] = "1";
        application.Configuration["ClusterActors:clustersHost"] = address;
        application.Services.AddClusterActors(JoinAbsentFleet);

        await application.StartAsync();

        Assert.Contains(application.Log, line => line.StartsWith($"Warning: Other nodes are given the address {address},", StringComparison.Ordinal));
    }

    private static IFleetStore StoreOf(IHost host) => host.Services.GetRequiredService<IFleetStore>();

    private static void JoinAbsentFleet(ClusterActorsOptions options)
    {
        options.Managers.Add($"127.0.0.1:{FreePort.Next()}");
        (options.Node, options.ClusterPort) = ("web-1", 0);
        options.Set("clustersRole", "1").Set("akkaMember", "off");
    }

    private IHost Build(Action<ClusterActorsOptions>? configure = null, EntryProgram? program = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(program ?? EntryProgram.Current).AddClusterActors(options =>
        {
            options.Set("fleetStore.timeout", "2m").DataDirectory = Folder;
            configure?.Invoke(options);
        });
        return builder.Build();
    }
}
