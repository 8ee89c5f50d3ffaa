using System.Globalization;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Event;
using Akka.Remote;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Membership.Configuration;

/// <summary>Finds the values that Akka.NET cannot use, by key. Akka's own errors name no key, and it reads many values only when it meets a peer.</summary>
/// <remarks>A value must first be of the same kind as Akka's default. Then Akka's own readers get the remaining values.</remarks>
internal static partial class AkkaValues
{
    /// <summary>Lets Akka read some sections. It throws if a value is invalid.</summary>
    private sealed record Reader(string[] Sections, Action<Config> Read);

    private const int MinFrameSize = 32_000;

    private static readonly string[] Words = ["on", "off", "true", "false", "yes", "no", "all", "unlimited"];

    private static readonly string[] OfTypes = ["akka.loggers", "akka.scheduler.implementation", "akka.actor.guardian-supervisor-strategy"];

    private static readonly Type[] Modules = [typeof(ActorSystem), typeof(RemoteSettings), typeof(ClusterSettings)];

    private static readonly string[] Detectors =
        ["akka.cluster.failure-detector", "akka.remote.watch-failure-detector", "akka.remote.transport-failure-detector"];

    private static readonly string[] OfActorSystem =
    [
        "akka.actor.default-dispatcher", "akka.actor.internal-dispatcher", "akka.actor.default-mailbox", "akka.actor.mailbox", "akka.actor.deployment",
        "akka.scheduler.tick-duration", "akka.scheduler.ticks-per-wheel", "akka.coordinated-shutdown.phases",
    ];

    private static readonly Reader[] Readers =
    [
        new(["akka"], config => _ = new Settings(null, config)),
        new(["akka.loglevel"], config => Logging.LogLevelFor(config.GetString("akka.loglevel"))),
        new(["akka.stdout-loglevel"], config => Logging.LogLevelFor(config.GetString("akka.stdout-loglevel"))),
        new(["akka.remote"], config => _ = new RemoteSettings(config)),
        new(["akka.cluster"], config => _ = new ClusterSettings(config, MembershipSystem.Name)),
        new(["akka.cluster.split-brain-resolver"], config => _ = new SplitBrainResolverSettings(config)),
        new(["akka.cluster.sharding", "akka.cluster.singleton"],
            config => ClusterShardingSettings.Create(config.GetConfig("akka.cluster.sharding"), config.GetConfig("akka.cluster.singleton"))),
        .. Detectors.Select(section => new Reader([section], config => CreateDetector(config.GetConfig(section)))),
    ];

    /// <summary>Records an error for each invalid value of one source.</summary>
    public static void Check(HoconSection written, SettingsJournal journal)
    {
        if (!written.Leaves().Any())
            return;
        var isOfCluster = written.Find("akka.remote") is not null || written.Find("akka.cluster") is not null;
        var defaults = isOfCluster ? AkkaDefaults.All : ConfigurationFactory.Default();
        foreach (var leaf in written.Leaves().ToList())
        {
            if (Expected(leaf, AkkaConfigConversion.Find(defaults, leaf.Path)) is not var (problem, allowed))
                continue;
            journal.Refuse(leaf.Key, leaf.Value, problem, allowed);
            written = written.Without(leaf.Path);
        }

        foreach (var reader in Readers)
            Blame(reader, written, defaults, journal);
    }

    /// <summary>Creates an actor system with the values that only its start reads, such as those of dispatchers, and ends it.</summary>
    /// <param name="written">Values that have passed <see cref="Check"/>.</param>
    /// <param name="code">The settings that they may refer to.</param>
    /// <param name="journal">Receives the errors.</param>
    public static void TryOut(HoconSection written, Config code, SettingsJournal journal)
    {
        if (!written.Leaves().Any(leaf => OfActorSystem.Any(leaf.IsIn)))
            return;

        // A value may name a section that the user has added, such as a dispatcher.
        var ofAkka = ConfigurationFactory.Default();
        var added = written.Leaves().Where(leaf => !OfActorSystem.Any(leaf.IsIn) && AkkaConfigConversion.Find(ofAkka, leaf.Path[..^1]) is null);
        Blame(new Reader(OfActorSystem, Start), written, AkkaConfigConversion.ToConfig(HoconSection.Of(added)).WithFallback(code), journal);

        static void Start(Config config)
        {
            var idle = ConfigurationFactory.ParseString("""
                akka { loggers = [], extensions = [], loglevel = OFF, stdout-loglevel = OFF, log-config-on-start = off, actor.provider = local }
                akka.coordinated-shutdown { exit-clr = off, run-by-clr-shutdown-hook = off }
                """);
            var system = (ExtendedActorSystem)ActorSystem.Create("trial", idle.WithFallback(config).WithFallback(AkkaReference.Read()));
            try
            {
                _ = CoordinatedShutdown.Get(system);
            }
            finally
            {
                system.Abort();
            }
        }
    }

    /// <summary>Records an error for each dispatcher of Akka.Remote and Akka.Cluster that is defined neither in <paramref name="all"/> nor by Akka.</summary>
    public static void CheckDispatchers(HoconSection written, Config all, SettingsJournal journal)
    {
        foreach (var leaf in written.Leaves().Where(leaf => leaf.Path[^1] == "use-dispatcher" && (leaf.IsIn("akka.remote") || leaf.IsIn("akka.cluster"))))
        {
            if (leaf.Value is HoconScalar { Text: { Length: > 0 } id } && !all.HasPath(id) && !AkkaDefaults.All.HasPath(id))
                journal.Refuse(leaf.Key, leaf.Value, "there is no such dispatcher", "the path of a section that defines one");
        }
    }

