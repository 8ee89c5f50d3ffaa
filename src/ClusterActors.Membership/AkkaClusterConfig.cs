using System.Globalization;
using System.Net;
using Akka.Configuration;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Membership.Leases;
using ClusterActors.Membership.Remote;

namespace ClusterActors.Membership;

/// <summary>The node's own settings for the membership system. <see cref="Configuration.MemberSettings"/> merges them with the user's.</summary>
internal static class AkkaClusterConfig
{
    /// <summary>The prefix of the Akka.Cluster role that carries the node id, as in <c>node:worker-1</c>.</summary>
    public const string NodeRolePrefix = "node:";

    // keep-majority has no role, because it would then count only that role's members and choose their side.
    // With tcp-reuse-addr, two nodes that start concurrently would share a port on Linux, where .NET sets SO_REUSEPORT.
    // A heartbeat pause of three seconds caused false alarms on a busy machine.
    // A member that restarts at the same address waits for the retry gate and for the removal of its old incarnation.
    // The gossip and leader-action intervals determine how fast members join and leave.
    private const string Fixed = """
        akka {
          # The node's loggers write this system's log (LogRelayActor). Timers need not be exact, so they may fire together.
          loggers = []
          stdout-loglevel = OFF
          scheduler.tick-duration = 200ms

          actor.provider = cluster
          remote {
            log-remote-lifecycle-events = WARNING
            retry-gate-closed-for = 1s
            dot-netty.tcp.tcp-reuse-addr = off

            # The pool takes 16 MB for each thread that uses it.
            dot-netty.tcp.enable-pooling = off

            # Each connection checks twice per timeout for a system message to acknowledge. The sender repeats one after 2 s.
            system-message-ack-piggyback-timeout = 1s

            # Members have heartbeats of their own. These only close a dead connection, after Akka's usual 124 s.
            transport-failure-detector {
              heartbeat-interval = 30s
              acceptable-heartbeat-pause = 94s
            }

            # Each member writes only to connections that it dialed. Akka.Remote stops reading its own connection once the
            # peer has dialed too, so replies on it are lost. A member that restarts while it is being dialed would never
            # join (akka/akka-core#24393).
            use-passive-connections = off
          }
          cluster {
            seed-nodes = []
            auto-down-unreachable-after = off
            log-info = off
            gossip-interval = 500ms
            leader-actions-interval = 500ms
            periodic-tasks-initial-delay = 100ms
            retry-unsuccessful-join-after = 2s
            failure-detector.acceptable-heartbeat-pause = 6s
            run-coordinated-shutdown-when-down = on
            downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
            split-brain-resolver {
              active-strategy = keep-majority
              keep-majority.role = ""
              stable-after = 15s
              down-all-when-unstable = off
            }
          }

          coordinated-shutdown.terminate-actor-system = on

          # Timeouts for a graceful leave without users' actors. Their sum is less than the timeout of MembershipSystemActor.
          coordinated-shutdown.phases {
            cluster-leave.timeout = 2s
            cluster-exiting.timeout = 2s
            cluster-exiting-done.timeout = 1s
            cluster-shutdown.timeout = 1s
            actor-system-terminate.timeout = 1s
          }
        }
        """;

    private static readonly string Serializers = $$"""
        akka.actor {
          serializers.akka-cluster = "{{typeof(GossipLimitingSerializer).FullName}}, ClusterActors.Membership"
          serializers.member-lease = "{{typeof(LeaseSerializer).FullName}}, ClusterActors.Membership"
          serialization-bindings { "{{typeof(ILeaseMessage).FullName}}, ClusterActors.Membership" = member-lease }
        }
        """;

