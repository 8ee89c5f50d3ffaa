using ClusterActors.Actors.Tests.Harness;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>A node does not start empty while its data is in another folder, and stores nothing where a deployment deletes it.</summary>
public sealed class NodeFolderCheckSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly int _port = FreePort.Next();

    // A directory in the working directory.
    private readonly string _relative = $"data-{Guid.NewGuid():N}";

    public void Dispose()
    {
        if (Directory.Exists(_relative))
            Directory.Delete(_relative, recursive: true);
        _files.Dispose();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_node_under_another_id_is_refused_until_it_has_its_id_or_a_folder()
    {
        await RunAsync("shop-1", _port);

        var refusal = await Assert.ThrowsAsync<StartupException>(() => RunAsync("shop-l", _port));

        Assert.Contains("has no data of shop-l, but of shop-1", refusal.Message, StringComparison.Ordinal);
        Assert.Single(Directory.GetDirectories(_files.Root));
        await RunAsync("shop-1", _port);
        Directory.CreateDirectory(Path.Combine(_files.Root, "shop-l"));
        await RunAsync("shop-l", _port);
    }

    [Fact]
    public async Task A_node_with_another_port_starts_beside_a_stopped_one()
    {
        await RunAsync("shop-1", _port);
        await RunAsync("shop-2", FreePort.Next());

        Assert.Equal(2, Directory.GetDirectories(_files.Root).Length);
    }

    [Theory]
    [InlineData("data")]
    [InlineData("store")] // locks its folder only at the first call
    public async Task A_folder_without_a_record_is_known_by_the_port_in_its_name(string handler)
    {
        _files.Write($"web-{_port}/origin/origin.json", "");

        var refusal = await Assert.ThrowsAsync<StartupException>(() => RunAsync("shop-1", _port, handler));

        Assert.Contains($"but of web-{_port}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_in_the_working_directory_stops_the_start_of_a_node_with_a_settings_file()
    {
        Directory.CreateDirectory(Path.Combine(_relative, "shop", "origin"));

        var refusal = await Assert.ThrowsAsync<StartupException>(
            () => TestNode.StartAsync($"clustersSwitch = 0, node = shop, worker.handler = data, dataDirectory = {_relative}"));

        Assert.Contains($"{Path.GetFullPath(_relative)} has the data of shop", refusal.Message, StringComparison.Ordinal);
    }

    [SkippableFact]
    public void A_link_to_the_same_data_is_no_other_place_but_a_copy_is()
    {
        Requires.Linux("symbolic links");
        Directory.CreateDirectory(Path.Combine(_relative, "shop", "origin"));
        var link = Directory.CreateSymbolicLink(Path.Combine(_files.Root, _relative), Path.GetFullPath(_relative));
        var settings = Loading.File(_files.Write("node.hocon", $"clusterActors {{ node = shop, dataDirectory = {_relative} }}"), []).Settings;

        NodeFolderCheck.Run(settings);
        link.Delete();
        _files.Write($"{_relative}/shop/origin/origin.json", "");

        Assert.Throws<StartupException>(() => NodeFolderCheck.Run(settings));
    }

    [Fact]
    public async Task A_deployed_application_that_uses_the_store_needs_a_data_directory()
    {
        using var host = Build(Environments.Production);
        _ = host.Services.GetRequiredService<IFleetStore>();

        var refusal = await Assert.ThrowsAsync<StartupException>(() => host.StartAsync().WaitAsync(Eventually.Limit));

        Assert.Contains(Path.Combine(_files.Root, ".clusteractors"), refusal.Message, StringComparison.Ordinal);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_deployed_application_starts_without_a_data_directory_but_stores_nothing()
    {
        using var host = Build(Environments.Production);
        await host.StartAsync().WaitAsync(Eventually.Limit);

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => host.Services.GetRequiredService<IFleetStore>().AddAsync("visits", 1));

        Assert.Contains("dataDirectory is not set", failure.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_files.Root));
        await host.StopAsync();
    }

    [Fact]
    public async Task A_single_instance_in_development_stores_in_its_folder_and_keeps_its_id()
    {
        using (var host = Build(Environments.Development))
        {
            await host.StartAsync().WaitAsync(Eventually.Limit);
            Assert.Equal(1, await host.Services.GetRequiredService<IFleetStore>().AddAsync("visits", 1));
            await host.StopAsync();
        }

        await Eventually.HoldsAsync(() => !NodeFolderLock.IsHeld(Path.Combine(_files.Root, ".clusteractors"), "app"), "the folder is unlocked");
        using var named = Build(Environments.Development, node: "shop");
        _ = named.Services.GetRequiredService<IFleetStore>();

        var refusal = await Assert.ThrowsAsync<StartupException>(() => named.StartAsync().WaitAsync(Eventually.Limit));

        Assert.Contains("has no data of shop, but of app", refusal.Message, StringComparison.Ordinal);
        await named.StopAsync();
    }

    private IHost Build(string environment, string? node = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = environment, ContentRootPath = _files.Root });
        builder.Services.AddClusterActors(options =>
            options.Set("store.reserve", "0").Set("store.segmentSize", "1MiB").Set("fleetStore.partitions", "1").Node = node);
        return builder.Build();
    }

    private async Task RunAsync(string id, int port, string handler = "data")
    {
        await using var node = await TestNode.StartAsync(
            $"clustersSwitch = 0, node = {id}, port = [{port}], worker.handler = {handler}, dataDirectory = \"{_files.Root.Replace('\\', '/')}\"");
    }
}
