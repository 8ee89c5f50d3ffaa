using System.Collections.Immutable;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Manager.Tests.Harness;

/// <summary>What a node may do by its authority, without the authority.</summary>
internal static class Gates
{
    /// <summary>The epoch at which the holder may act.</summary>
    public const long Epoch = 1;

    /// <summary>This node holds authority, for ever.</summary>
    public static LeadershipGate Open()
    {
        var gate = new LeadershipGate(new FakeTimeProvider());
        gate.Publish(Snapshot(new LeaderState { Epoch = Epoch, WonAt = TimeSpan.Zero, NextRenewalAt = TimeSpan.MaxValue, ValidUntil = TimeSpan.MaxValue }));
        return gate;
    }

    /// <summary>Another one holds it, if a name is given.</summary>
    public static LeadershipGate Closed(string? holder = null)
    {
        var gate = new LeadershipGate(new FakeTimeProvider());
        Close(gate, holder);
        return gate;
    }

    /// <summary>From now on this node does not hold it.</summary>
    public static void Close(LeadershipGate gate, string? holder = null)
    {
        var snapshot = Snapshot(null);
        gate.Publish(snapshot with { State = snapshot.State.ObserveLeader(holder ?? "", holder is null ? 0 : Epoch + 1, TimeSpan.Zero) });
    }

    private static LeadershipSnapshot Snapshot(LeaderState? holding)
    {
        var voters = VoterSet.Create(["10.0.0.1:9292", "10.0.0.2:9292", "10.0.0.3:9292"], TimeSpan.FromSeconds(5));
        return new LeadershipSnapshot(
            new LeadershipState
            {
                Rules = LeadershipRules.Standard,
                Self = new ManagerRun("10.0.0.1:9292", "run-1"),
                Voters = voters,
                ConfiguredLease = voters.Lease,
                Settings = LeadershipSettings.Of(voters.Lease),
                Random = new RandomStream(1),
                GaveUpAt = TimeSpan.Zero,
                LeaderState = holding,
            },
            "m-1",
            ImmutableDictionary<string, KnownServer>.Empty);
    }
}
