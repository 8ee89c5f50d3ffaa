using System.Net;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Membership.Configuration;

/// <summary>What becomes of a user's value for a key that the node owns.</summary>
internal enum Verdict
{
    /// <summary>It changes nothing that the node relies on.</summary>
    Applies,

    /// <summary>It is meant for the node's own actor system, and does not reach the membership system.</summary>
    NodeOnly,

    /// <summary>The node's value stays, with a warning.</summary>
    Ignored,

    /// <summary>The node does not start.</summary>
    Refused,
}

/// <summary>A user's value that differs from the node's.</summary>
/// <param name="Text">The value, with a list in square brackets.</param>
/// <param name="IsInCode">Whether it comes from <c>AddFleetActors</c>.</param>
/// <param name="Node">The node's settings.</param>
internal sealed record OwnedValue(string Text, bool IsInCode, NodeSettings Node)
{
    public bool HasSecret => Node.Security.AsksForProof;

    public bool IsOff => Text is "off" or "false" or "no";

    public bool IsOn => Text is "on" or "true" or "yes";

    public bool IsLoopback => IsLoopbackHost(Text);

    /// <summary>Whether it confines a member to its machine, although the node tells the others a network address.</summary>
    public bool HidesNode => IsLoopback && !IsLoopbackHost(Node.ClustersHost);

    private static bool IsLoopbackHost(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase) || (IPAddress.TryParse(host, out var ip) && IPAddress.IsLoopback(ip));
}

/// <summary>A row of <see cref="OwnedAkkaKeys.All"/>.</summary>
/// <param name="Keys">The keys, with everything below them.</param>
/// <param name="Instead">What to use instead, for the message.</param>
/// <param name="Judge">Decides about a value.</param>
internal sealed record OwnedKey(IReadOnlyList<string> Keys, string Instead, Func<OwnedValue, Verdict> Judge);

/// <summary>The Akka.NET keys that a member of the fleet's Akka.Cluster owns. Pure.</summary>
internal static class OwnedAkkaKeys
{
    /// <summary>The section of the transport.</summary>
    public const string Tcp = "akka.remote.dot-netty.tcp";

    public const string Provider = "akka.actor.provider";

    public const string DowningProvider = "akka.cluster.downing-provider-class";

    /// <summary>The roles of all sources are combined, so <see cref="MemberSettings"/> looks at each role.</summary>
    public const string Roles = "akka.cluster.roles";

