using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Alarms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Memory;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.Rooms.Hosting;

/// <summary>
/// Creates the parts of one worker's rooms, and connects them to the node. The container creates it, so that services can depend on
/// <see cref="IRooms"/> before the node has started. Calls wait until it has. Thread-safe.
/// </summary>
/// <remarks>Only hosts and tests use it. A part gets the <see cref="RoomContext"/>, and the few other parts that it needs.</remarks>
internal sealed class RoomRuntime : IRooms, IDisposable
{
    /// <exception cref="InvalidOperationException">An option is invalid, or a room's constructor or types cannot be used.</exception>
    public RoomRuntime(IServiceProvider services, IEnumerable<RoomClass> classes, IOptions<RoomOptions> options)
    {
        RoomConstructors.Check(classes, services);
        Context = new RoomContext(services, classes, options.Value);
        Features = new RoomFeatures(Context);
        Operations = new RoomOperations(Features);
        HotReload.Track(this);
    }

    public RoomContext Context { get; }

    public RoomFeatures Features { get; }

    public RoomOperations Operations { get; }

    public RoomOptions Options => Context.Options;

    public RoomClock Clock => Context.Clock;

    public RoomTypes Types => Context.Types;

    public RoomCaller Caller => Context.Caller;

    public RoomHosting Hosting => Context.Hosting;

    public RoomNode Node => Context.Node;

    public RoomMonitor Monitor => Context.Monitor;

    public MemoryGuard Memory => Features.Memory;

    public OverdueAlarms Overdue => Features.Overdue;

    public LocalSubscriptions Subscriptions => Features.Subscriptions;

    public RoomFeeds Feeds => Features.Feeds;

    public RoomProjections Projections => Features.Projections;

    public JobRunner Jobs => Features.Jobs;

    public JobRecovery Recovery => Features.Recovery;

    public Schedules Schedules => Features.Schedules;

    public IRoomRef Get<TRoom>(string id)
        where TRoom : Room => Features.Get(typeof(TRoom), id);

    public Task<RoomPage<TState>> ListAsync<TRoom, TState>(string prefix = "", string? after = null, int limit = 100, CancellationToken cancellation = default)
        where TRoom : Room<TState>
        where TState : notnull => RoomListing.Checked(Types.Of(typeof(TRoom)), prefix, after, limit)
            .ReadStatesAsync<TState>(Context, Features.CallsOfTurn(), reportsUnreadable: false, cancellation);

    public Task<RoomPage<TState>> ListWithUnreadableAsync<TRoom, TState>(
        string prefix = "", string? after = null, int limit = 100, CancellationToken cancellation = default)
        where TRoom : Room<TState>
        where TState : notnull => RoomListing.Checked(Types.Of(typeof(TRoom)), prefix, after, limit)
            .ReadStatesAsync<TState>(Context, Features.CallsOfTurn(), reportsUnreadable: true, cancellation);

    /// <summary>Connects the rooms to their node. Call it once, before any actor of a room starts.</summary>
    public void Attach(RoomNode node, ActorSystem system, Meter meter)
    {
        LogThrottle.Install(system, Clock.Provider);
        Context.Attach(node, new RoomMonitor(Clock, Hosting, meter, Logging.GetLogger(system, typeof(Room)), LogThrottle.Of(system)));
        Feeds.Attach(system);
        RoomInstruments.AddTo(meter, this);
    }

    /// <summary>Lets calls go out.</summary>
    public void Start(IRoomRouter router) => Caller.Router = router;

    /// <inheritdoc cref="RoomCaller.Send"/>
    public void Send(RoomRequest request) => Caller.Send(request);

    /// <summary>
    /// Inspects the classes again after their code has changed, and replaces every JSON contract. Live rooms use the result from their next turn.
    /// If a class has become invalid, this logs the reason and changes nothing.
    /// </summary>
    public void ReloadCode()
    {
        try
        {
            Types.Reload(Jobs.UseJson);
        }
        catch (Exception failure) when (failure is ArgumentException or InvalidOperationException or NotSupportedException)
        {
            GuardedLogger.Of<Room>(Context.Services)
                .LogError("The rooms keep their previous calls and types after this hot reload. {Problem}", failure.Message);
        }
    }

    /// <summary>Fails the calls in flight and all later ones.</summary>
    public void Dispose()
    {
        Caller.Dispose();
        Features.Dispose();
        Context.MonitorOrNull?.Dispose();
    }
}
