using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Worker;
using ClusterActors.Backup.LocalStores;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;
using ClusterActors.TestHarness;

namespace ClusterActors.Replication.Tests.LocalStores;

/// <summary>The <see cref="BackupActor"/> of worker <c>b</c> with real stores, as it takes over the store <c>a</c>.</summary>
public sealed class AdoptedStoreSpecs : IAsyncLifetime, IDisposable
{
    /// <summary>A leader that has registers, and knows no other worker. It can refuse the changes that name a primary.</summary>
    private sealed class Leader(Func<bool> namesPrimaries) : UntypedActor
    {
        private readonly Dictionary<string, RegisterOutcome.Value> _registers = [];

        protected override void OnReceive(object message)
        {
            if (message is GatewayCommands.AskRegister { Query: var query })
                Sender.Tell(new GatewayEvents.RegisterAnswered(query.Ticket, Execute(query)));
            else if (message is GatewayCommands.AskWorkers ask)
                Sender.Tell(new GatewayEvents.WorkersAnswered(ask.Ticket, Settled: true, []));
        }

        private RegisterOutcome Execute(RegisterQuery query) => query switch
        {
            RegisterQuery.CompareAndSet set when OriginRegister.Parse(set.Value).Active is not null && !namesPrimaries() => new RegisterOutcome.Unavailable("held"),
            RegisterQuery.CompareAndSet set => _registers[set.Name] = new RegisterOutcome.Value(set.Revision + 1, set.Value),
            _ => _registers.GetValueOrDefault(query.Name) ?? new RegisterOutcome.Value(0, null),
        };
    }

    private readonly ActorSystem _system = ActorSystem.Create(
        "adopted", "akka { stdout-loglevel = OFF, loggers = [] }\ncluster-actors.store-dispatcher.type = PinnedDispatcher");

    private readonly ConcurrentQueue<string> _log = new();
    private readonly TemporaryFiles _files = new();
    private readonly OriginStatusTable _origins = new();
    private readonly OriginStores _stores = new("b", TimeProvider.System);
    private readonly ScriptedActor _caller;
    private IActorRef _backup = ActorRefs.Nobody;
    private volatile bool _namesPrimaries = true;

    public AdoptedStoreSpecs()
    {
        _system.EventStream.Subscribe(_system.ActorOf(LogKeeper.Props(_log)), typeof(LogEvent));
        _caller = new ScriptedActor(_system, "caller");
    }

    private OriginView? Reported => _origins.Current.FirstOrDefault(origin => origin.Origin == "a");

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate().WaitAsync(Eventually.Limit);

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_custodian_serves_no_client_until_it_adopts_the_store()
    {
        Start();
        await OrderAsync(BackupOrder.Keep);
        await Eventually.HoldsAsync(() => Reported is { IsInCustody: true, State: OriginState.Waiting, Owner: null }, "custody is reported");
        Assert.Equal(DataCode.NotOwner, _stores.Find("a").ReadRefusal?.Code);

        await OrderAsync(BackupOrder.Adopt);

        await IsServedAsync();
        Assert.False(File.Exists(Path.Combine(_files.Root, "custody", "a")));
        Assert.IsType<CommandOutcome.Refused>(await ExecuteAsync(BackupOrder.Discard));
    }

    [Fact]
    public async Task Custody_turns_into_service_when_adoptAfter_has_passed()
    {
        Start(adoptAfter: TimeSpan.FromMilliseconds(300));
        await OrderAsync(BackupOrder.Keep);

        await IsServedAsync();
    }

    [Fact]
    public async Task A_discarded_store_is_deleted()
    {
        Start();
        await OrderAsync(BackupOrder.Keep);
        await Eventually.HoldsAsync(() => Reported is { State: OriginState.Waiting }, "custody is reported");

        await OrderAsync(BackupOrder.Discard);

        await Eventually.HoldsAsync(() => !Has("adopted") && !File.Exists(Path.Combine(_files.Root, "custody", "a")) && Reported is null, "the store is gone");
    }

