using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Core;

namespace ClusterActors.Actors;

/// <summary>Tracks the ports that a starting node opens, and signals when the node is ready.</summary>
internal sealed class Startup
{
    private sealed record Opening(int? ClusterPort, ImmutableSortedDictionary<int, int> ClientPorts, bool IsHeld = false);

    private readonly TaskCompletionSource<OpenPorts> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly bool _clusterPortExpected;
    private int _businessPortsExpected;
    private string? _waitsFor;
    private Opening _open = new(null, ImmutableSortedDictionary<int, int>.Empty);

    /// <param name="clusterPort">Whether the node opens a cluster port.</param>
    /// <param name="businessPorts">How many client ports it opens.</param>
    public Startup(bool clusterPort, int businessPorts)
    {
        _clusterPortExpected = clusterPort;
        _businessPortsExpected = businessPorts;
        CompleteWhenAllAreOpen(_open);
    }

    /// <summary>
    /// Completes when all ports are open. Fails with <see cref="StartupException"/> if a port cannot be opened, or with
    /// <see cref="StoreBrokenException"/> if the store is unusable.
    /// </summary>
    public Task<OpenPorts> Ready => _ready.Task;

    /// <summary>Completes when all ports are open, even if <see cref="Hold"/> delays <see cref="Ready"/>.</summary>
    internal Task Opened => _opened.Task;

    /// <summary>The port of Akka.Remote, if any. Set it before the other ports open.</summary>
    internal int? AkkaPort { get; set; }

    /// <summary>The cluster port, once it is open.</summary>
    public int? ClusterPort => Volatile.Read(ref _open).ClusterPort;

    /// <summary>What the node is waiting for, without a timeout, before it opens its client ports; otherwise null.</summary>
    public string? WaitsFor
    {
        get => Volatile.Read(ref _waitsFor);
        set => Volatile.Write(ref _waitsFor, value);
    }

    /// <summary>Changes the expected number of client ports. Call it before the first one opens.</summary>
    public void ExpectBusinessPorts(int count)
    {
        _businessPortsExpected = count;
        CompleteWhenAllAreOpen(_open);
    }

    /// <summary>Reports that the cluster port is open.</summary>
    public void ClusterPortOpened(int port) => Update(open => open with { ClusterPort = port });

    /// <summary>Reports that a client port is open.</summary>
    /// <param name="place">The zero-based index among the client ports.</param>
    /// <param name="port">The port.</param>
    public void BusinessPortOpened(int place, int port) => Update(open => open with { ClientPorts = open.ClientPorts.Add(place, port) });

    /// <summary>Reports that the node cannot start.</summary>
    public void Failed(string reason) => _ready.TrySetException(new StartupException(reason));

    /// <summary>Reports that the node cannot start because its store is unusable.</summary>
    public void StoreBroken(string reason) => _ready.TrySetException(new StoreBrokenException(reason));

    /// <summary>Delays <see cref="Ready"/> until <see cref="Release"/>, so that the start can still fail. Call it before the last port opens.</summary>
    internal void Hold() => Update(open => open with { IsHeld = true });

    /// <summary>Ends <see cref="Hold"/>.</summary>
    internal void Release() => Update(open => open with { IsHeld = false });

    private void Update(Func<Opening, Opening> change)
    {
        ImmutableInterlocked.Update(ref _open, change);
        CompleteWhenAllAreOpen(_open);
    }

    private void CompleteWhenAllAreOpen(Opening open)
    {
        if (open.ClientPorts.Count < _businessPortsExpected || (open.ClusterPort is null && _clusterPortExpected) || _ready.Task.IsFaulted)
            return;
        _opened.TrySetResult();
        if (!open.IsHeld)
            _ready.TrySetResult(new OpenPorts(open.ClusterPort, [.. open.ClientPorts.Values]) { AkkaPort = AkkaPort });
    }
}

/// <summary>A node cannot start because of something outside it, such as a port that is in use.</summary>
/// <param name="message">A description of the error.</param>
public sealed class StartupException(string message) : Exception(message);

/// <summary>
/// A node cannot start or continue, because damaged store files or a disk failure put acknowledged writes at risk.
/// </summary>
/// <param name="message">A description of the error.</param>
internal sealed class StoreBrokenException(string message) : Exception(message);

/// <summary>A node leaves because its store is broken.</summary>
/// <param name="why">A description of the error.</param>
internal sealed class StoreBrokenReason(string why) : CoordinatedShutdown.Reason
{
    /// <summary>A description of the error.</summary>
    public string Why { get; } = why;

    /// <inheritdoc/>
    public override int ExitCode => 4;
}
