using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Replication.Primaries;

namespace ClusterActors.Replication.Tests.Primaries;

public sealed class RedialSpecs : PrimarySpecBase
{
    [Fact]
    public async Task A_primary_dials_a_replica_again_that_has_moved_during_a_dial()
    {
        var newAddress = new HostAndPort("127.0.0.1", 2);
        await NextDialAsync();
        LoseLink();
        Advance(TimeSpan.FromSeconds(1));
        var inFlight = await NextDialAsync();

        Primary.TryHandle(new BackupEvents.BackupPeersKnown([new BackupPeer("b", newAddress)], IsSettled: true));
        Primary.TryHandle(new PeerLinkEvents.Failed(inFlight.Address, "connection refused"));
        Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(newAddress, (await NextDialAsync()).Address);
    }

    private async Task<PeerLinkCommands.Dial> NextDialAsync() =>
        await Gateway.FishForMessageAsync<PeerLinkCommands.Dial>(_ => true, Eventually.Limit);
}
