using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Worker;
using ClusterActors.Worker.Hosting;

namespace ClusterActors.Worker.Tests.Hosting;

public sealed class PersistedChangesSpecs : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create("kept", "akka { loglevel = INFO, stdout-loglevel = OFF, loggers = [] }");
    private readonly ConcurrentQueue<string> _log = new();

    public PersistedChangesSpecs() => _system.EventStream.Subscribe(_system.ActorOf(LogKeeper.Props(_log)), typeof(LogEvent));

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate().WaitAsync(Eventually.Limit);

    private static NodeSettings Read(string hocon) =>
        Loading.Text($"clusterActors {{ {hocon} }}").Settings;

    [Fact]
    public async Task Saved_changes_override_the_configuration_and_each_difference_is_logged()
    {
        var settings = Read("node = w, port = [7070], worker { threads = 4, readerWriters = 2, keepChanges = on }");
        var file = PersistedChanges.FileOf(settings)!;

        var over = PersistedChanges.Apply(settings, new WorkerChanges(4, 3, [7070, 7071]), file, _system.Log);

        Assert.Equal((4, 3), (over.Worker.Threads, over.Worker.ReaderWriters));
        Assert.Equal([7070, 7071], over.Ports);
        await Eventually.EqualsAsync(2, () => _log.Count, "lines");
        Assert.Contains(_log, line => line.Contains("worker.readerWriters is 3, not 2 as configured", StringComparison.Ordinal));
        Assert.Contains(_log, line => line.Contains($"port is [7070, 7071], not [7070] as configured: it was changed by command and kept in {file.FilePath}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("worker.keepChanges = off")]
    [InlineData("worker.keepChanges = on, clustersRole = 2")] // no worker, so nothing to keep
    public void Without_the_setting_or_a_worker_there_is_no_file(string hocon) => Assert.Null(PersistedChanges.FileOf(Read(hocon)));
}
