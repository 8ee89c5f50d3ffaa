using System.Globalization;
using ClusterActors.Actors.Configuration.Hocon;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Actors.Configuration;

/// <summary>Reads settings from the configuration of a .NET host, such as appsettings.json or environment variables.</summary>
internal static class HostSettings
{
    /// <summary>A section as a settings file would have it. The names there may be in any case, since environment variables are.</summary>
    /// <param name="configuration">The host's configuration.</param>
    /// <param name="key">The section's name.</param>
    /// <param name="reference">The same section of reference.hocon, which has the names as they are written here.</param>
    public static HoconSection ToSection(IConfiguration configuration, string key, HoconSection reference)
    {
        var locate = AppSettingsFile.LocatorOf(configuration);
        return ToSection(configuration.GetSection(key), reference, section => locate(section.Path) ?? new($"IConfiguration {section.Path}", 0));
    }

    private static HoconSection ToSection(IConfigurationSection from, HoconSection? reference, Func<IConfigurationSection, HoconOrigin> originOf)
    {
        var section = HoconSection.Empty(originOf(from));
        foreach (var child in from.GetChildren())
        {
            var name = reference?.Members.Keys.FirstOrDefault(key => key.Equals(child.Key, StringComparison.OrdinalIgnoreCase)) ?? child.Key;
            section = section.With([name], ToNode(child, reference?.Members.GetValueOrDefault(name), originOf));
        }

        return section;
    }

    private static HoconNode ToNode(IConfigurationSection from, HoconNode? reference, Func<IConfigurationSection, HoconOrigin> originOf)
    {
        var origin = originOf(from);
        var children = from.GetChildren().ToList();
        var isList = reference is HoconList || (reference is null && children.Count > 0 && children.TrueForAll(child => int.TryParse(child.Key, CultureInfo.InvariantCulture, out _)));
        if (isList && (children.Count > 0 || string.IsNullOrEmpty(from.Value)))
            return new HoconList([.. children.Select(child => ToNode(child, null, originOf))], origin);
        if (children.Count > 0)
            return ToSection(from, reference as HoconSection, originOf);

        // JSON's true comes as True.
        return from.Value switch
        {
            null => new HoconNull(origin),
            "True" => new HoconScalar("true", origin),
            "False" => new HoconScalar("false", origin),
            var text => new HoconScalar(text, origin),
        };
    }
}
