using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Worker;
using ClusterActors.Worker.Commands;

namespace ClusterActors.Worker.Hosting;

/// <summary>Applies the changes that commands made before a restart, if <c>worker.keepChanges</c> is on.</summary>
internal static class PersistedChanges
{
    /// <summary>The file of a node; <see langword="null"/> where changes are not kept.</summary>
    public static WorkerChangesFile? FileOf(NodeSettings settings) =>
        settings is { RunsWorker: true, Worker.KeepChanges: true } ? new WorkerChangesFile(settings.DataDirectory, settings.Node) : null;

    /// <summary>Overrides the settings with the changes, and logs each difference.</summary>
    /// <exception cref="StartupException">The changes conflict with the configuration.</exception>
    public static NodeSettings Apply(NodeSettings settings, WorkerChanges changes, WorkerChangesFile file, ILoggingAdapter log)
    {
        if (changes.Ports is { IsEmpty: true } && !settings.ClustersSwitch)
        {
            throw new StartupException(
                $"{file.FilePath} names no port, and a standalone server (clustersSwitch 0) without a port can never be reached; "
                + "delete the file to go back to the configuration.");
        }

        LogIfChanged("worker.threads", settings.Worker.Threads, changes.Threads);
        LogIfChanged("worker.readerWriters", settings.Worker.ReaderWriters, changes.ReaderWriters);
        if (changes.Ports is { } ports && !ports.SequenceEqual(settings.Ports))
            LogChange("port", $"[{string.Join(", ", settings.Ports)}]", $"[{string.Join(", ", ports)}]");
        return settings with
        {
            Ports = changes.Ports ?? settings.Ports,
            Worker = settings.Worker with
            {
                Threads = changes.Threads ?? settings.Worker.Threads,
                ReaderWriters = changes.ReaderWriters ?? settings.Worker.ReaderWriters,
            },
        };

        void LogIfChanged(string key, int configured, int? kept)
        {
            if (kept is { } value && value != configured)
                LogChange(key, configured, value);
        }

        void LogChange(string key, object configured, object kept) => log.Info(
            "{Key} is {Value}, not {Configured} as configured: it was changed by command and kept in {File}", key, kept, configured, file.FilePath);
    }
}
