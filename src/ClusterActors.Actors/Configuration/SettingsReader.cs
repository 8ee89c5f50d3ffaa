using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using ClusterActors.Actors.Configuration.Hocon;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Actors.Configuration;

/// <summary>
/// Reads the values of one section. A value that is refused is noted and its default taken, so that one reading finds every
/// mistake; what was never asked for is an unknown key.
/// </summary>
/// <param name="path">Name of the section from the root, such as <c>clusterActors.worker</c>.</param>
/// <param name="written">The section in effect, which lies over <paramref name="reference"/>.</param>
/// <param name="reference">The section in reference.hocon: where all defaults are.</param>
/// <param name="keys">Every known key, for suggestions.</param>
/// <param name="journal">Takes mistakes and changes.</param>
internal sealed class SettingsReader(
    string path, HoconSection written, HoconSection reference, KnownKeys keys, SettingsJournal journal)
{
    private readonly HashSet<string> _asked = new(StringComparer.Ordinal);
    private readonly HashSet<string> _refused = new(StringComparer.Ordinal);

    public SettingsReader Section(string name)
    {
        _asked.Add(name);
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
        Read(name, $"a time from {SettingText.Of(min)} to {SettingText.Of(max)}", SettingParsers.Time(min, max));

    public TimeSpan? TimeOrOff(string name, TimeSpan min, TimeSpan max) =>
        Read(name, $"a time from {SettingText.Of(min)} to {SettingText.Of(max)}, or off", SettingParsers.TimeOrOff(min, max));

    public int Size(string name, int min, int max) =>
        Read(name, $"a size from {SettingText.Of(min)} to {SettingText.Of(max)}", SettingParsers.Size(min, max), meaning: SettingParsers.Meaning);

    public bool OnOff(string name) => Read<bool>(name, "off or on", SettingParsers.Switch);

    public bool ZeroOrOne(string name) => Read<bool>(name, "0 or 1", SettingParsers.Switch);

    public T Choice<T>(string name, params (string Name, T Value)[] choices) =>
        Read(name, SettingText.OneOf(choices.Select(choice => choice.Name)), SettingParsers.Choice(choices));

    public string Text(string name, string allowed, Func<string, bool> accepts) =>
        Read(name, allowed, SettingParsers.Text(accepts));

    /// <summary>The name of a file with a page; empty for on, <see langword="null"/> for off.</summary>
    public string? Page(string name) => Read<string?>(name, "off, on for the page of handler chat, or the name of an html file of yours", SettingParsers.Page);

    /// <summary>A secret in a file, so that it is neither in the configuration nor in what is printed of it; null where no file is named.</summary>
    public SharedSecret? Secret(string name, string allowed) =>
        Read<SharedSecret?>(name, allowed, SettingParsers.Secret);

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
    /// Reads a section in which single ports say otherwise than this one, each under its number: with a section like this one, or off. What it does not say is as here.
    /// To be called when everything else of this section is read.
    /// </summary>
    /// <param name="name">The section.</param>
    /// <param name="together">Settings that belong to the first of them: a port that has that of its own takes none of the others from here.</param>
    /// <param name="read">Reads one.</param>
    /// <returns>What was read by port; <see langword="null"/> for off.</returns>
    public ImmutableSortedDictionary<int, T?> PerPort<T>(string name, string[] together, Func<SettingsReader, T?> read)
        where T : class
    {
        _asked.Add(name);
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
                journal.Refuse(key, value, "this is no port", $"a port from 1 to {IPEndPoint.MaxPort}, as in {name} {{ 8443 {{ ... }} }}");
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
    /// Notes a value that does not go with others. Silent when one of them was refused already: a combination with the
    /// default that took its place says nothing.
    /// </summary>
    public void Refuse(string name, string problem, string allowed, params string[] others)
    {
        if (!_refused.Contains(name) && !_refused.Overlaps(others))
        {
            journal.Refuse(Key(name), Written(name), problem + Blame(name, others), allowed);
        }
    }

    /// <summary>Ends the section: what is in it and was never asked for is unknown.</summary>
    public T Complete<T>(T settings)
    {
        foreach (var (name, value) in written.Members.Where(member => !_asked.Contains(member.Key)))
        {
            var hint = !journal.IsFull && keys.Nearest(Key(name), path) is { } near ? $", perhaps {near} is meant" : string.Empty;
            journal.Refuse(Key(name), value, "this key is unknown" + hint, journal.IsFull ? path : $"in {path}: {string.Join(", ", _asked)}");
        }

        return settings;
    }

    // A default is never wrong by itself: what was written and does not go with it is.
    private string Blame(string name, string[] others) => Written(name) == Default(name)
        ? string.Concat(others
            .Select(other => (Name: other, Node: Written(other)))
            .Where(other => other.Node != Default(other.Name))
            .Select(other => $" (with {other.Name} = {other.Node.Display} from {other.Node.Origin})"))
        : string.Empty;

    // What was refused here has its default there.
    private HoconSection Below(HoconSection own, string[] together) => reference with
    {
        Members = reference.Members.SetItems(_asked
            .Where(name => !_refused.Contains(name) && !(own.Members.ContainsKey(together[0]) && together.Contains(name)))
            .Select(name => KeyValuePair.Create(name, Written(name)))),
    };

    private string Key(string name) => $"{path}.{name}";

    // What is null, or was and got only some of its members back, has its default.
    private HoconNode Written(string name) => written.Members.GetValueOrDefault(name) is { } value and not HoconNull ? value : Default(name);

    private HoconNode Default(string name) =>
        reference.Members.GetValueOrDefault(name) ?? throw new InvalidOperationException($"reference.hocon lacks {Key(name)}.");

    private T Read<T>(string name, string allowed, SettingParser<T> parse, Func<T, T, bool>? equal = null, Func<HoconNode, T, string?>? meaning = null)
    {
        _asked.Add(name);
        if (parse(Default(name), out var fallback) is { } broken)
        {
            throw new InvalidOperationException($"reference.hocon: {Key(name)}: {broken}.");
        }

        var node = Written(name);
        if (parse(node, out var value) is { } problem)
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

/// <summary>What reading one configuration brought to light: every mistake, and every setting that is not at its default.</summary>
internal sealed class SettingsJournal
{
    // Nobody reads more at once, and one slip can make every line of a file a mistake.
    private const int MaxErrors = 50;

    private readonly ImmutableArray<ConfigurationError>.Builder _errors = ImmutableArray.CreateBuilder<ConfigurationError>();
    private readonly ImmutableArray<ChangedSetting>.Builder _changed = ImmutableArray.CreateBuilder<ChangedSetting>();

    private readonly List<string> _unused = [];
    private int _refused;

    public ImmutableArray<ChangedSetting> Changed => _changed.ToImmutable();

    /// <summary>Variables that no substitution refers to, each with its place.</summary>
    public IReadOnlyList<string> Unused => _unused;

    /// <summary>Whether a further mistake is only counted, so that its reason need not be found.</summary>
    public bool IsFull => _refused >= MaxErrors;

    public void Refuse(string key, HoconNode? written, string problem, string allowed)
    {
        _refused++;
        if (_refused > MaxErrors)
            return;
        _errors.Add(new ConfigurationError(
            written?.Origin.ToString() ?? "configuration",
            SettingText.Short(key),
            written is HoconSection or null ? null : SettingText.Short(written.Display),
            SettingText.Short(problem),
            allowed));
    }

    /// <param name="key">The setting.</param>
    /// <param name="written">What is written.</param>
    /// <param name="reference">Its default.</param>
    /// <param name="meaning">What that comes to, where it does not say so itself.</param>
    public void Change(string key, HoconNode written, HoconNode reference, string? meaning = null) =>
        _changed.Add(new ChangedSetting(
            key, meaning is null ? written.Display : $"{written.Display} ({meaning})", reference.Display, written.Origin.ToString()));

    public void LeaveUnused(string name, HoconNode written) => _unused.Add($"{SettingText.Short(name)} ({written.Origin})");

    /// <exception cref="ConfigurationException">There was a mistake.</exception>
    public void ThrowIfRefused()
    {
        if (_errors.Count > 0)
        {
            if (_refused > MaxErrors)
                _errors.Add(new ConfigurationError("configuration", string.Empty, null, $"there are {_refused - MaxErrors} more mistakes", string.Empty));
            throw new ConfigurationException(_errors.ToImmutable());
        }
    }
}
