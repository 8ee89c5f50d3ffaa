using Akka.Configuration;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Configuration.Hocon;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Actors.Configuration;

/// <summary>Loads a node's settings. A file overrides reference.hocon, and <c>--set</c> overrides both.</summary>
public static class ConfigurationLoader
{
    private const string ReferenceName = "reference.hocon";
    private const string ReferenceResource = "ClusterActors.reference.hocon";

    /// <summary>Reads the configuration of a node.</summary>
    /// <param name="file">A HOCON file that is not empty, or <see langword="null"/> for the defaults. Includes and the relative
    /// paths in it start at its directory.</param>
    /// <param name="sets">Overrides of the form <c>key=value</c>. A key is relative to <c>clusterActors</c>, or starts with
    /// <c>clusterActors.</c> or <c>akka.</c>.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid. The exception lists all errors.</exception>
    public static LoadedConfiguration Load(string? file, IReadOnlyList<string> sets) =>
        ConfigurationSource.Open(() => Load(file, sets, Environment.GetEnvironmentVariable, MachineNames.Own));

    /// <summary>
    /// Reads the section <c>ClusterActors</c> of a .NET host's configuration. It has the keys of reference.hocon.
    /// </summary>
    /// <param name="configuration">For example <c>builder.Configuration</c>, with <c>"ClusterActors": { "port": [9090] }</c> in
    /// appsettings.json or <c>ClusterActors__port__0=9090</c> in the environment.</param>
    /// <exception cref="ConfigurationException">The configuration is invalid. The exception lists all errors.</exception>
    public static LoadedConfiguration Load(IConfiguration configuration) => Load(configuration, static (section, _, _) => section);

    /// <summary>Reads the section of a host, and lets <paramref name="adjust"/> change it, given that of reference.hocon.</summary>
    internal static LoadedConfiguration Load(IConfiguration configuration, Func<HoconSection, HoconSection, SettingsJournal, HoconSection> adjust)
    {
        ArgumentNullException.ThrowIfNull(configuration);

        // A provider that watches its file drops all values when the file is malformed. Reload throws instead.
        return ConfigurationSource.Open(LoadSection, refresh: () => (configuration as IConfigurationRoot)?.Reload());

        LoadedConfiguration LoadSection()
        {
            var (reference, journal) = (Reference(), new SettingsJournal());
            var defaults = (HoconSection)reference.Members[KnownKeys.Root];
            var section = adjust(HostSettings.ToSection(configuration, KnownKeys.Root, defaults), defaults, journal);
            var written = Reading(() => HoconResolver.Resolve(AkkaSection.Assign(reference, section), Environment.GetEnvironmentVariable));
            return Read(written, reference, MachineNames.Own, journal, new HashSet<string>());
        }
    }

    internal static LoadedConfiguration Load(
        string? file,
        IReadOnlyList<string> sets,
        Func<string, string?> environment,
        string machineName,
        IReadOnlyDictionary<string, string>? variables = null,
        bool readsVariables = true)
    {
        ArgumentNullException.ThrowIfNull(sets);
        var journal = new SettingsJournal();
        var reference = Reference();
        var files = new HoconFiles();
        var read = file is null ? null : Reading(() => files.Read(file));
        var written = read is null ? reference : reference.Under(read);
        if (file is not null)
            journal.Paths = SettingPaths.Of(file);
        if (variables is not null && readsVariables)
            written = EnvironmentSettings.Apply(variables, written, reference, journal);
        else if (variables is not null)
            EnvironmentSettings.RefuseUnread(variables, files.ReferencedRoots, journal);
        foreach (var set in sets)
        {
            written = SetOption.Apply(set, written, journal);
        }

        var resolved = Reading(() => HoconResolver.Resolve(written, environment));
        var loaded = Read(resolved, reference, machineName, journal, files.ReferencedRoots, environment);

        // A truncated file must not start a manager, which is the default role.
        return read is null || read.Members.ContainsKey(KnownKeys.Root) || read.Members.ContainsKey(KnownKeys.Akka) ? loaded : throw Refusal(
            file!, "the file contains no settings and may be truncated; to use the defaults, omit the file or write clusterActors { }");
    }

