using System.Collections.Immutable;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using ClusterActors.Actors.Configuration;
using ClusterActors.Protocol.Reloading;

namespace ClusterActors.Core.Configuration;

/// <summary>Decides which changes of a configuration a running node applies, and which need a restart. Immutable.</summary>
/// <param name="Next">The configuration to use from now on.</param>
/// <param name="Applied">The changes that <paramref name="Next"/> includes.</param>
/// <param name="NeedRestart">The changes that it does not include.</param>
/// <param name="Errors">Why the new configuration must not be used at all.</param>
internal sealed record ReloadPlan(
    LoadedConfiguration Next, ImmutableArray<SettingChange> Applied, ImmutableArray<SettingChange> NeedRestart, ImmutableArray<string> Errors)
{
    public const string LogLevelKey = "akka.loglevel";

    private const string Unset = "(not set)";

    private static readonly ImmutableArray<string> LogLevels = ["DEBUG", "INFO", "WARNING", "ERROR"];

    // Each entry copies one setting or section. The others keep their values, also those that an application has set in code.
    private static readonly ImmutableArray<(string Key, Func<NodeSettings, NodeSettings, NodeSettings> Copy)> Reloadable =
    [
        ("worker.maxClientCount", (to, from) => to with { Worker = to.Worker with { MaxClientCount = from.Worker.MaxClientCount } }),
        ("worker.limits", (to, from) => to with { Worker = to.Worker with { Limits = from.Worker.Limits } }),
        ("worker.groups.perClient", (to, from) => WithGroups(to, to.Worker.Groups with { PerClient = from.Worker.Groups.PerClient })),
        ("worker.groups.memberships", (to, from) => WithGroups(to, to.Worker.Groups with { Memberships = from.Worker.Groups.Memberships })),
        ("links.maxCount", (to, from) => to with { Links = to.Links with { MaxCount = from.Links.MaxCount } }),
        ("security.allowedOrigins", (to, from) => to with { Security = to.Security with { AllowedOrigins = from.Security.AllowedOrigins } }),
        ("tokens", (to, from) => to with { Tokens = from.Tokens }),
    ];

    /// <summary>Returns whether a reload can change a setting.</summary>
    public static bool IsReloadable(string key) => KindOf(key) is not null || Reloadable.Any(entry => Covers(entry.Key, key));

    /// <summary>Compares the configuration in use with one that was just read.</summary>
    public static ReloadPlan Of(LoadedConfiguration inUse, LoadedConfiguration read)
    {
        var (before, after) = (inUse.Settings, read.Settings);
        var changes = Differences(before, after).ToLookup(change => CanApply(change.Key, before, after));
        var keys = changes[true].Select(change => change.Key).ToHashSet(StringComparer.Ordinal);
        var next = Reloadable.Where(entry => keys.Any(key => Covers(entry.Key, key))).Aggregate(before, (settings, entry) => entry.Copy(settings, after)) with
        {
            Changed = [.. before.Changed.Where(setting => !keys.Contains(setting.Key)), .. after.Changed.Where(setting => keys.Contains(setting.Key))],
        };

        // The content of a secret's file can change while its path stays the same.
        var kinds = SecretKinds.All.Where(kind =>
            HasSecrets(before, after) && (after.Security.PairOf(kind) is not null || keys.Any(key => KindOf(key) == kind)));
        var security = kinds.Aggregate(next.Security, (settings, kind) => settings.With(kind, after.Security.PairOf(kind)));
        var akka = Differences(inUse.Akka, read.Akka).ToLookup(change => change.Key == LogLevelKey);
        var level = read.Akka.GetString(LogLevelKey, "INFO").ToUpperInvariant();
        ImmutableArray<string> errors =
        [
            .. before.Security.ValidateReplacement(security).Select(problem => $"{problem}."),
            .. akka[true].Where(_ => !LogLevels.Contains(level)).Select(change => $"{LogLevelKey} = {change.After}: expected DEBUG, INFO, WARNING or ERROR."),
        ];
        if (!errors.IsEmpty)
            return new ReloadPlan(inUse, [], [], errors);
        return new ReloadPlan(
            new LoadedConfiguration(
                next with { Security = security },
                akka[true].Any() ? ConfigurationFactory.ParseString($"{LogLevelKey} = {level}").WithFallback(inUse.Akka) : inUse.Akka),
            [.. changes[true], .. Differences(before.Security, security).Where(change => !keys.Contains(change.Key)), .. akka[true]],
            [.. changes[false], .. akka[false]],
            []);
    }

    /// <summary>Lists the secrets that differ, by their fingerprints.</summary>
    public static IEnumerable<SettingChange> Differences(SecuritySettings before, SecuritySettings after) =>
        Differences(before.Fingerprints(), after.Fingerprints(), _ => "no secret");

    // A reload never turns authentication off, because a truncated file would be enough for that.
    private static bool CanApply(string key, NodeSettings before, NodeSettings after) => key switch
    {
        _ when KindOf(key) is not null => HasSecrets(before, after),
        _ when Covers("tokens", key) => after.Tokens.Keys.Length > 0 || before.Tokens.Keys.Length == 0,
        _ => IsReloadable(key),
    };

    private static bool HasSecrets(NodeSettings before, NodeSettings after) => before.Security.Secret is not null && after.Security.Secret is not null;

    private static bool Covers(string entry, string key) => key == entry || key.StartsWith($"{entry}.", StringComparison.Ordinal);

    private static SecretKind? KindOf(string key) =>
        SecretKinds.All.Cast<SecretKind?>().FirstOrDefault(kind => key == $"security.{kind!.Value.Key()}" || key == $"security.{kind.Value.SecondKey()}");

    private static NodeSettings WithGroups(NodeSettings settings, GroupSettings groups) => settings with { Worker = settings.Worker with { Groups = groups } };

    private static IEnumerable<SettingChange> Differences(NodeSettings before, NodeSettings after)
    {
        var known = before.Changed.Concat(after.Changed);
        return Differences(ValuesOf(before), ValuesOf(after), key => known.FirstOrDefault(setting => setting.Key == key)?.Default ?? Unset)
            .Select(change => change.Key == "tokens.keys"
                ? change with { Before = KeyLocation.Display(change.Before), After = KeyLocation.Display(change.After) }
                : change)
            .Concat(before.PostgreSql.IsOn && after.PostgreSql.IsOn && before.PostgreSql.ConnectionString != after.PostgreSql.ConnectionString
                ? [new SettingChange("postgreSql.connectionString", "(old value)", "(new value)")]
                : []);

        static Dictionary<string, string> ValuesOf(NodeSettings settings) => settings.Changed
            .Select(setting => (setting.Key, setting.Value))
            .Concat(
                settings.Tls.Ports.Where(port => port.Value is null).Select(port => (Key: FormattableString.Invariant($"tls.ports.{port.Key}"), Value: "off")))
            .DistinctBy(setting => setting.Key)
            .ToDictionary(StringComparer.Ordinal);
    }

    // Values of Akka's other settings are not shown, because some are passwords.
    private static IEnumerable<SettingChange> Differences(Config before, Config after)
    {
        return Differences(ValuesOf(before), ValuesOf(after), key => key == LogLevelKey ? "INFO" : Unset)
            .Select(change => change.Key == LogLevelKey
                ? change
                : change with { Before = Hidden(change.Before, "(old value)"), After = Hidden(change.After, "(new value)") });

        static string Hidden(string value, string placeholder) => value == Unset ? value : placeholder;

        static Dictionary<string, string> ValuesOf(Config config) => (config.IsEmpty ? [] : Flatten("", config.Root))
            .Select(setting => setting.Key == LogLevelKey ? (setting.Key, Value: config.GetString(LogLevelKey).ToUpperInvariant()) : setting)
            .DistinctBy(setting => setting.Key)
            .ToDictionary(StringComparer.Ordinal);
    }

    private static IEnumerable<(string Key, string Value)> Flatten(string path, HoconValue value) => value.IsObject()
        ? value.GetObject().Items.SelectMany(member => Flatten(path.Length == 0 ? member.Key : $"{path}.{member.Key}", member.Value))
        : [(path, value.ToString())];

    private static IEnumerable<SettingChange> Differences(
        IReadOnlyDictionary<string, string> before, IReadOnlyDictionary<string, string> after, Func<string, string> absent) => before.Keys
        .Union(after.Keys, StringComparer.Ordinal)
        .Order(StringComparer.Ordinal)
        .Select(key => new SettingChange(key, before.GetValueOrDefault(key) ?? absent(key), after.GetValueOrDefault(key) ?? absent(key)))
        .Where(change => change.Before != change.After);
}