    /// <summary>Whether Akka finds a type by this name.</summary>
    public static bool IsType(string name) => FindType(name) is not null;

    // Akka finds a name without an assembly in the module that reads it.
    private static Type? FindType(string name)
    {
        Type? found = null;
        _ = Failure(() => found = Type.GetType(name)
            ?? Modules.Select(module => module.Assembly.GetType(name.Trim())).FirstOrDefault(type => type is not null));
        return found;
    }

    private static void Blame(Reader reader, HoconSection written, Config defaults, SettingsJournal journal)
    {
        var leaves = written.Leaves().Where(leaf => reader.Sections.Any(leaf.IsIn)).ToList();
        if (leaves.Count == 0 || Read(leaves) is not { } ofAll)
            return;

        // The error may have several causes, or need several values.
        var causes = leaves.Where(leaf => Read([leaf]) is not null && Read(leaves.Except([leaf])) != ofAll).ToList();
        foreach (var leaf in causes.Count > 0 ? causes : leaves.Where(leaf => Read(leaves.Except([leaf])) != ofAll).DefaultIfEmpty(leaves[0]))
            journal.Refuse(leaf.Key, leaf.Value, $"Akka.NET refuses it: {ofAll.TrimEnd('.', ' ')}", "");

        string? Read(IEnumerable<HoconLeaf> some) => Failure(() => reader.Read(AkkaConfigConversion.ToConfig(HoconSection.Of(some)).WithFallback(defaults)));
    }

    private static (string Problem, string Allowed)? Expected(HoconLeaf leaf, HoconValue? ofAkka)
    {
        const string Unreadable = "Akka.NET cannot read this value";
        var text = (leaf.Value as HoconScalar)?.Text;
        if (ofAkka is null || leaf.Value is HoconNull)
            return null;

        // A dispatcher may be the name of another one.
        if (ofAkka.IsObject())
            return leaf.Key.EndsWith("dispatcher", StringComparison.Ordinal) ? null : ("it is a section, not a single value", $"{leaf.Key} {{ ... }}");
        if (AkkaConfigConversion.IsList(ofAkka) && text is { Length: > 0 })
            return ("it is a list, not a single value", $"[{text}]");
        if (OfTypes.Contains(leaf.Key) || leaf.Path[^1] is "implementation-class" or "transport-class")
        {
            var names = (leaf.Value is HoconList list ? list.Items : [leaf.Value]).OfType<HoconScalar>().Select(name => name.Text);
            return names.FirstOrDefault(name => name.Length > 0 && !IsType(name)) is { } missing
                ? ($"the type {missing} was not found", "\"Namespace.Type, Assembly\" with an assembly of the program or its handler")
                : null;
        }

        var standard = AkkaConfigConversion.IsList(ofAkka) ? "" : ofAkka.GetString() ?? "";
        var value = new HoconValue();
        value.AppendValue(new HoconLiteral { Value = text ?? leaf.Value.Display });
        var isWord = Words.Contains(text, StringComparer.OrdinalIgnoreCase);
        if (Duration().IsMatch(standard))
        {
            // Akka.Cluster repeats tasks at these intervals.
            var isPeriod = leaf.IsIn("akka.cluster") && leaf.Path[^1] is "gossip-interval" or "heartbeat-interval" or "leader-actions-interval"
                or "unreachable-nodes-reaper-interval" or "tick-duration" or "retry-interval" or "rebalance-interval";
            return !isWord && !IsDuration() ? (Unreadable, "a duration in Akka's form, such as 10s")
                : isPeriod && (isWord || value.GetTimeSpan() <= TimeSpan.Zero) ? ("this interval cannot be turned off", $"a duration such as {standard}")
                : null;
        }

        if (Size().IsMatch(standard))
        {
            return !IsSize() ? (Unreadable, "a size such as 256000b")
                : leaf.Path[^1] == "maximum-frame-size" && leaf.IsIn("akka.remote") && value.GetByteSize() < MinFrameSize
                    ? ("it is too small", $"at least {MinFrameSize}b")
                : null;
        }

        // Several switches also take a limit or a duration, and several numbers a switch.
        var isSwitch = standard is "on" or "off" or "true" or "false" && leaf.Key != "akka.remote.log-remote-lifecycle-events";
        return (isSwitch || IsNumber(standard)) && !(isWord || IsNumber(text) || IsDuration() || IsSize())
            ? (Unreadable, isSwitch ? "on or off" : $"a number such as {standard}")
            : null;

        bool IsDuration() => Failure(() => value.GetTimeSpan()) is null;

        bool IsSize() => Failure(() => _ = value.GetByteSize() ?? throw new FormatException()) is null;
    }

    private static bool IsNumber(string? text) => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _);

    private static void CreateDetector(Config section)
    {
        var type = FindType(section.GetString("implementation-class"));
        if (type == typeof(PhiAccrualFailureDetector))
            _ = new PhiAccrualFailureDetector(section, null);
        else if (type == typeof(DeadlineFailureDetector))
            _ = new DeadlineFailureDetector(section, null);
    }

    private static string? Failure(Action read)
    {
        try
        {
            read();
            return null;
        }
        catch (Exception failure)
        {
            return failure.GetBaseException().Message.ReplaceLineEndings(" ");
        }
    }

    [GeneratedRegex(@"^[\d.]+ ?(ms|s|m|h|d|minutes)$")]
    private static partial Regex Duration();

    [GeneratedRegex(@"^\d+[bk]$")]
    private static partial Regex Size();
}
