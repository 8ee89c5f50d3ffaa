using System.Globalization;
using System.Net;
using Akka.Actor;
using Akka.Configuration;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Configuration.Hocon;
using ClusterActors.Actors.Gateway.Remote;
using ClusterActors.Actors.Hosting;

namespace ClusterActors.Actors.Membership;

/// <summary>What the actor system is set to in which a node is a member of the fleet's Akka.Cluster. A section <c>akka</c> of the user's file lies over <see cref="Of"/>.</summary>
internal static class AkkaClusterConfig
{
    /// <summary>Begins the Akka.Cluster role that carries the node id: <c>node:worker-1</c>.</summary>
    public const string NodeRolePrefix = "node:";

    private const string Section = "akka";
    private const string Actor = "actor";

    private static readonly string[] OfMembership = ["remote", "cluster"];

    // keep-majority counts every member: with a role it would count the members of that role alone, and pick its side.
    // With tcp-reuse-addr two nodes that start at once would share a port on Linux, where .NET makes SO_REUSEPORT of it.
    // The pause: three seconds made false alarms on a crowded machine. A member that restarts at its address waits for the gate and
    // for the removal of what it was before. Members come, and say goodbye, as fast as leader and gossip go round.
    private const string Fixed = """
        akka {
          # The loggers of the node write down what this system logs (LogRelayActor). Its timers need not be exact, and each tick wakes a thread.
          loggers = []
          stdout-loglevel = OFF
          scheduler.tick-duration = 200ms

          actor.provider = cluster
          remote {
            log-remote-lifecycle-events = WARNING
            retry-gate-closed-for = 1s
            dot-netty.tcp.tcp-reuse-addr = off

            # Each member writes only to connections that it dialed. Akka.Remote reads its own one no more once the other side has dialed too, so that
            # what is answered there is lost for good: a member that restarts while it is being dialed would never join (akka/akka-core#24393).
            use-passive-connections = off
          }
          cluster {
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
              stable-after = 15s
              down-all-when-unstable = off
            }
          }

          # A goodbye: what the others do not answer in this time is not waited for. Together less than MembershipSystemActor waits.
          coordinated-shutdown.phases {
            cluster-leave.timeout = 2s
            cluster-exiting.timeout = 2s
            cluster-exiting-done.timeout = 1s
            cluster-shutdown.timeout = 1s
            actor-system-terminate.timeout = 1s
          }
        }
        """;

    // Addresses begin with akka.ssl.tcp:// then.
    private static readonly string Proven = $"""

        akka.remote.dot-netty.tcp.transport-class = "{typeof(FleetTransport).AssemblyQualifiedName}"
        """;

    /// <summary>
    /// Divides a section <c>akka</c> of the user's file: what is about Akka.Remote and Akka.Cluster is for the membership, everything else for the actor
    /// system of the node, which needs neither.
    /// </summary>
    public static (Config Node, Config Membership) Divide(Config file)
    {
        var all = AkkaConfigConversion.ToSection(file, Section);
        if (all.Members.GetValueOrDefault(Section) is not HoconSection akka)
            return (file, Config.Empty);
        var rest = akka with { Members = akka.Members.RemoveRange(OfMembership) };
        if (rest.Members.GetValueOrDefault(Actor) is HoconSection actor)
            rest = rest with { Members = rest.Members.SetItem(Actor, actor with { Members = actor.Members.Remove("provider") }) };
        var own = akka with { Members = akka.Members.RemoveRange(akka.Members.Keys.Except(OfMembership)) };
        return (ToConfig(rest), ToConfig(own));

        Config ToConfig(HoconSection part) => AkkaConfigConversion.ToConfig(all with { Members = all.Members.SetItem(Section, part) });
    }

    /// <summary>What the user's program has set for Akka.Remote and Akka.Cluster in code, unless that is for a cluster of its own.</summary>
    public static Config SetInCode(ActorSystem node) =>
        ((ExtendedActorSystem)node).Provider is LocalActorRefProvider && OfMembership.Any(part => node.Settings.Config.HasPath($"{Section}.{part}"))
            ? Divide(node.Settings.Config).Membership
            : Config.Empty;

    /// <summary>The section for a member. Where servers prove who they are, the setup of the actor system needs a <see cref="FleetTls"/> too.</summary>
    public static Config Of(NodeSettings settings)
    {
        var bind = SettingsMapping.Endpoint(settings.ClustersBindAddress, settings.AkkaPort);
        var role = ((int)settings.ClustersRole).ToString(CultureInfo.InvariantCulture);
        var own = string.Create(CultureInfo.InvariantCulture, $$"""
            akka.remote.dot-netty.tcp {
              hostname = "{{bind.Address}}"
              port = {{bind.Port}}
              public-hostname = "{{PublicHost(settings.ClustersHost)}}"
            }
            akka.cluster.roles = ["{{NodeRolePrefix}}{{settings.Node}}", "role:{{role}}"]
            """);
        return ConfigurationFactory.ParseString(settings.Security.AsksForProof ? own + Proven : own).WithFallback(ConfigurationFactory.ParseString(Fixed));
    }

    /// <summary>The node id that a member carries, or null when it carries none.</summary>
    public static string? NodeOf(IEnumerable<string> roles) =>
        roles.FirstOrDefault(role => role.StartsWith(NodeRolePrefix, StringComparison.Ordinal))?[NodeRolePrefix.Length..];

    // An address is told in one form, so that two spellings do not make two members.
    private static string PublicHost(string host) => IPAddress.TryParse(host, out var ip) ? ip.ToString() : host;
}