    [Fact]
    public async Task Custody_is_refused_while_the_primary_still_replicates()
    {
        Start();
        await OfferReplicaAsync();

        Assert.Equal("a still replicates a to b", Assert.IsType<CommandOutcome.Refused>(await ExecuteAsync(BackupOrder.Keep)).Reason);
    }

    [Fact]
    public async Task The_replica_stays_and_is_read_until_the_register_names_the_new_primary()
    {
        _namesPrimaries = false;
        Start();
        var replica = await OfferReplicaAsync();
        await OrderAsync(BackupOrder.Adopt);
        await Eventually.HoldsAsync(() => Reported is { Owner: "b" } && Has("copies"), "the new primary has opened its store");

        _backup.Tell(new PeerLinkEvents.Offered(_caller.Ref, "a", StreamUse.Read, "c"));
        Assert.Equal(replica, (await _caller.NextAsync<PeerLinkCommands.Accept>()).Message.Owner);

        _namesPrimaries = true;
        await Eventually.HoldsAsync(() => !Has("copies"), "the replica is deleted");
    }

    [Fact]
    public async Task A_failed_adopted_store_is_reported_and_can_be_opened_again()
    {
        Start();
        await OrderAsync(BackupOrder.Adopt);
        await IsServedAsync();

        _system.ActorSelection(_backup.Path / "origin-a").Tell(Kill.Instance);

        await Eventually.HoldsAsync(() => Reported?.State == OriginState.Broken && _log.Any(line => line.Contains("The store of a has failed", StringComparison.Ordinal)), "the failure is reported");
        await OrderAsync(BackupOrder.Adopt);
        await IsServedAsync();
    }

    private bool Has(string folder) => Directory.Exists(Path.Combine(_files.Root, folder, "a"));

    private Task IsServedAsync() =>
        Eventually.HoldsAsync(() => _stores.Find("a").ReadRefusal is null && Reported is { IsInCustody: false, Owner: "b", State: OriginState.Degraded }, "the store is served");

    private async Task<IActorRef> OfferReplicaAsync()
    {
        _backup.Tell(new PeerLinkEvents.Offered(_caller.Ref, "a", StreamUse.Copy, "a"));
        return (await _caller.NextAsync<PeerLinkCommands.Accept>()).Message.Owner;
    }

    private async Task OrderAsync(BackupOrder what) => Assert.IsType<CommandOutcome.Done>(await ExecuteAsync(what));

    private async Task<CommandOutcome> ExecuteAsync(BackupOrder what)
    {
        _backup.Tell(new WorkerCommands.Execute(1, new ServerCommand.Backup(what, "a", Force: false)), _caller.Ref);
        return (await _caller.NextAsync<WorkerEvents.Executed>()).Message.Outcome;
    }

    private void Start(TimeSpan? adoptAfter = null)
    {
        Func<bool> namesPrimaries = () => _namesPrimaries;
        _backup = _system.ActorOf(BackupActor.Props(new StoreOptions
        {
            Node = "b",
            Host = "127.0.0.1",
            Directory = _files.Root,
            SegmentBytes = 64 * 1024,
            MemoryBytes = 8 * 1024 * 1024,
            ReserveBytes = 1000,
            KeepBytes = 1024 * 1024,
            ScrubInterval = null,
            AdoptAfter = adoptAfter,
            Rules = new BackupRules { Lease = TimeSpan.FromSeconds(2), Replicas = 1, Acks = AckLevel.One, Degrades = true },
            Stores = _stores,
            Origins = _origins,
            Startup = new Startup(clusterPort: true, businessPorts: 0),
            FreeBytes = _ => long.MaxValue,
            Time = TimeProvider.System,
            Clock = TimeProvider.System,
            Gateway = _system.ActorOf(Props.Create(() => new Leader(namesPrimaries))),
        }));
    }
}
