using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Logs;
using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Protocol.Messages;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Registry;

/// <summary>
/// The workers that a manager remembers over a restart, so that its view shows one that died in the meantime. They are for display only.
/// </summary>
/// <param name="Missing">The workers of the manager's previous run that have not reported to this one.</param>
internal sealed record Roster(ImmutableArray<NamedServer> Missing)
{
    /// <summary>Forgets the workers that have reported, and the others when the registry would have dropped them.</summary>
    public Roster At(ManagerState state, TimeSpan now) => Missing.IsEmpty
        ? this
        : new(now > state.Settings.ForgetAfter + state.Settings.KeepGone ? [] : Missing.RemoveAll(worker => state.Registry.Find(worker.Node) is not null));

    /// <summary>Returns the workers that the next run of the manager should expect, ordered by node id.</summary>
    public static ImmutableArray<NamedServer> Of(ManagerState state, Func<ServerEntry, string?> addressOf) =>
    [
        .. state.Registry.Servers
            .Where(server => server.Eligibility != Eligibility.Gone && server.Node != state.Settings.Node && server.Report.Node is not null)
            .Select(server => addressOf(server) is { } address ? new NamedServer(server.Node, address) : null)
            .OfType<NamedServer>()
            .OrderBy(worker => worker.Node, StringComparer.Ordinal),
    ];
}

/// <summary>Stores a <see cref="Roster"/> in <c>&lt;dataDirectory&gt;/&lt;node&gt;/roster.json</c>. Its methods block on the disk.</summary>
internal sealed class RosterFile(string dataDirectory, string node)
{
    private const int MaxBytes = 4 * 1024 * 1024;

    private readonly DurableFile _file = new(NodeFolder.PathOf(dataDirectory, node, "roster.json"), MaxBytes);

    /// <summary>Reads the file. No decision depends on it, so a failure is only logged.</summary>
    public ImmutableArray<NamedServer> Load(ILoggingAdapter log)
    {
        IReadOnlyList<NamedServer> workers = [];
        string? error;
        try
        {
            error = _file.Read() is { } bytes ? JsonArrays.TryRead("its content", Encoding.UTF8.GetString(bytes), NamedServer.Read, out workers) : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            error = failure.Message;
        }

        if (error is null)
            return [.. workers];
        log.Warning("{File} cannot be read, so 'status' omits a worker that stopped while this manager was down: {Reason}", _file.FilePath, error);
        return [];
    }

    /// <summary>Writes the file, and returns why that failed, or null.</summary>
    public string? Save(ImmutableArray<NamedServer> workers)
    {
        try
        {
            _file.Write(Encoding.UTF8.GetBytes(JsonArrays.Write(workers, NamedServer.Write)));
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"{_file.FilePath}: {failure.Message}";
        }
    }
}

/// <summary>Writes the roster once on a thread of its own, and stops. A failed write is repeated with the next change.</summary>
internal sealed class RosterWriterActor(RosterFile file, ImmutableArray<NamedServer> workers) : PartActor
{
    public static Props Props(RosterFile file, ImmutableArray<NamedServer> workers) =>
        Akka.Actor.Props.Create(() => new RosterWriterActor(file, workers)).WithDispatcher(LeadershipStoreActor.Dispatcher);

    protected override void PreStart()
    {
        if (file.Save(workers) is { } error)
            LogThrottle.Of(Context.System).Log(Log, LogLevel.WarningLevel, "roster", "The list of workers cannot be saved in {Reason}", error);
        Context.Stop(Self);
    }

    protected override void OnReceive(object message) => Unhandled(message);
}
