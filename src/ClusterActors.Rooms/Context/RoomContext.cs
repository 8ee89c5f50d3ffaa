using ClusterActors.Core.Worker;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Context;

/// <summary>What every feature needs from the rooms of its worker. It knows no feature. Thread-safe.</summary>
internal sealed class RoomContext
{
    private readonly StartNode? _startNode;
    private volatile RoomNode? _node;

    /// <exception cref="InvalidOperationException">An option is invalid, or a room's constructor or types cannot be used.</exception>
    public RoomContext(IServiceProvider services, IEnumerable<RoomClass> classes, RoomOptions options)
    {
        Services = services;
        Clock = services.GetService<RoomClock>() ?? RoomClock.System;
        Timeouts = new SharedTimeouts(Clock);
        _startNode = services.GetService<StartNode>();
        Options = options;
        if (string.Join(' ', options.Problems()) is { Length: > 0 } problems)
            throw new InvalidOperationException(problems);
        Types = new RoomTypes(options, classes, services.GetService<RoomCatalog>() ?? new RoomCatalog(options, [.. classes]));
        Caller = new RoomCaller(Types, options, Clock, _startNode) { StoreDelay = services.GetService<StoreDelay>() };
        Records = new SharedRecordReads(this);
    }

    /// <summary>The clock of deadlines, retries, idle time and periodic work. Alarms and timers follow <see cref="RoomNode.Clock"/>.</summary>
    public RoomClock Clock { get; }

    /// <summary>The timeouts of saves.</summary>
    public SharedTimeouts Timeouts { get; }

    public IServiceProvider Services { get; }

    public RoomOptions Options { get; }

    public RoomTypes Types { get; }

    public RoomCaller Caller { get; }

    public SharedRecordReads Records { get; }

    public RoomHosting Hosting { get; } = new();

    /// <exception cref="InvalidOperationException">The node has not started.</exception>
    public RoomNode Node => _node ?? throw NotStarted();

    /// <exception cref="InvalidOperationException">The node has not started.</exception>
    public RoomMonitor Monitor => MonitorOrNull ?? throw NotStarted();

    /// <summary>The <see cref="Monitor"/>, for code that can run before the node has started.</summary>
    public RoomMonitor? MonitorOrNull { get; private set; }

    /// <inheritdoc cref="IRoomRouter.HoldsLease"/>
    public bool HoldsLease => Caller.Router is { HoldsLease: true };

    /// <inheritdoc cref="IRoomRouter.KeepsScanners"/>
    public bool KeepsScanners => Caller.Router is { KeepsScanners: true };

    /// <inheritdoc cref="IRoomRouter.PeersOf"/>
    public ProjectionPeers PeersOf(ProjectionClass projection) => Caller.Router?.PeersOf(projection) ?? ProjectionPeers.Unknown;

    /// <summary>Starts the node of an application that uses rooms before it runs. The task completes when <see cref="Node"/> can be used.</summary>
    public Task StartNodeAsync() => (_node is null ? _startNode?.Invoke() : null) ?? Task.CompletedTask;

    /// <summary>Sets the <see cref="Node"/> and the <see cref="Monitor"/>.</summary>
    public void Attach(RoomNode node, RoomMonitor monitor)
    {
        MonitorOrNull = Caller.Monitor = monitor;
        _node = node;
    }

    private static InvalidOperationException NotStarted() =>
        new("This node has not started yet, or has no worker. Wait for IHostApplicationLifetime.ApplicationStarted.");
}
