using ClusterActors.Core.Configuration.Hocon;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Core.Configuration;

/// <summary>The option <c>--env</c>: settings in variables such as <c>ClusterActors__worker__threads</c>, as in a .NET host.</summary>
internal static class EnvironmentSettings
{
    private const string Separator = "__";
    private const string Prefix = KnownKeys.Root + Separator;

    /// <summary>Returns the variables of this process.</summary>
    public static IReadOnlyDictionary<string, string> OfThisProcess()
    {
        var variables = Environment.GetEnvironmentVariables();
        return variables.Keys.Cast<string>().ToDictionary(name => name, name => (string?)variables[name] ?? "", StringComparer.Ordinal);
    }

    /// <summary>Overrides <paramref name="written"/> with the variables that name a setting. Conflicts are recorded in the journal.</summary>
    public static HoconSection Apply(IReadOnlyDictionary<string, string> variables, HoconSection written, HoconSection reference, SettingsJournal journal)
    {
        var names = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var name in variables.Keys.Where(name => name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)).Order(StringComparer.Ordinal))
        {
            var key = name.Replace(Separator, ConfigurationPath.KeyDelimiter, StringComparison.Ordinal);
            if (names.FirstOrDefault(other => Overlaps(other.Key, key)).Value is { } rival)
                journal.Refuse(string.Empty, new HoconScalar(variables[name], OriginOf(name)), $"{rival} also sets this setting", "only one of the two");
            else
                names.Add(key, name);
        }

        if (names.Count == 0)
            return written;
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(names.Select(each => KeyValuePair.Create(each.Key, (string?)EnvironmentValue.Read(variables[each.Value]))))
            .Build();
        return AkkaSection.Assign(written, HostSettings.ToSection(
            configuration.GetSection(KnownKeys.Root),
            (HoconSection)reference.Members[KnownKeys.Root],
            section => OriginOf(names.First(each => Overlaps(each.Key, section.Path)).Value)));
    }

    /// <summary>Refuses the variables that name a setting although <c>--env</c> is missing, unless a substitution reads them.</summary>
    public static void RefuseUnread(IReadOnlyDictionary<string, string> variables, IReadOnlySet<string> substituted, SettingsJournal journal)
    {
        var unread = variables
            .Where(variable => variable.Key.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) && variable.Value.Length > 0)
            .Select(variable => variable.Key)
            .Where(name => !substituted.Contains(name));
        foreach (var name in unread.Order(StringComparer.Ordinal))
            journal.Refuse(string.Empty, HoconSection.Empty(OriginOf(name)), "it is read only with the option --env", "that option, or no such variable");
    }

    private static HoconOrigin OriginOf(string variable) => new($"environment variable {SettingText.Short(variable)}", 0);

    /// <summary>Whether two keys are equal, or one contains the other as a list contains its elements.</summary>
    private static bool Overlaps(string one, string other) => Contains(one, other) || Contains(other, one);

    private static bool Contains(string outer, string inner) =>
        (inner + ConfigurationPath.KeyDelimiter).StartsWith(outer + ConfigurationPath.KeyDelimiter, StringComparison.OrdinalIgnoreCase);
}
