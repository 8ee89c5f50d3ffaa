using System.Globalization;
using ClusterActors.Core.Configuration.Hocon;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.EnvironmentVariables;

namespace ClusterActors.Core.Configuration;

/// <summary>Reads settings from the configuration of a .NET host, such as appsettings.json or environment variables.</summary>
internal static class HostSettings
{
    /// <summary>
    /// Converts a section to HOCON. Keys may be in any case, as in environment variables, and get the spelling of
    /// <paramref name="reference"/>.
    /// </summary>
    public static HoconSection ToSection(IConfiguration configuration, string key, HoconSection reference)
    {
        var settings = configuration is IConfigurationRoot root ? Merge(root, key) : configuration;
        return ToSection(
            settings.GetSection(key), reference, section => new(AppSettingsFile.Locate(configuration, section.Path) ?? $"IConfiguration {section.Path}", 0));
    }

    public static HoconSection ToSection(IConfigurationSection from, HoconSection? reference, Func<IConfigurationSection, HoconOrigin> originOf)
    {
        var section = HoconSection.Empty(originOf(from));
        foreach (var child in from.GetChildren())
        {
            var name = reference?.Members.Keys.FirstOrDefault(key => key.Equals(child.Key, StringComparison.OrdinalIgnoreCase)) ?? child.Key;
            section = section.With([name], ToNode(child, reference?.Members.GetValueOrDefault(name), originOf));
        }

        return section;
    }

    /// <summary>Copies one section, and reads the values that come from environment variables.</summary>
    private static IConfiguration Merge(IConfigurationRoot root, string key)
    {
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        Copy(root.GetSection(key));
        return new ConfigurationBuilder().AddInMemoryCollection(values).Build();

        void Copy(IConfigurationSection section)
        {
            var last = root.Providers.LastOrDefault(provider => provider.TryGet(section.Path, out _) || provider.GetChildKeys([], section.Path).Any());
            var value = values[section.Path] = last is EnvironmentVariablesConfigurationProvider && section.Value is { } text
                ? EnvironmentValue.Read(text)
                : section.Value;

            // .NET keeps the elements of a list in appsettings.json beside a later value such as ClusterActors__port=9101,9102.
            if (section.Path != key && !string.IsNullOrEmpty(value) && last?.GetChildKeys([], section.Path).Any() == false)
                return;
            foreach (var child in section.GetChildren())
                Copy(child);
        }
    }

    private static HoconNode ToNode(IConfigurationSection from, HoconNode? reference, Func<IConfigurationSection, HoconOrigin> originOf)
    {
        var origin = originOf(from);
        var children = from.GetChildren().ToList();
        var isList = reference is HoconList
            || (reference is null && children.Count > 0 && children.TrueForAll(child => int.TryParse(child.Key, CultureInfo.InvariantCulture, out _)));
        if (isList && (children.Count > 0 || string.IsNullOrEmpty(from.Value)))
            return new HoconList([.. children.Select(child => ToNode(child, null, originOf))], origin);
        if (children.Count > 0)
            return ToSection(from, reference as HoconSection, originOf);

        // .NET turns JSON's true into "True".
        return from.Value switch
        {
            null => new HoconNull(origin),
            "True" => new HoconScalar("true", origin),
            "False" => new HoconScalar("false", origin),
            var text => new HoconScalar(text, origin),
        };
    }
}
