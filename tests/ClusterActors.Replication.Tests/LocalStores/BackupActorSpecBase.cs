using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.ActorTestKit;
using ClusterActors.Backup.LocalStores;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;

namespace ClusterActors.Replication.Tests.LocalStores;

/// <summary>The <see cref="BackupActor"/> of worker <c>b</c> with real stores. The test plays the leader and the other workers.</summary>
public abstract class BackupActorSpecBase : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create(
        "stores", "akka { stdout-loglevel = OFF, loggers = [] }\ncluster-actors.store-dispatcher.type = PinnedDispatcher");

    private protected BackupActorSpecBase()
    {
        _system.EventStream.Subscribe(_system.ActorOf(LogKeeper.Props(Log)), typeof(LogEvent));
        Caller = new ScriptedActor(_system, "caller");
        Dialer = new ScriptedActor(_system, "dialer");
        Leader = new ScriptedLeader(Dialer.Ref);
    }

    private protected ConcurrentQueue<string> Log { get; } = new();

    private protected TemporaryFiles Files { get; } = new();

    private protected OriginStatusTable Origins { get; } = new();

    private protected OriginStores Stores { get; } = new("b", TimeProvider.System);

    private protected ScriptedActor Caller { get; }

    /// <summary>Receives the requests to dial other workers.</summary>
    private protected ScriptedActor Dialer { get; }

    private protected ScriptedLeader Leader { get; }

    private protected IActorRef Backup { get; private set; } = ActorRefs.Nobody;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _system.Terminate().WaitAsync(Eventually.Limit);
        Files.Dispose();
    }

    private protected ActorSelection PrimaryOf(string origin) => _system.ActorSelection(Backup.Path / $"origin-{origin}");

    private protected async Task<CommandOutcome> ExecuteAsync(BackupOrder what, string origin)
    {
        Backup.Tell(new WorkerCommands.Execute(1, new ServerCommand.Backup(what, origin, Force: false)), Caller.Ref);
        return (await Caller.NextAsync<WorkerEvents.Executed>()).Message.Outcome;
    }

    private protected void Start(TimeSpan? adoptAfter = null)
    {
        Backup = _system.ActorOf(BackupActor.Props(new StoreOptions
        {
            Node = "b",
            Host = "127.0.0.1",
            Directory = Files.Root,
            SegmentBytes = 64 * 1024,
            MemoryBytes = 8 * 1024 * 1024,
            ReserveBytes = 1000,
            KeepBytes = 1024 * 1024,
            ScrubInterval = null,
            AdoptAfter = adoptAfter,
            Rules = new BackupRules { Lease = TimeSpan.FromSeconds(2), Replicas = 1, Acks = AckLevel.One, Degrades = true },
            Stores = Stores,
            Origins = Origins,
            Startup = new Startup(clusterPort: true, businessPorts: 0),
            FreeBytes = _ => long.MaxValue,
            Time = TimeProvider.System,
            Clock = TimeProvider.System,
            Gateway = _system.ActorOf(Leader.GatewayProps),
        }));
    }
}
