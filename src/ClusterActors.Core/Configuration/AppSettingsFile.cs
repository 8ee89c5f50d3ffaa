using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Json;

namespace ClusterActors.Core.Configuration;

/// <summary>Names the JSON configuration file that an error comes from.</summary>
internal static partial class AppSettingsFile
{
    /// <summary>Adds a file to a configuration if it exists.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="path">The file's full path.</param>
    /// <param name="warn">Receives a warning for each value in which characters were lost.</param>
    /// <exception cref="InvalidDataException">The file is invalid. The message names the file and the cause.</exception>
    public static void Add(ConfigurationManager configuration, string path, Action<string> warn)
    {
        try
        {
            configuration.AddJsonFile(path, optional: true);
        }
        catch (InvalidDataException failure)
        {
            throw new InvalidDataException($"{path}: {JsonErrors.Describe(failure.GetBaseException())}.", failure);
        }

        foreach (var (key, value) in configuration.AsEnumerable())
        {
            if (value?.Contains('\uFFFD', StringComparison.Ordinal) == true && Locate(configuration, key) == path)
                warn($"{path}: The value of {key} is not valid UTF-8, so some characters were replaced. Save the file as UTF-8.");
        }
    }

    /// <summary>Returns the path of the JSON file that supplies a key; <see langword="null"/> if another source does.</summary>
    public static string? Locate(IConfiguration configuration, string key) =>
        (configuration as IConfigurationRoot)?.Providers.LastOrDefault(each => each.TryGet(key, out _) || each.GetChildKeys([], key).Any())
            is JsonConfigurationProvider { Source: { FileProvider: { } folder, Path: { } name } }
            ? folder.GetFileInfo(name).PhysicalPath
            : null;

    /// <summary>Finds the file of the value that an error of the configuration binder is about. Returns <see langword="null"/> for any other error.</summary>
    public static string? LocateBindingError(IConfiguration configuration, string error) =>
        BindingError().Match(error) is { Success: true } match ? Locate(configuration, match.Groups["key"].Value) : null;

    [GeneratedRegex("configuration value.* at '(?<key>[^']+)'")]
    private static partial Regex BindingError();
}
