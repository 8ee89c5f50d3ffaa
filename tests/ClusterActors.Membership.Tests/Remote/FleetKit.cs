using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;
using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;
using ClusterActors.Membership.Remote;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Membership.Tests.Remote;

/// <summary>A member of a fleet that has a secret, with a real Akka.Cluster on loopback, and others that know the secret or do not.</summary>
public abstract class FleetKit : ActorKit
{
    private static readonly Config Quiet = ConfigurationFactory.ParseString(
        """
        akka {
          loglevel = INFO, stdout-loglevel = OFF, log-dead-letters = off
          scheduler.tick-duration = 10ms
          loggers = ["Akka.TestKit.TestEventListener, Akka.TestKit"]
          cluster { gossip-interval = 100ms, leader-actions-interval = 100ms }
          coordinated-shutdown { exit-clr = off, run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off }
        }
        """);

    private readonly List<ActorSystem> _others = [];

    protected FleetKit()
        : base(SetupOf("self", Secrets.Own), "fleet") => Self.Join(Self.SelfAddress);

    protected Akka.Cluster.Cluster Self => Akka.Cluster.Cluster.Get(Sys);

    protected int Port => Self.SelfAddress.Port!.Value;

    /// <summary>Another actor system, in no cluster yet.</summary>
    private protected Akka.Cluster.Cluster Another(SharedSecret? secret)
    {
        var system = ActorSystem.Create("fleet", SetupOf("other", secret));
        _others.Add(system);
        return Akka.Cluster.Cluster.Get(system);
    }

    /// <summary>Waits until this member and the other one see each other.</summary>
    private protected async Task BothAreUp(Akka.Cluster.Cluster other)
    {
        foreach (var cluster in new[] { Self, other })
            await Eventually.EqualsAsync(2, () => cluster.State.Members.Count(member => member.Status == MemberStatus.Up), "members that are up");
    }

    /// <summary>Waits until this member has said that the one whom it dials has not proven himself.</summary>
    protected async Task DialsInVain(int port, Func<Task> answer)
    {
        var line = new Regex($"^Tried to associate .*127.0.0.1:{port} has not proven that it knows the secret in security.secretFile");
        await EventFilter.Warning(line).ExpectOneAsync(() =>
        {
            Sys.ActorSelection($"akka.ssl.tcp://fleet@127.0.0.1:{port}/user/anyone").Tell("hello");
            return answer();
        });
    }

    /// <summary>Waits until this member has said that it turned someone away.</summary>
    protected async Task Refuses(Func<Task> knock) =>
        await EventFilter.Warning(contains: "refused 127.0.0.1 on the port of Akka.Remote: it has not proven that it knows the secret").ExpectOneAsync(knock);

    private protected static Task Joins(Akka.Cluster.Cluster other, Address through)
    {
        other.Join(through);
        return Task.CompletedTask;
    }

    protected void IsAloneAndWell()
    {
        Assert.False(Sys.WhenTerminated.IsCompleted);
        Assert.Null(CoordinatedShutdown.Get(Sys).ShutdownReason);
        Assert.All(Self.State.Members, member => Assert.Equal(Self.SelfAddress, member.Address));
    }

    protected override void AfterAll()
    {
        foreach (var other in _others)
            other.Terminate();
        base.AfterAll();
    }

    private static ActorSystemSetup SetupOf(string node, SharedSecret? secret)
    {
        var settings = Loading.Sets($"node={node}", "akkaPort=0");
        settings = settings with { Security = settings.Security with { Secret = secret } };
        var dispatchers = AkkaClusterConfig.WithoutUsersCode().WithFallback(SleepingDispatcher.Settings(settings.Authority.Lease));
        var config = BootstrapSetup.Create().WithConfig(Quiet.WithFallback(MemberConfig.Of(settings)).WithFallback(dispatchers)
            .WithFallback(Timeouts).WithFallback(DefaultConfig));
        return secret is null ? ActorSystemSetup.Create(config) : config.And(new FleetTls(secret));
    }
}
