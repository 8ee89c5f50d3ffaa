using Akka.Actor;
using ClusterActors.Backup.LocalStores;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Replication.Tests.LocalStores;

/// <summary>The <see cref="BackupActor"/> of worker <c>b</c> with real stores, as it takes over the store <c>a</c>.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class AdoptedStoreSpecs : BackupActorSpecBase
{
    private OriginView? Reported => Origins.Current.FirstOrDefault(origin => origin.Origin == "a");

    [Fact]
    public async Task A_custodian_serves_no_client_until_it_adopts_the_store()
    {
        Start();
        await OrderAsync(BackupOrder.Keep);
        await Eventually.HoldsAsync(() => Reported is { IsInCustody: true, State: OriginState.Waiting, Owner: null }, "custody is reported");
        Assert.Equal(DataCode.NotOwner, Stores.Find("a").ReadRefusal?.Code);

        await OrderAsync(BackupOrder.Adopt);

        await IsServedAsync();
        Assert.False(File.Exists(Path.Combine(Files.Root, "custody", "a")));
        Assert.IsType<CommandOutcome.Refused>(await ExecuteAsync(BackupOrder.Discard, "a"));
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

        await Eventually.HoldsAsync(() => !Has("adopted") && !File.Exists(Path.Combine(Files.Root, "custody", "a")) && Reported is null, "the store is gone");
    }

    [Fact]
    public async Task Custody_is_refused_while_the_primary_still_replicates()
    {
        Start();
        await OfferReplicaAsync();

        Assert.Equal("a still replicates a to b", Assert.IsType<CommandOutcome.Refused>(await ExecuteAsync(BackupOrder.Keep, "a")).Reason);
    }

    [Fact]
    public async Task The_replica_stays_and_is_read_until_the_register_names_the_new_primary()
    {
        Leader.NamesPrimaries = false;
        Start();
        var replica = await OfferReplicaAsync();
        await OrderAsync(BackupOrder.Adopt);
        await Eventually.HoldsAsync(() => Reported is { Owner: "b" } && Has("copies"), "the new primary has opened its store");

        Backup.Tell(new PeerLinkEvents.Offered(Caller.Ref, "a", StreamUse.Read, "c"));
        Assert.Equal(replica, (await Caller.NextAsync<PeerLinkCommands.Accept>()).Message.Owner);

        Leader.NamesPrimaries = true;
        await Eventually.HoldsAsync(() => !Has("copies"), "the replica is deleted");
    }

    [Fact]
    public async Task A_failed_adopted_store_is_reported_and_can_be_opened_again()
    {
        Start();
        await OrderAsync(BackupOrder.Adopt);
        await IsServedAsync();

        PrimaryOf("a").Tell(Kill.Instance);

        await Eventually.HoldsAsync(() => Reported?.State == OriginState.Broken && Log.Any(line => line.Contains("The store of a has failed", StringComparison.Ordinal)), "the failure is reported");
        await OrderAsync(BackupOrder.Adopt);
        await IsServedAsync();
    }

    private bool Has(string folder) => Directory.Exists(Path.Combine(Files.Root, folder, "a"));

    private Task IsServedAsync() =>
        Eventually.HoldsAsync(() => Stores.Find("a").ReadRefusal is null && Reported is { IsInCustody: false, Owner: "b", State: OriginState.Degraded }, "the store is served");

    private async Task<IActorRef> OfferReplicaAsync()
    {
        Backup.Tell(new PeerLinkEvents.Offered(Caller.Ref, "a", StreamUse.Copy, "a"));
        return (await Caller.NextAsync<PeerLinkCommands.Accept>()).Message.Owner;
    }

    private async Task OrderAsync(BackupOrder what) => Assert.IsType<CommandOutcome.Done>(await ExecuteAsync(what, "a"));
}
