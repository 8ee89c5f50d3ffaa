using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Configuration.Hocon;
using ClusterActors.Core.Hosting;
using ClusterActors.Membership.Leases;

namespace ClusterActors.Membership.Configuration;

/// <summary>The one place that decides which Akka.NET settings reach which of a node's two actor systems.</summary>
/// <remarks>
/// The membership system gets these layers, of which an earlier one wins. <see cref="OwnedAkkaKeys"/> filters those of the user.
/// <list type="number">
/// <item>The roles of all layers, the log level, and the port that the node holds.</item>
/// <item>The section <c>akka</c>, into which the loader has merged files, the host's configuration, variables and <c>--set</c>.</item>
/// <item>The remote and cluster settings of a local actor system that the node shares with the application.</item>
/// <item>The node's address and transport.</item>
/// <item>What the code in <c>AddFleetActors</c> has set.</item>
/// <item>The node's defaults, and then Akka's.</item>
/// </list>
/// </remarks>
internal sealed class MemberSettings
{
    private const string Remote = "akka.remote";
    private const string Cluster = "akka.cluster";
    private const string Loggers = "akka.loggers";

    private static readonly HoconOrigin InSection = new("the section akka", 0);
    private static readonly HoconOrigin InFleetActors = new("AddFleetActors", 0);

    private readonly ConcurrentDictionary<string, bool> _warned = [];
    private readonly NodeSettings _node;
    private readonly Action<string> _warn;
    private readonly HoconSection _identity;
    private readonly HoconSection[] _sources;
    private readonly HoconSection _section;
    private readonly string _logLevel;

    /// <param name="node">The node's settings.</param>
    /// <param name="section">The section <c>akka</c>.</param>
    /// <param name="system">The node's own actor system; null if there is none yet.</param>
    /// <param name="warn">Receives each warning once.</param>
    /// <exception cref="Actors.Configuration.ConfigurationException">A value is refused.</exception>
    public MemberSettings(NodeSettings node, Config section, ActorSystem? system, Action<string> warn)
    {
        (_node, _warn, _logLevel) = (node, warn, system?.Settings.LogLevel ?? "INFO");
        _identity = ToSection(AkkaClusterConfig.IdentityOf(node));
        var journal = new SettingsJournal();
        var own = ToSection(AkkaClusterConfig.Defaults()).Under(_identity);
        var shared = Filter(SharedSettings(system), own, isInCode: false, journal);
        AkkaValues.Check(shared, journal);
        _sources = [Filter(Located(section, node), own, isInCode: false, journal), shared];
        journal.ThrowIfRefused();
        _section = shared.Under(_sources[0]);
    }

    /// <summary>Whether the user has changed how a member works, even one without users' actors.</summary>
    public bool IsCustomized => OfCluster(_section).Leaves().Any();

    /// <summary>The section of the transport, with the address to listen on.</summary>
    public Config Transport => AkkaConfigConversion.ToConfig(_identity.Under(OfCluster(_section))).GetConfig(OwnedAkkaKeys.Tcp);

    /// <summary>Checks the section <c>akka</c> before there is an actor system, and returns its warnings.</summary>
    /// <param name="node">The node's settings.</param>
    /// <param name="section">The section <c>akka</c>.</param>
    /// <param name="code">What code has set so far; null if the node has no code that could set anything.</param>
    /// <exception cref="Actors.Configuration.ConfigurationException">A value is invalid or refused.</exception>
    public static IReadOnlyList<string> Check(NodeSettings node, Config section, Config? code)
    {
        List<string> warnings = [];
        if (section.IsEmpty)
            return warnings;
        var journal = new SettingsJournal();
        var written = node.JoinsAkkaCluster ? new MemberSettings(node, section, null, warnings.Add).Usable(section) : Located(section, node);
        if (!node.JoinsAkkaCluster)
        {
            // Here the node's own system gets the whole section, and only a provider makes it read the remote and cluster settings.
            if (written.Find(OwnedAkkaKeys.Provider) is not HoconScalar provider || OwnedAkkaKeys.IsProvider(provider.Text, "local"))
                written = written.Without(Remote).Without(Cluster);
            else if (node is { ClustersSwitch: true, Security.AsksForProof: true })
                journal.Refuse(OwnedAkkaKeys.Provider, provider, "it would open a port that does not check security.secretFile", "akkaMember = on instead");
        }

        AkkaValues.Check(written, journal);
        if (code is null)
            AkkaValues.CheckDispatchers(written, section, journal);
        journal.ThrowIfRefused();
        AkkaValues.TryOut(written, code ?? Config.Empty, journal);
        journal.ThrowIfRefused();
        return warnings;
    }

