using System.Collections.Immutable;
using ClusterActors.Manager.Leadership;
using static ClusterActors.Manager.Tests.Leadership.AuthorityDriver;

namespace ClusterActors.Manager.Tests.Leadership;

public class SuccessorSpecs
{
    [Fact]
    public void A_manager_that_is_locked_out_is_the_last_choice()
    {
        Assert.Equal("m1", Among(Server("m1", HostState.Unknown), Server("m2", HostState.Serving)));
        Assert.Equal("m2", Among(Server("m1", HostState.LockedOut), Server("m2", HostState.Unknown)));
        Assert.Equal("m1", Among(Server("m1", HostState.LockedOut)));
    }

    private static KnownServer Server(string name, HostState host) => new(
        new PeerStatus(name, "run", Three.Id, name, 3, 0, new VoterReport(0, true, default, default, null, 0)) { Host = host }, TimeSpan.Zero, IsLinked: true);

    private static string? Among(params KnownServer[] servers) =>
        Successor.Of(new LeadershipSnapshot(Voter(rank: 0).State, "m0", servers.ToImmutableDictionary(server => server.Status.Address)), TimeSpan.Zero);
}
