using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Actors.Gateway;

namespace ClusterActors.Actors;

/// <summary>Collects the ports that a node opens while it starts, for whoever waits until the node is ready.</summary>
public sealed class Startup
{
    private sealed record Opening(int? ClusterPort, ImmutableSortedDictionary<int, int> BusinessPorts);

    private readonly TaskCompletionSource<OpenPorts> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly bool _clusterPortExpected;
    private int _businessPortsExpected;
    private string? _waitsFor;
    private Opening _open = new(null, ImmutableSortedDictionary<int, int>.Empty);

    /// <param name="clusterPort">Whether the node opens a cluster port.</param>
    /// <param name="businessPorts">How many business ports it opens.</param>
    public Startup(bool clusterPort, int businessPorts)
    {
        _clusterPortExpected = clusterPort;
        _businessPortsExpected = businessPorts;
        CompleteWhenAllAreOpen(_open);
    }

    /// <summary>What is open, once everything is. Fails with <see cref="StartupException"/> when a port cannot be opened, and with <see cref="StoreBrokenException"/> when the store cannot be used.</summary>
    public Task<OpenPorts> Ready => _ready.Task;

    /// <summary>The port of Akka.Remote; null on a node without one. To be told before the other ports open.</summary>
    internal int? AkkaPort { get; set; }

    /// <summary>The cluster port, once it is open.</summary>
    public int? ClusterPort => Volatile.Read(ref _open).ClusterPort;

    /// <summary>What the node waits for before it opens its business ports, however long that takes; null when it waits for nothing.</summary>
    public string? WaitsFor
    {
        get => Volatile.Read(ref _waitsFor);
        set => Volatile.Write(ref _waitsFor, value);
    }

    /// <summary>The node opens another number of business ports than was thought. To be told before it opens the first.</summary>
    public void ExpectBusinessPorts(int count)
    {
        _businessPortsExpected = count;
        CompleteWhenAllAreOpen(_open);
    }

    /// <summary>The cluster port is open.</summary>
    public void ClusterPortOpened(int port) => Update(open => open with { ClusterPort = port });

    /// <summary>A business port is open.</summary>
    /// <param name="place">Its place among the business ports, from 0.</param>
    /// <param name="port">The port.</param>
    public void BusinessPortOpened(int place, int port) => Update(open => open with { BusinessPorts = open.BusinessPorts.Add(place, port) });

    /// <summary>The node cannot start.</summary>
    public void Failed(string reason) => _ready.TrySetException(new StartupException(reason));

    /// <summary>The node cannot start, because of its store.</summary>
    public void StoreBroken(string reason) => _ready.TrySetException(new StoreBrokenException(reason));

    private void Update(Func<Opening, Opening> change)
    {
        ImmutableInterlocked.Update(ref _open, change);
        CompleteWhenAllAreOpen(_open);
    }

    private void CompleteWhenAllAreOpen(Opening open)
    {
        if (open.BusinessPorts.Count >= _businessPortsExpected && (open.ClusterPort is not null || !_clusterPortExpected))
            _ready.TrySetResult(new OpenPorts(open.ClusterPort, [.. open.BusinessPorts.Values]) { AkkaPort = AkkaPort });
    }
}

/// <summary>A node cannot start because of something outside it, such as a port that is in use.</summary>
/// <param name="message">What and why, in words.</param>
public sealed class StartupException(string message) : Exception(message);

/// <summary>A node cannot start, or goes no further, because it cannot promise what it acknowledged: files of its store are damaged, or a disk failed.</summary>
/// <param name="message">What and why, in words.</param>
public sealed class StoreBrokenException(string message) : Exception(message);

/// <summary>A node leaves because its store is broken.</summary>
/// <param name="why">In words.</param>
public sealed class StoreBrokenReason(string why) : CoordinatedShutdown.Reason
{
    /// <summary>What is broken, in words.</summary>
    public string Why { get; } = why;

    /// <inheritdoc/>
    public override int ExitCode => 4;
}