    private static LoadedConfiguration Read(
        HoconSection written,
        HoconSection reference,
        string machineName,
        SettingsJournal journal,
        IReadOnlySet<string> mentioned,
        Func<string, string?>? environment = null)
    {
        var settings = NodeSettingsReader.Read(written, reference, machineName, journal, mentioned, environment ?? Environment.GetEnvironmentVariable);
        journal.ThrowIfRefused();
        if (written.Members.GetValueOrDefault(KnownKeys.Akka) is not HoconSection akka)
            return new LoadedConfiguration(settings, Config.Empty);
        var root = HoconSection.Empty(akka.Origin).With([KnownKeys.Akka], akka);
        return new LoadedConfiguration(settings with { AkkaSection = root }, AkkaConfigConversion.ToConfig(root));
    }

    private static HoconSection Reference()
    {
        using var resource = typeof(ConfigurationLoader).Assembly.GetManifestResourceStream(ReferenceResource)
            ?? throw new InvalidOperationException($"The assembly lacks {ReferenceResource}.");
        using var reader = new StreamReader(resource);
        return HoconParser.Parse(reader.ReadToEnd(), ReferenceName, HoconContext.None);
    }

    private static T Reading<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (HoconSyntaxException error)
        {
            throw Refusal(error.Origin.ToString(), error.Message);
        }
    }

    private static ConfigurationException Refusal(string source, string problem) =>
        new([new ConfigurationError(source, string.Empty, null, problem, string.Empty)]);
}

/// <summary>A validated configuration, which you pass to <c>AddClusterActors</c>.</summary>
public sealed record LoadedConfiguration
{
    internal LoadedConfiguration(NodeSettings settings, Config akka) => (Settings, Akka) = (settings, akka);

    /// <summary>The section <c>clusterActors</c>.</summary>
    internal NodeSettings Settings { get; init; }

    /// <summary>The section <c>akka</c> for the actor system; empty if there is none.</summary>
    internal Config Akka { get; init; }

    internal void Deconstruct(out NodeSettings settings, out Config akka) => (settings, akka) = (Settings, Akka);
}

/// <summary>One error in a configuration.</summary>
/// <param name="Source">The location: a file and line, <c>--set key=value</c>, or the name that the caller gave.</param>
/// <param name="Key">The full key, such as <c>clusterActors.worker.threads</c>; empty if the text cannot be parsed.</param>
/// <param name="Value">The value as written; <see langword="null"/> if the error is not in a value.</param>
/// <param name="Problem">What is wrong.</param>
/// <param name="Allowed">What is expected instead; empty if <paramref name="Problem"/> includes that.</param>
public sealed record ConfigurationError(string Source, string Key, string? Value, string Problem, string Allowed)
{
    /// <summary>The error as one human-readable sentence.</summary>
    public string Sentence
    {
        get
        {
            var what = Key.Length == 0 || Value is null ? Key : $"{Key} = {Value}";
            var where = what.Length == 0 ? Source : $"{Source}: {what}";
            return Allowed.Length == 0 ? $"{where}: {Problem}." : $"{where}: {Problem}; expected {Allowed}.";
        }
    }

    /// <inheritdoc/>
    public override string ToString() => Sentence;
}

/// <summary>The configuration is invalid, so the node does not start (exit code 2).</summary>
/// <param name="errors">The errors, at least one.</param>
public sealed class ConfigurationException(IReadOnlyList<ConfigurationError> errors)
    : Exception(string.Join(Environment.NewLine, errors))
{
    /// <summary>All errors that were found.</summary>
    public IReadOnlyList<ConfigurationError> Errors { get; } = errors;
}
