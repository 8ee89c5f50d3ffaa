using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;
using ClusterActors.Membership.Leases;
using Microsoft.Extensions.Time.Testing;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Membership.Tests.Leases;

/// <summary>Only the first member has a resolver. The clock of its lease stands still, so a grant lasts.</summary>
public sealed class FallbackResolverActorSpecs : IAsyncLifetime
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly string[] PathOfProvider = ["cluster", "core", "daemon", "downingProvider"];

    private readonly List<ActorSystem> _systems = [];
    private readonly MemberLease _lease = new(new FakeTimeProvider());

    private ActorSystem First => _systems[0];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_systems.Select(system => system.Terminate()));

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_resolver_begins_anew_when_the_leader_returns_and_only_others_miss_a_member()
    {
        await StartAsync(members: 3, "akka.cluster { split-brain-resolver.stable-after = 1h, failure-detector.acceptable-heartbeat-pause = 1h }");
        var (cluster, third) = (Cluster.Get(First), Cluster.Get(_systems[2]).SelfAddress);
        await Eventually.HoldsAsync(() => cluster.FailureDetector.IsMonitoring(third), "the first member has had a heartbeat of the third");
        await _systems[2].Terminate();
        await Eventually.HoldsAsync(() => cluster.State.Unreachable.Any(member => member.Address.Equals(third)), "the second member has reported the third");
        var before = Assert.Single(Resolvers());

        Grant();

        await Eventually.HoldsAsync(() => Resolvers() is [var only] && !only.Equals(before), "a new resolver has replaced the old one");
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_resolver_acts_if_the_leader_grants_leases_but_downs_no_member()
    {
        await StartAsync(members: 2, "akka.cluster.split-brain-resolver.stable-after = 1s");
        Grant();

        await _systems[1].Terminate();

        // With two members, their addresses decide which one the resolver downs.
        var cluster = Cluster.Get(First);
        await Eventually.HoldsAsync(() => cluster.IsTerminated || cluster.State.Members.Count == 1, "a member is downed");
    }

    private IActorRef[] Resolvers() => [.. ((ActorRefWithCell)((ExtendedActorSystem)First).SystemGuardian.GetChild(PathOfProvider)).Children];

    private void Grant() => _lease.Set(LeaseState.None.Handle("leader", new LeaseReply(1, _lease.Now, LeaseReplyKind.Granted, Lease, 0), []));

    private async Task StartAsync(int members, string settingsOfFirst)
    {
        _systems.Add(Create("first", typeof(FallbackResolverActor.Provider), settingsOfFirst));
        _systems.AddRange(Enumerable.Range(2, members - 1).Select(number => Create($"member-{number}", typeof(Akka.Cluster.NoDowning), "")));
        foreach (var system in _systems)
            await Cluster.Get(system).JoinAsync(Cluster.Get(First).SelfAddress).WaitAsync(Eventually.Limit);
    }

    private ActorSystem Create(string node, Type downing, string settings)
    {
        var config = ConfigurationFactory.ParseString($$"""
            akka.loglevel = OFF
            akka.cluster {
              downing-provider-class = "{{downing.AssemblyQualifiedName}}"
              failure-detector.acceptable-heartbeat-pause = 2s
            }
            {{settings}}
            """);
        var bootstrap = BootstrapSetup.Create().WithConfig(config.WithFallback(MembershipKit.ConfigOf(node)).WithFallback(SleepingDispatcher.Settings(Lease)));
        return ActorSystem.Create("fleet", ActorSystemSetup.Create(bootstrap, _lease));
    }
}