    /// <summary>Returns the part of the section <c>akka</c> for the node's own actor system, which opens no Akka port if the node is a member.</summary>
    public static Config OfNode(NodeSettings node, Config section)
    {
        const string Extensions = "akka.extensions";
        if (!node.JoinsAkkaCluster || section.IsEmpty)
            return section;
        var rest = ToSection(section).Without(Remote).Without(Cluster).Without(OwnedAkkaKeys.Provider);
        if (rest.Find(Extensions) is HoconList all)
            rest = rest.With(Extensions.Split('.'), Except(all, "Akka.Cluster.", "Akka.DistributedData.", "Akka.Management.Cluster."));
        return AkkaConfigConversion.ToConfig(rest);
    }

    /// <summary>Returns the node's defaults for a member with this workload.</summary>
    public Config DefaultsOf(MemberWorkload? workload)
    {
        var lease = _node.Authority.Lease;
        var defaults = AkkaClusterConfig.Defaults().WithFallback(AkkaReference.Read()).WithFallback(SleepingDispatcher.Settings(lease));
        if (workload is not { HasUsersActors: true })
            defaults = RefusingSerializer.Settings().WithFallback(AkkaClusterConfig.WithoutUsersCode()).WithFallback(defaults);
        if (workload is not null)
            defaults = workload.Defaults.WithFallback(AkkaClusterConfig.HostDefaults(lease)).WithFallback(defaults);
        if (workload is not { HasUsersActors: true })
            return defaults;

        // Users' actors get Akka's own time to stop. A daemon process has its own copy of the sharding settings.
        var all = ToSection(defaults).Without("akka.coordinated-shutdown.phases").Without("akka.cluster.sharding.handoff-timeout");
        return AkkaConfigConversion.ToConfig(all
            .With(["akka", "cluster", "sharded-daemon-process", "sharding"], all.Find("akka.cluster.sharding")!)
            .With(["akka", "loglevel"], new HoconScalar(_logLevel, InSection)));
    }

    /// <summary>Returns the configuration of a membership system.</summary>
    /// <param name="defaults">The result of <see cref="DefaultsOf"/>.</param>
    /// <param name="code">The defaults with what <c>AddFleetActors</c> has added above and below them; null without users' actors.</param>
    /// <param name="roles">The roles that tell what this member can do.</param>
    /// <param name="port">The port that the node holds.</param>
    /// <exception cref="Actors.Configuration.ConfigurationException">A value is invalid or refused.</exception>
    public Config Merge(Config defaults, Config? code, IEnumerable<string> roles, int port)
    {
        // Without users' actors, no setting may bring back a serializer that creates the types which a peer names.
        var above = _identity.Under(code is null ? OfCluster(_section) : _section)
            .With(["akka", "loglevel"], new HoconScalar(_logLevel, InSection))
            .With([.. OwnedAkkaKeys.Tcp.Split('.'), "port"], new HoconScalar(FormattableString.Invariant($"{port}"), InSection));
        var journal = new SettingsJournal();
        var inCode = code is null ? HoconSection.Empty(InFleetActors) : OfCode(code, defaults, above, journal);
        var written = inCode.Under(above).With(OwnedAkkaKeys.Roles.Split('.'), Combine(roles, [.. _sources, inCode]));

        // It wraps the resolver that the defaults name, so users' settings can name that one without a warning.
        var downing = new HoconScalar($"{typeof(FallbackResolverActor.Provider).FullName}, ClusterActors.Membership", InSection);
        written = written.With(OwnedAkkaKeys.DowningProvider.Split('.'), downing);
        var merged = AkkaConfigConversion.ToConfig(written).WithFallback(defaults).WithFallback(code ?? Config.Empty);
        AkkaValues.CheckDispatchers(written, merged, journal);
        journal.ThrowIfRefused();
        return code is null ? merged : WarningMemoryJournal.Replace(merged);
    }

    private static HoconSection ToSection(Config config) => AkkaConfigConversion.ToSection(config, InSection.Source);

    private static HoconSection OfCluster(HoconSection all) =>
        HoconSection.Of(all.Leaves().Where(leaf => leaf.IsIn(Remote) || leaf.IsIn(Cluster) || !leaf.IsIn(KnownKeys.Akka)));

    private static HoconList Except(HoconList types, params string[] prefixes) =>
        types with { Items = types.Items.RemoveAll(type => prefixes.Any(prefix => type.Display.StartsWith(prefix, StringComparison.Ordinal))) };

    /// <summary>Gives each value its file and line again, which Akka's form has lost.</summary>
    private static HoconSection Located(Config section, NodeSettings node) => HoconSection.Of(ToSection(section).Leaves().Select(leaf =>
        node.AkkaSection?.Find(leaf.Path) is { } loaded && loaded.Display == leaf.Value.Display ? leaf with { Value = loaded } : leaf));

    /// <summary>A shared system that runs a cluster of its own keeps its settings to itself.</summary>
    private static HoconSection SharedSettings(ActorSystem? system) => HoconSection.Of(
        system is ExtendedActorSystem { Provider: LocalActorRefProvider, Settings.Config: var all } && (all.HasPath(Remote) || all.HasPath(Cluster))
            ? AkkaConfigConversion.Leaves(all, new HoconOrigin("AddAkka", 0))
                .Where(leaf => (leaf.IsIn(Remote) || leaf.IsIn(Cluster)) && !Has(AkkaDefaults.OfTools, leaf))
            : []);

