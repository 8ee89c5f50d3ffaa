using System.Collections.Immutable;

namespace ClusterActors.Core.Worker;

/// <summary>The settings that commands have overridden. Null means as configured. Port 0 stays any free port.</summary>
internal sealed record WorkerChanges(int? Threads = null, int? ReaderWriters = null, ImmutableArray<int>? Ports = null)
{
    public static WorkerChanges None { get; } = new();

    /// <summary>Applies newer changes on top of these.</summary>
    public WorkerChanges With(WorkerChanges newer) => new(
        newer.Threads ?? Threads, newer.ReaderWriters ?? ReaderWriters, newer.Ports ?? Ports);
}