    // The short heartbeat pause is safe, because a member is downed only when its lease has run out too (see Downing).
    // A downed member has then stopped its actors, so no removal margin is needed. Zero would select stable-after.
    // A new shard coordinator must be found within the second for which a graceful stop may pause a room.
    private const string OfHosts = """
        akka {
          scheduler.tick-duration = 20ms
          remote.watch-failure-detector {
            heartbeat-interval = 250ms
            acceptable-heartbeat-pause = 3s
            expected-response-after = 250ms
            unreachable-nodes-reaper-interval = 250ms
          }
          cluster {
            gossip-interval = 250ms
            leader-actions-interval = 250ms
            unreachable-nodes-reaper-interval = 250ms
            down-removal-margin = 1ms
            failure-detector {
              heartbeat-interval = 500ms
              acceptable-heartbeat-pause = 2s
            }
            singleton {
              hand-over-retry-interval = 250ms
              min-number-of-hand-over-retries = 120
            }
            singleton-proxy.singleton-identification-interval = 250ms
            sharding {
              state-store-mode = ddata
              distributed-data.durable.keys = []
              retry-interval = 100ms
              rebalance-interval = 500ms
              handoff-timeout = 10s
              shard-start-timeout = 1s
              waiting-for-state-timeout = 500ms
              updating-state-timeout = 1s
              coordinator-failure-backoff = 1s
              least-shard-allocation-strategy {
                rebalance-absolute-limit = 16
                rebalance-relative-limit = 0.2
              }
            }
          }
          coordinated-shutdown.phases.cluster-sharding-shutdown-region.timeout = 5s
        }
        """;

    // A lost member must be unreachable when its lease ends, and removed soon after.
    private const string OfShortLeases = """
        akka.cluster {
          gossip-interval = 100ms
          leader-actions-interval = 60ms
          unreachable-nodes-reaper-interval = 60ms
          failure-detector {
            heartbeat-interval = 200ms
            acceptable-heartbeat-pause = 400ms
            min-std-deviation = 30ms
          }
        }
        """;

    // Each heartbeat goes to up to nine members. With a long lease, half as many still find a lost one in time.
    private const string OfLongLeases = "akka.cluster.failure-detector.heartbeat-interval = 1s";

    private static readonly TimeSpan ShortLease = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongLease = TimeSpan.FromSeconds(5);

    // With this transport, addresses begin with akka.ssl.tcp://.
    private static readonly string Proven = $"""

        akka.remote.dot-netty.tcp.transport-class = "{typeof(FleetTransport).AssemblyQualifiedName}"
        """;

    /// <summary>The settings of every member.</summary>
    public static Config Defaults() => ConfigurationFactory.ParseString($"{Fixed}\n{Serializers}");

    /// <summary>
    /// Takes Akka's own actors off the thread pool. With users' actors that is not possible, because they call the user's serializers and
    /// message extractors.
    /// </summary>
    public static Config WithoutUsersCode() => ConfigurationFactory.ParseString($"""
        akka.actor.default-dispatcher.type = "{typeof(ClusterDispatcher.Factory).FullName}, ClusterActors.Membership"
        akka.actor.internal-dispatcher.type = "{SleepingDispatcher.Type}"
        akka.remote.default-remote-dispatcher.type = "{SleepingDispatcher.Type}"
        """);

    /// <summary>The faster timings of a member that runs rooms or users' actors. They cost more CPU when idle.</summary>
    public static Config HostDefaults(TimeSpan lease) =>
        ConfigurationFactory.ParseString(lease < ShortLease ? OfShortLeases : lease >= LongLease ? OfLongLeases : "")
            .WithFallback(ConfigurationFactory.ParseString(OfHosts));

    /// <summary>The address, transport and roles of a member.</summary>
    public static Config IdentityOf(NodeSettings settings)
    {
        var bind = ListenAddress.Endpoint(settings.ClustersBindAddress, settings.AkkaPort);
        var role = ((int)settings.ClustersRole).ToString(CultureInfo.InvariantCulture);
        var own = string.Create(CultureInfo.InvariantCulture, $$"""
            akka.remote.dot-netty.tcp {
              hostname = "{{bind.Address}}"
              port = {{bind.Port}}
              public-hostname = "{{PublicHost(settings.ClustersHost)}}"
              {{FleetTransport.EngineKey}} = {{settings.Connection.Engine}}
            }
            akka.cluster.roles = ["{{NodeRolePrefix}}{{settings.Node}}", "role:{{role}}"]
            """);
        return ConfigurationFactory.ParseString(settings.Security.AsksForProof ? own + Proven : own);
    }

    /// <summary>The node id that a member carries, or null when it carries none.</summary>
    public static string? NodeOf(IEnumerable<string> roles) =>
        roles.FirstOrDefault(role => role.StartsWith(NodeRolePrefix, StringComparison.Ordinal))?[NodeRolePrefix.Length..];

    // Normalize the address, so that two spellings do not create two members.
    private static string PublicHost(string host) => IPAddress.TryParse(host, out var ip) ? ip.ToString() : host;
}
