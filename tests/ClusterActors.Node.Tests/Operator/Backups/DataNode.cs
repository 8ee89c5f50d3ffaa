using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Node.Tests.Operator.Backups.Files;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Node.Tests.Operator.Backups;

/// <summary>A node with the handler <c>data</c> in this process, which keeps its directory and port across restarts.</summary>
/// <param name="name">Its id.</param>
/// <param name="manager">The node that it reports to; null if it is the only manager itself.</param>
internal sealed class DataNode(string name, DataNode? manager = null) : IAsyncDisposable
{
    private readonly ScratchFolder _disk = new();
    private IHost? _host;
    private Task _released = Task.CompletedTask;
    private int _files;

    public int ClusterPort { get; } = FreePort.Next();

    public string Folder => PathOf(name);

    public string PathOf(string file) => Path.Combine(_disk.Path, file);

    public async Task StartAsync(string[]? settings = null, TimeProvider? time = null)
    {
        var configuration = ConfigurationLoader.Load(
            file: null,
            [
                $"node={name}", $"dataDirectory={_disk.Path}", $"clustersPort={ClusterPort}", $"clustersRole={(manager is null ? 3 : 1)}",
                $"clustersServer=[\"127.0.0.1:{(manager ?? this).ClusterPort}\"]", "akkaMember=off", "port=[0]", "authority.lease=2s", "worker.handler=data",
                "store.segmentSize=1MiB", "store.reserve=0", "fleetStore.handOverTimeout=1s", .. settings ?? [],
            ]);
        var startup = new Startup(clusterPort: true, businessPorts: 1);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("test", akka => akka
            .AddClusterActors(configuration.Settings, startup, handler: null, time, configuration.Akka)
            .AddHocon("akka { stdout-loglevel = OFF, loggers = [] }", HoconAddMode.Prepend));
        _host = builder.Build();

        // The first callback runs last, after the directory is unlocked.
        _host.Services.GetRequiredService<ActorSystem>().RegisterOnTermination(released.SetResult);
        _released = released.Task;
        await _host.StartAsync();
        await startup.Ready.WaitAsync(Eventually.Limit);
    }

    public async Task StopAsync()
    {
        if (_host is null)
            return;
        await _host.StopAsync();
        await _released.WaitAsync(Eventually.Limit);
        _host.Dispose();
        _host = null;
    }

    /// <summary>Runs an operator's command against this manager.</summary>
    public async Task<(int Code, string Text)> RunAsync(params string[] arguments)
    {
        var console = CapturedConsole.WithRealTime(width: 1000);
        return (await console.RunAsync([.. arguments, "--manager", $"127.0.0.1:{ClusterPort}"]), console.Output + console.Errors);
    }

    /// <summary>Waits until the output of <c>backup status</c> meets a condition, and returns its exit code.</summary>
    public async Task<int> ShowsAsync(Func<(int Code, string Text), bool> condition)
    {
        var status = (Code: 0, Text: "");
        await Eventually.HoldsAsync(async () => condition(status = await RunAsync("backup", "status")), () => status.Text);
        return status.Code;
    }

    /// <summary>Imports entries into this node's local store.</summary>
    public async Task<(int Code, string Text)> ImportAsync((string Key, string Value, long Expiry)[] entries, params string[] options)
    {
        var file = PathOf($"file-{++_files}");
        await ExportFiles.WriteStoreAsync(file, name, entries);
        return await RunAsync(["backup", "import", file, .. options]);
    }

    /// <summary>Returns the entries of this node's local store as <c>key=value</c>, or why they cannot be read.</summary>
    public async Task<string> ContentAsync()
    {
        var file = PathOf($"file-{++_files}");
        var (code, text) = await RunAsync("backup", "export", file, "--origin", name);
        return code != 0 ? text : string.Join(' ', (await ExportFiles.EntriesOfAsync(file)).Select(entry => $"{entry.Key}={entry.Value}"));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _disk.Dispose();
    }
}