    private static bool Has(Config config, HoconLeaf leaf) =>
        AkkaConfigConversion.LeafAt(config, leaf.Path, leaf.Value.Origin)?.Value.Display == leaf.Value.Display;

    /// <summary>Returns the values of a section that reach one of the two systems.</summary>
    private HoconSection Usable(Config section)
    {
        var ofNode = ToSection(OfNode(_node, section));
        return HoconSection.Of(Located(section, _node).Leaves().Where(leaf => (ofNode.Find(leaf.Path) ?? _section.Find(leaf.Path)) is not null));
    }

    private HoconSection OfCode(Config code, Config defaults, HoconSection above, SettingsJournal journal)
    {
        var own = ToSection(defaults);
        var changed = AkkaConfigConversion.Leaves(code, InFleetActors)
            .Select(leaf => own.Find(leaf.Path) is null ? (Has(AkkaDefaults.All, leaf) ? null : leaf) : Has(defaults, leaf) ? Appended(leaf) : leaf);
        var written = Filter(HoconSection.Of(changed.OfType<HoconLeaf>()), own.Under(above), isInCode: true, journal);
        AkkaValues.Check(written, journal);

        // Akka reports this before the system has a logger.
        foreach (var leaf in written.Leaves().Where(leaf => leaf.IsIn("akka.actor.serializers") && !AkkaValues.IsType(leaf.Value.Display)))
            Warn($"{leaf.Value.Origin}: {leaf.Key} has no effect, because the type {leaf.Value.Display} was not found");

        // The node writes to the console or to ILogger itself, so these would repeat each line.
        return written.Find(Loggers) is HoconList loggers
            ? written.With(Loggers.Split('.'), Except(loggers, "Akka.Event.DefaultLogger", "Akka.Hosting.Logging.LoggerFactoryLogger"))
            : written;

        // What the user has appended is below the node's defaults, among the defaults that Akka.Hosting appends. It overrides both.
        HoconLeaf? Appended(HoconLeaf ofNode)
        {
            HoconLeaf? ignored = null;
            for (var layer = code.Fallback; layer is not null; layer = layer.Fallback)
            {
                if (AkkaConfigConversion.LeafAt(layer, ofNode.Path, InFleetActors) is not { } leaf || Has(defaults, leaf))
                    continue;
                if (!Has(AkkaDefaults.All, leaf))
                    return leaf;
                if (!AkkaDefaults.AreIn(layer, leaf) && above.Find(leaf.Path) is null)
                    ignored = leaf;
            }

            // No release has applied such a value, and one such as the mode of sharding must not change during a rolling upgrade.
            if (ignored is not null)
            {
                Warn($"{InFleetActors}: the appended {ignored.Key} = {ignored.Value.Display} is ignored, because that is the default of Akka.NET. "
                    + $"The node uses {ofNode.Value.Display}. To change that, add the value with HoconAddMode.Prepend");
            }

            return null;
        }
    }

    private HoconSection Filter(HoconSection written, HoconSection own, bool isInCode, SettingsJournal journal)
    {
        foreach (var (key, value, verdict, instead) in OwnedAkkaKeys.Review(written, own, isInCode, _node).ToList())
        {
            var located = value is HoconSection section ? section.Leaves().First().Value : value;
            if (verdict == Verdict.Refused)
                journal.Refuse(key, value with { Origin = located.Origin }, $"the node owns this key, so remove it. {instead}", "");
            else if (verdict == Verdict.Ignored)
                Warn($"{located.Origin}: {key} is ignored, because the node owns this key. {instead}");
            if (verdict != Verdict.Applies)
                written = written.Without(key);
        }

        return written;
    }

    private HoconList Combine(IEnumerable<string> roles, HoconSection[] sources)
    {
        var all = RolesOf(_identity).Select(role => role.Text).Concat(roles).ToList();
        foreach (var role in sources.SelectMany(RolesOf).Where(role => !all.Contains(role.Text)))
        {
            if (role.Text.StartsWith(AkkaClusterConfig.NodeRolePrefix, StringComparison.Ordinal) || role.Text.StartsWith("fleet:", StringComparison.Ordinal))
                Warn($"{role.Origin}: the role {role.Text} in {OwnedAkkaKeys.Roles} is ignored, because the node assigns the roles node:* and fleet:*");
            else
                all.Add(role.Text);
        }

        return new HoconList([.. all.Select(role => new HoconScalar(role, InSection))], InSection);

        static IEnumerable<HoconScalar> RolesOf(HoconSection source) => (source.Find(OwnedAkkaKeys.Roles) as HoconList)?.Items.OfType<HoconScalar>() ?? [];
    }

    private void Warn(string warning)
    {
        if (_warned.TryAdd(warning, true))
            _warn(warning);
    }
}
