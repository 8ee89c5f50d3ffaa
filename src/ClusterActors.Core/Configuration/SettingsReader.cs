using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration.Hocon;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// Reads the values of one section. An invalid value is recorded and replaced by its default, so that one pass finds all
/// errors. A key that is never read is unknown.
/// </summary>
/// <param name="path">The section's full path, such as <c>clusterActors.worker</c>.</param>
/// <param name="written">The effective section, including the defaults.</param>
/// <param name="reference">The same section in reference.hocon.</param>
/// <param name="keys">Every known key, for suggestions.</param>
/// <param name="journal">Collects errors and changes.</param>
internal sealed class SettingsReader(
    string path, HoconSection written, HoconSection reference, KnownKeys keys, SettingsJournal journal)
{
    private readonly HashSet<string> _readKeys = new(StringComparer.Ordinal);
    private readonly HashSet<string> _refused = new(StringComparer.Ordinal);

    public SettingsReader Section(string name)
    {
        _readKeys.Add(name);
        var below = (HoconSection)Default(name);
        if (Written(name) is not HoconSection section)
        {
            journal.Refuse(Key(name), Written(name), "it is a section, not a single value", $"{name} {{ ... }}");
            section = below;
        }

        return new SettingsReader(Key(name), section, below, keys, journal);
    }

    public int Integer(string name, int min, int max) =>
        Read(name, $"a whole number from {min} to {max}", SettingParsers.Integer(min, max));

    public TimeSpan Time(string name, TimeSpan min, TimeSpan max) =>
        Read(name, $"a duration from {SettingText.Of(min)} to {SettingText.Of(max)}", SettingParsers.Time(min, max));

    public TimeSpan? TimeOrOff(string name, TimeSpan min, TimeSpan max) =>
        Read(name, $"a duration from {SettingText.Of(min)} to {SettingText.Of(max)}, or off", SettingParsers.TimeOrOff(min, max));

    public int Size(string name, int min, int max) =>
        Read(name, $"a size from {SettingText.Of(min)} to {SettingText.Of(max)}", SettingParsers.Size(min, max), meaning: SettingParsers.DescribeAmbiguousSize);

    /// <summary>Reads a size whose default shrinks in a process with little memory.</summary>
    public int MemorySize(string name, int min, int max) => IsUnset(name) ? MemoryLimit.Fit(Size(name, min, max)) : Size(name, min, max);

    public bool OnOff(string name) => Read<bool>(name, "off or on", SettingParsers.Switch);

    /// <summary>Reads a switch; <see langword="null"/> for auto.</summary>
    public bool? OnOffOrAuto(string name) => Read<bool?>(name, "auto, off or on", SettingParsers.SwitchOrAuto);

    public bool ZeroOrOne(string name) => Read<bool>(name, "0 or 1", SettingParsers.Switch);

    public T Choice<T>(string name, params (string Name, T Value)[] choices) =>
        Read(name, SettingText.OneOf(choices.Select(choice => choice.Name)), SettingParsers.Choice(choices));

    public string Text(string name, string allowed, Func<string, bool> accepts) =>
        Read(name, allowed, SettingParsers.Text(accepts));

    /// <summary>Reads the path of a file, or a value that may end with one (see <see cref="SettingPaths.OfFile"/>).</summary>
    public string FilePath(string name, string allowed, Func<string, bool> accepts, Func<string, int>? indexOfPath = null) =>
        Read(name, allowed, journal.Paths.OfFile(SettingParsers.Text(accepts), indexOfPath));

    public string DirectoryPath(string name, string allowed, Func<string, bool> accepts) =>
        Read(name, allowed, journal.Paths.OfDirectory(SettingParsers.Text(accepts)));

    /// <summary>Returns a path as it was written if it starts at the settings file; otherwise null.</summary>
    public string? PathFromFile(string name) =>
        Written(name) is HoconScalar path && !_refused.Contains(name) && journal.Paths.StartsAtFile(path.Text, path.Origin) ? path.Text : null;

    /// <summary>Reads the path of a page file; empty for on, <see langword="null"/> for off.</summary>
    public string? Page(string name) => Read(
        name,
        "off, on for the chat handler's page, or the path of an HTML file",
        journal.Paths.OfFile<string?>(
            SettingParsers.Page,
            text => SettingParsers.Switch(new HoconScalar(text, default), out _) is null || journal.Paths.IsOnlyWithProgram(text) ? -1 : 0));

    /// <summary>
    /// Reads a secret from a file, which keeps it out of the configuration and its printouts. Null if no file is set.
    /// </summary>
    public SharedSecret? Secret(string name, string allowed) =>
        Read(name, allowed, journal.Paths.OfFile<SharedSecret?>(SettingParsers.Secret));

    public ImmutableArray<T> List<T>(string name, string allowed, SettingParser<T> parseItem) =>
        Read(
            name,
            allowed,
            SettingParsers.List(parseItem),
            equal: static (one, other) => one.SequenceEqual(other),
            meaning: static (node, value) => node is HoconSection ? $"[{string.Join(", ", value)}]" : null);

    /// <summary>A list whose parser decides how a single text is split.</summary>
    public ImmutableArray<T> WholeList<T>(string name, string allowed, SettingParser<ImmutableArray<T>> parse) =>
        Read(name, allowed, parse, equal: static (one, other) => one.SequenceEqual(other));

    /// <summary>
    /// Reads per-port overrides of this section. Each port has a section like this one, or off, and inherits the keys that
    /// it omits.
    /// Call it after the rest of this section has been read.
    /// </summary>
    /// <param name="name">The section that holds the overrides.</param>
    /// <param name="together">Related keys. A port that sets the first one inherits none of the others.</param>
    /// <param name="read">Reads one port's section.</param>
    /// <returns>The settings by port; <see langword="null"/> for off.</returns>
    public ImmutableSortedDictionary<int, T?> PerPort<T>(string name, string[] together, Func<SettingsReader, T?> read)
        where T : class
    {
        _readKeys.Add(name);
        var ports = ImmutableSortedDictionary.CreateBuilder<int, T?>();
        if (Written(name) is not HoconSection section)
        {
            journal.Refuse(Key(name), Written(name), "it is a section, not a single value", $"{name} {{ ... }}");
            return ports.ToImmutable();
        }

        foreach (var (member, value) in section.Members.Where(member => member.Value is not HoconNull))
        {
            var key = $"{Key(name)}.{member}";
            if (!int.TryParse(member, NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port is < 1 or > IPEndPoint.MaxPort)
                journal.Refuse(key, value, "this is not a port number", $"a port from 1 to {IPEndPoint.MaxPort}, as in {name} {{ 8443 {{ ... }} }}");
            else if (value is HoconSection own)
                ports[port] = read(new SettingsReader(key, own, Below(own, together), keys, journal));
            else if (SettingParsers.Switch(value, out var isOn) is null && !isOn)
                ports[port] = null;
            else
                journal.Refuse(key, value, "it is neither off nor a section", $"off, or {member} {{ ... }}");
        }

        return ports.ToImmutable();
    }

    /// <summary>
    /// Records a value that conflicts with others. Does nothing if one of them was already rejected, because a conflict with
    /// the default that replaced it is meaningless.
    /// </summary>
    public void Refuse(string name, string problem, string allowed, params string[] others)
    {
        if (!_refused.Contains(name) && !_refused.Overlaps(others))
        {
            journal.Refuse(Key(name), Written(name), problem + DescribeConflictingSettings(name, others), allowed);
        }
    }

    /// <summary>Whether a key is left to its default, for keys whose default depends on the fleet.</summary>
    public bool IsUnset(string name) => Written(name) == Default(name);

    /// <summary>Finishes the section and reports every key that was never read as unknown.</summary>
    public T Complete<T>(T settings)
    {
        foreach (var (name, value) in written.Members.Where(member => !_readKeys.Contains(member.Key)))
        {
            var hint = journal.IsFull ? string.Empty : keys.HintFor(Key(name), path);
            journal.Refuse(Key(name), value, "this key is unknown" + hint, journal.IsFull ? path : $"a key of {path}: {string.Join(", ", _readKeys)}");
        }

        return settings;
    }

    // A default is never wrong by itself, so name the user's settings that conflict with it.
    private string DescribeConflictingSettings(string name, string[] others) => Written(name) == Default(name)
        ? string.Concat(others
            .Select(other => (Name: other, Node: Written(other)))
            .Where(other => other.Node != Default(other.Name))
            .Select(other => $" (with {other.Name} = {SettingsJournal.Display(Key(other.Name), other.Node)} from {other.Node.Origin})"))
        : string.Empty;

    // A port inherits the default in place of a rejected value.
    private HoconSection Below(HoconSection own, string[] together) => reference with
    {
        Members = reference.Members.SetItems(_readKeys
            .Where(name => !_refused.Contains(name) && !(own.Members.ContainsKey(together[0]) && together.Contains(name)))
            .Select(name => KeyValuePair.Create(name, Written(name)))),
    };

    // In a file, the parser refuses them, and double quotes around them show that they are meant.
    private static string? WhyQuoted(HoconNode node) =>
        node is HoconScalar { Origin.Line: 0, Text: ['\'', .., '\''] or ['[', '\'', ..] } ? "the single quotes would be a part of the value" : null;

    private string Key(string name) => $"{path}.{name}";

    // A null value means the default, as does a key that is missing after its section was set to null.
    private HoconNode Written(string name) => written.Members.GetValueOrDefault(name) is { } value and not HoconNull ? value : Default(name);

    private HoconNode Default(string name) =>
        reference.Members.GetValueOrDefault(name) ?? throw new InvalidOperationException($"reference.hocon lacks {Key(name)}.");

    private T Read<T>(string name, string allowed, SettingParser<T> parse, Func<T, T, bool>? equal = null, Func<HoconNode, T, string?>? meaning = null)
    {
        _readKeys.Add(name);
        if (parse(Default(name), out var fallback) is { } broken)
        {
            throw new InvalidOperationException($"reference.hocon: {Key(name)}: {broken}.");
        }

        var node = Written(name);
        if ((parse(node, out var value) ?? WhyQuoted(node)) is { } problem)
        {
            _refused.Add(name);
            journal.Refuse(Key(name), node, problem, allowed);
            return fallback;
        }

        if (!(equal ?? EqualityComparer<T>.Default.Equals)(value, fallback))
        {
            journal.Change(Key(name)[(KnownKeys.Root.Length + 1)..], node, Default(name), meaning?.Invoke(node, value));
        }

        return value;
    }
}

/// <summary>Collects the errors of a configuration and the settings that differ from their defaults.</summary>
internal sealed class SettingsJournal
{
    // One typo can turn every line of a file into an error.
    private const int MaxErrors = 50;

    private readonly ImmutableArray<ConfigurationError>.Builder _errors = ImmutableArray.CreateBuilder<ConfigurationError>();
    private readonly ImmutableArray<ChangedSetting>.Builder _changed = ImmutableArray.CreateBuilder<ChangedSetting>();

    private readonly List<string> _unused = [];
    private int _refused;

    /// <summary>Whether a standalone node may be without a client port, because it is inside an application.</summary>
    public bool NeedsNoPort { get; set; }

    /// <summary>Whether the id is the default of an application's single instance.</summary>
    public bool HasSingleNode { get; set; }

    /// <inheritdoc cref="NodeSettings.NeedsDataDirectory"/>
    public bool NeedsDataDirectory { get; set; }

    public SettingPaths Paths { get; set; } = SettingPaths.WithoutFile;

    public ImmutableArray<ChangedSetting> Changed => _changed.ToImmutable();

    /// <summary>Variables that no substitution uses, each with its location.</summary>
    public IReadOnlyList<string> Unused => _unused;

    /// <summary>Whether further errors are only counted, so that they need no explanation.</summary>
    public bool IsFull => _refused >= MaxErrors;

    public void Refuse(string key, HoconNode? written, string problem, string allowed)
    {
        _refused++;
        if (_refused > MaxErrors)
            return;
        _errors.Add(new ConfigurationError(
            written?.Origin.ToString() ?? "configuration",
            SettingText.Short(key),
            written is HoconSection or null ? null : SettingText.Short(Display(key, written)),
            SettingText.Short(problem),
            allowed));
    }

    /// <summary>Records a changed setting. <paramref name="meaning"/> explains an ambiguous value.</summary>
    public void Change(string key, HoconNode written, HoconNode reference, string? meaning = null) =>
        _changed.Add(new ChangedSetting(
            key, meaning is null ? Display(key, written) : $"{written.Display} ({meaning})", reference.Display, written.Origin.ToString()));

    public void LeaveUnused(string name, HoconNode written) => _unused.Add($"{SettingText.Short(name)} ({written.Origin})");

    /// <exception cref="ConfigurationException">An error was recorded.</exception>
    public void ThrowIfRefused()
    {
        if (_errors.Count > 0)
        {
            if (_refused > MaxErrors)
                _errors.Add(new ConfigurationError("configuration", string.Empty, null, $"there are {_refused - MaxErrors} more errors", string.Empty));
            throw new ConfigurationException(_errors.ToImmutable());
        }
    }

    /// <summary>Returns a value as it was written, unless it is a secret.</summary>
    public static string Display(string key, HoconNode written) =>
        PostgreSqlSettings.IsSecret(key.Length > 0 ? key : written.Origin.ToString()) ? PostgreSqlSettings.Hidden : written.Display;
}
