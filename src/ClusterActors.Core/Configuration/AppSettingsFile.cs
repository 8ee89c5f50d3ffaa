using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using ClusterActors.Core.Configuration.Hocon;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Json;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// Finds the lines of keys and errors in a JSON configuration file. .NET reads the values, but it keeps no lines and hides the
/// cause of an error in inner exceptions.
/// </summary>
internal sealed partial class AppSettingsFile
{
    private static readonly JsonReaderOptions Options = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    private readonly Dictionary<string, int> _keys = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, int> _values = new(StringComparer.OrdinalIgnoreCase);
    private readonly byte[] _json;
    private (int Line, string Cause)? _error;

    private AppSettingsFile(string path)
    {
        var text = File.ReadAllText(path);
        _json = Encoding.UTF8.GetBytes(text);
        if (string.IsNullOrWhiteSpace(text))
            _error = (1, "The file is empty. Write {} or delete it.");
        else if (Array.IndexOf(_json, (byte)0) is >= 0 and var zero)
            _error = (LineAt(_json, zero), "The file contains a zero byte. Save it as UTF-8.");
        else
            ReadRoot();
    }

    /// <summary>Adds a file to a configuration if it exists.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="path">The file's full path.</param>
    /// <param name="warn">Receives a warning if the file is readable but some of its characters are not.</param>
    /// <exception cref="InvalidDataException">The file is invalid. The message names the file, the line and the cause.</exception>
    public static void Add(ConfigurationManager configuration, string path, Action<string> warn)
    {
        try
        {
            configuration.AddJsonFile(path, optional: true);
        }
        catch (InvalidDataException failure)
        {
            var (line, cause) = new AppSettingsFile(path)._error ?? (0, failure.GetBaseException().Message);
            throw new InvalidDataException($"{new HoconOrigin(path, line)}: {cause}", failure);
        }

        if (File.Exists(path) && File.ReadAllBytes(path) is var bytes and not ([0xff, 0xfe, ..] or [0xfe, 0xff, ..]) && !Utf8.IsValid(bytes))
        {
            Utf8.ToUtf16(bytes, new char[bytes.Length], out var valid, out _, replaceInvalidSequences: false);
            warn($"{new HoconOrigin(path, LineAt(bytes, valid))}: The text is not UTF-8, so some characters were replaced. Save the file as UTF-8.");
        }
    }

    /// <summary>Returns a function that finds the file and line of a key. It returns <see langword="null"/> unless a JSON file supplies the key.</summary>
    public static Func<string, HoconOrigin?> LocatorOf(IConfiguration configuration)
    {
        var files = new Dictionary<string, AppSettingsFile>(StringComparer.Ordinal);
        return key =>
        {
            var provider = (configuration as IConfigurationRoot)?.Providers.LastOrDefault(each => each.TryGet(key, out _) || each.GetChildKeys([], key).Any());
            if (provider is not JsonConfigurationProvider { Source: { FileProvider: { } folder, Path: { } name } }
                || folder.GetFileInfo(name).PhysicalPath is not { } path)
            {
                return null;
            }

            try
            {
                if (!files.TryGetValue(path, out var file))
                    files.Add(path, file = new AppSettingsFile(path));
                return new HoconOrigin(path, file._keys.GetValueOrDefault(key));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // The file has gone since the host read it.
                return new HoconOrigin(path, 0);
            }
        };
    }

    /// <summary>Finds the value that an error of the configuration binder is about. Returns <see langword="null"/> for any other error.</summary>
    public static HoconOrigin? LocateBindingError(IConfiguration configuration, string error) =>
        BindingError().Match(error) is { Success: true } match ? LocatorOf(configuration)(match.Groups["key"].Value) : null;

    private static int LineAt(ReadOnlySpan<byte> json, long position) => json[..(int)position].Count((byte)'\n') + 1;

    [GeneratedRegex("configuration value.* at '(?<key>[^']+)'")]
    private static partial Regex BindingError();

    private void ReadRoot()
    {
        var reader = new Utf8JsonReader(_json, Options);
        try
        {
            reader.Read();
            if (reader.TokenType != JsonTokenType.StartObject)
                _error = (LineAt(_json, reader.TokenStartIndex), "The settings must be one JSON object, in { and }.");
            ReadValue(ref reader, "", 1);
            reader.Read();
        }
        catch (JsonException failure)
        {
            // The message ends with a position that counts from 0.
            _error ??= ((int)failure.LineNumber.GetValueOrDefault() + 1, failure.Message.Split(" LineNumber:")[0]);
        }
        catch (InvalidOperationException failure)
        {
            _error ??= (LineAt(_json, reader.TokenStartIndex), failure.Message);
        }
    }

    private void ReadValue(ref Utf8JsonReader reader, string key, int line)
    {
        _keys.TryAdd(key, line);
        if (reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
        {
            // Fails on an escape sequence that is no character.
            if (reader.TokenType == JsonTokenType.String)
                _ = reader.GetString();
            if (!_values.TryAdd(key, line))
                _error ??= (line, $"The key {key} is already set in line {_values[key]}. Keys are not case-sensitive.");
            return;
        }

        for (var index = 0; reader.Read() && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            var (name, at) = (FormattableString.Invariant($"{index}"), LineAt(_json, reader.TokenStartIndex));
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                name = reader.GetString()!;
                reader.Read();
            }

            ReadValue(ref reader, key.Length == 0 ? name : ConfigurationPath.Combine(key, name), at);
        }
    }
}