    public static IReadOnlyList<OwnedKey> All { get; } =
    [
        // The transport checks the fleet's secret. In code, this key has never had an effect on a node with a secret.
        new([$"{Tcp}.transport-class"], "security.secretFile selects the transport",
            value => !value.HasSecret ? Verdict.Applies : value.IsInCode ? Verdict.Ignored : Verdict.Refused),
        new(["akka.remote.enabled-transports"], "akkaPort is the only Akka port", value => RefusedIf(value.Text != $"[{Tcp}]")),
        new([$"{Tcp}.enable-ssl", $"{Tcp}.ssl"], "security.secretFile encrypts the port", value => IgnoredIf(value.HasSecret && !value.IsOff)),
        new(["akka.remote.untrusted-mode"], "security.secretFile keeps other peers out", value => RefusedIf(value.IsOn)),

        // Akka's transport lets this section override its address, and a value in code cannot be taken back.
        new(["akka.remote.helios"], "Use host and akkaPort", value => value is { IsInCode: true, HasSecret: false } ? Verdict.Refused : Verdict.Ignored),
        new([$"{Tcp}.hostname"], "The port listens where clustersPort does", JudgeBindAddress),
        new([$"{Tcp}.public-hostname"], "Use host or clustersHost", value => IgnoredIf(value.IsInCode || value.HidesNode)),
        new([$"{Tcp}.port"], "Use akkaPort", value => IgnoredIf(value.IsInCode)),
        new([Provider, "akka.remote.use-passive-connections"], "The node sets up Akka.Remote and Akka.Cluster",
            value => IgnoredIf(value.IsOn || IsProvider(value.Text, "local") || IsProvider(value.Text, "remote"))),
        new(["akka.cluster.seed-nodes"], "Use clustersServer", value => IgnoredIf(true)),
        new([Roles], "Use other names than node:* and fleet:*", value => Verdict.Applies),
        new(
            [
                DowningProvider, "akka.cluster.auto-down-unreachable-after", "akka.cluster.split-brain-resolver.active-strategy",
                "akka.cluster.split-brain-resolver.keep-majority",
            ],
            "The node removes lost members, and authority.lease sets how fast",
            value => IgnoredIf(true)),
        new(["akka.cluster.singleton.use-lease", "akka.cluster.sharding.use-lease", "akka.cluster.sharded-daemon-process.sharding.use-lease"],
            "The member's lease keeps an actor from running twice", value => IgnoredIf(value.Text is "" or "null")),
        new(["akka.cluster.run-coordinated-shutdown-when-down"], "A removed member must stop in order to rejoin", value => IgnoredIf(!value.IsOn)),
        new(["akka.coordinated-shutdown.exit-clr", "akka.coordinated-shutdown.run-by-clr-shutdown-hook"], "The host ends the process",
            value => value.IsInCode ? IgnoredIf(!value.IsOff) : Verdict.NodeOnly),
        new(["akka.coordinated-shutdown.terminate-actor-system"], "A removed member must stop in order to rejoin",
            value => value.IsInCode ? IgnoredIf(!value.IsOn) : Verdict.NodeOnly),
        new(["akka.loglevel"], "Set it in the section akka", value => value.IsInCode ? Verdict.Ignored : Verdict.NodeOnly),
        new(["akka.loggers", "akka.stdout-loglevel", "akka.stdout-logger-class"], "The node's loggers also write the log of your actors",
            value => value.IsInCode ? Verdict.Applies : Verdict.NodeOnly),
    ];

    /// <summary>Judges each owned key of one source that differs from the node's own value.</summary>
    public static IEnumerable<(string Key, HoconNode Value, Verdict Verdict, string Instead)> Review(
        HoconSection written, HoconSection own, bool isInCode, NodeSettings node) =>
        from row in All
        from key in row.Keys
        let value = written.Find(key)
        where value is not null
        let isOwn = value is not HoconSection && Normal(value) == Normal(own.Find(key))
        select (key, value, isOwn ? Verdict.Applies : row.Judge(new OwnedValue(value is HoconScalar scalar ? scalar.Text : value.Display, isInCode, node)),
            row.Instead);

    /// <summary>Whether a value of <see cref="Provider"/> selects one of Akka's providers, by its short name or by its type.</summary>
    public static bool IsProvider(string value, string name) =>
        value == name || value.Split(',')[0].EndsWith($".{name}ActorRefProvider", StringComparison.OrdinalIgnoreCase);

    // A type's name may have a space after its comma or not, and a log level may be in any case.
    private static string? Normal(HoconNode? value) => value?.Display.Replace(" ", "", StringComparison.Ordinal).ToUpperInvariant();

    // The section may narrow the addresses of a port that listens on all of them, but it must not open one that is on loopback.
    private static Verdict JudgeBindAddress(OwnedValue value) => value switch
    {
        { IsInCode: true } => Verdict.Ignored,
        _ when IPAddress.IsLoopback(value.Node.ClustersBindAddress) => IgnoredIf(!value.IsLoopback),
        { HidesNode: true } => value.HasSecret ? Verdict.Ignored : Verdict.Refused,
        _ => Verdict.Applies,
    };

    private static Verdict IgnoredIf(bool changes) => changes ? Verdict.Ignored : Verdict.Applies;

    private static Verdict RefusedIf(bool changes) => changes ? Verdict.Refused : Verdict.Applies;
}
