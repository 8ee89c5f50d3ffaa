using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Primaries;

namespace ClusterActors.Replication.Tests.LocalStores;

/// <summary>Worker <c>b</c> and its own store, beside a worker <c>c</c>.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class OwnStoreSpecs : BackupActorSpecBase
{
    private static readonly HostAndPort OldAddress = new("127.0.0.1", 1);
    private static readonly HostAndPort NewAddress = new("127.0.0.1", 2);

    private OriginView? Reported => Origins.Current.FirstOrDefault(origin => origin.Origin == "b");

    [Fact]
    public async Task A_restore_that_is_ordered_during_the_start_runs_when_the_store_turns_out_to_be_elsewhere()
    {
        Leader.IsAvailable = false;
        ListPeer(OldAddress);
        Leader.Name("b", primary: "c", ownership: 2);
        Start();
        await Eventually.HoldsAsync(() => Reported?.State == OriginState.Restoring, "the worker asks for the primary");

        Assert.IsType<CommandOutcome.Done>(await ExecuteAsync(BackupOrder.Restore, "b"));
        Leader.IsAvailable = true;

        await NextDialAsync();
    }

    [Fact]
    public async Task A_restore_that_is_ordered_after_a_fence_runs_when_the_register_names_the_successor()
    {
        Start();
        await Eventually.HoldsAsync(() => Stores.Own.ReadRefusal is null, "the store is served");
        Assert.IsType<CommandOutcome.Refused>(await ExecuteAsync(BackupOrder.Restore, "b"));
        Leader.IsAvailable = false;
        PrimaryOf("b").Tell(new PeerLinkEvents.Came(Caller.Ref, new BackupMessage.Fence(2), 0));
        await Caller.NextAsync<PeerLinkCommands.Send>();

        // The primary tells its parent about the fence before it handles another message.
        await PrimaryOf("b").ResolveOne(Eventually.Limit);

        Assert.IsType<CommandOutcome.Done>(await ExecuteAsync(BackupOrder.Restore, "b"));
        Leader.Name("b", primary: "c", ownership: 2);
        ListPeer(OldAddress);
        Leader.IsAvailable = true;

        await NextDialAsync();
    }

    [Fact]
    public async Task A_takeover_dials_a_store_again_that_has_moved_during_a_dial()
    {
        ListPeer(OldAddress);
        Leader.Name("b", primary: "c", ownership: 2);
        Start();
        await Eventually.HoldsAsync(() => Reported?.State == OriginState.Elsewhere, "the store is elsewhere");
        await ExecuteAsync(BackupOrder.Restore, "b");
        var (first, owner) = await NextDialAsync();
        Assert.Equal(OldAddress, first.Address);

        ListPeer(NewAddress);
        owner.Tell(new BackupEvents.BackupPeersKnown([new BackupPeer("c", NewAddress)], IsSettled: true));
        owner.Tell(new PeerLinkEvents.Failed(OldAddress, "connection refused"));

        // A list that was in flight can bring the old address back for a moment.
        while ((await NextDialAsync()).Dial.Address != NewAddress)
            owner.Tell(new PeerLinkEvents.Failed(OldAddress, "connection refused"));
    }

    private void ListPeer(HostAndPort address) => Leader.Workers = [new LivingWorker("c", address.ToString())];

    /// <summary>Returns the next dial of a takeover.</summary>
    private async Task<(PeerLinkCommands.Dial Dial, IActorRef Owner)> NextDialAsync()
    {
        while (true)
        {
            if (await Dialer.NextAsync<PeerLinkCommands.Dial>() is var next && next.Message.Use == StreamUse.Read)
                return next;
        }
    }
}
