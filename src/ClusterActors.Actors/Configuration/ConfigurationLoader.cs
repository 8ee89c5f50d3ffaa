using Akka.Configuration;
using ClusterActors.Actors.Configuration.Hocon;
using Microsoft.Extensions.Configuration;

namespace ClusterActors.Actors.Configuration;

/// <summary>Layers reference.hocon, a file and <c>--set</c>, the later over the earlier, and reads the settings of a node.</summary>
public static class ConfigurationLoader
{
    private const string ReferenceName = "reference.hocon";
    private const string ReferenceResource = "ClusterActors.reference.hocon";

    /// <summary>Reads the configuration of a node.</summary>
    /// <param name="file">HOCON file, <see langword="null"/> for the defaults alone. <c>include "name"</c> in it is relative to it. It must set something.</param>
    /// <param name="sets">Values that lie over the file: <c>key=value</c>, the key below <c>clusterActors</c> or with the prefix
    /// <c>clusterActors.</c> or <c>akka.</c>.</param>
    /// <exception cref="ConfigurationException">There are mistakes; all of them are in it.</exception>
    public static LoadedConfiguration Load(string? file, IReadOnlyList<string> sets) =>
        Load(file, sets, Environment.GetEnvironmentVariable, MachineNames.Own);

    /// <summary>Reads the configuration of a node from that of a .NET host: section <c>ClusterActors</c>, with the keys of reference.hocon.</summary>
    /// <param name="configuration">That of the host, such as <c>builder.Configuration</c>: <c>"ClusterActors": { "port": [9090] }</c> in appsettings.json, or
    /// <c>ClusterActors__port__0=9090</c> in the environment.</param>
    /// <exception cref="ConfigurationException">There are mistakes; all of them are in it.</exception>
    public static LoadedConfiguration Load(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var reference = Reference();
        var section = HostSettings.ToSection(configuration, KnownKeys.Root, (HoconSection)reference.Members[KnownKeys.Root]);
        var written = Reading(() => HoconResolver.Resolve(reference.With([KnownKeys.Root], section), Environment.GetEnvironmentVariable));
        return Read(written, reference, MachineNames.Own, new SettingsJournal(), new HashSet<string>());
    }

    internal static LoadedConfiguration Load(
        string? file, IReadOnlyList<string> sets, Func<string, string?> environment, string machineName)
    {
        ArgumentNullException.ThrowIfNull(sets);
        var journal = new SettingsJournal();
        var reference = Reference();
        var files = new HoconFiles();
        var read = file is null ? null : Reading(() => files.Read(file));
        var written = read is null ? reference : reference.Under(read);
        foreach (var set in sets)
        {
            written = SetOption.Apply(set, written, journal);
        }

        var resolved = Reading(() => HoconResolver.Resolve(written, environment));
        var loaded = Read(resolved, reference, machineName, journal, files.Mentioned);

        // With the defaults a node is a manager, which nobody wants of a file that was cut short.
        return read is null || read.Members.ContainsKey(KnownKeys.Root) || read.Members.ContainsKey(KnownKeys.Akka) ? loaded : throw Refusal(
            file!, "nothing is set in this file, as in one that was cut short; to start with the defaults name no file, or write clusterActors { }");
    }

    internal static NodeSettings Read(Config config, string source) =>
        Reading(() =>
        {
            var reference = Reference();
            var written = reference.Under(AkkaConfigConversion.ToSection(config, source));
            return Read(written, reference, MachineNames.Own, new SettingsJournal(), new HashSet<string>()).Settings;
        });

    private static LoadedConfiguration Read(
        HoconSection written, HoconSection reference, string machineName, SettingsJournal journal, IReadOnlySet<string> mentioned)
    {
        var settings = NodeSettingsReader.Read(written, reference, machineName, journal, mentioned);
        journal.ThrowIfRefused();
        return new LoadedConfiguration(
            settings,
            written.Members.GetValueOrDefault(KnownKeys.Akka) is HoconSection akka
                ? AkkaConfigConversion.ToConfig(HoconSection.Empty(akka.Origin).With([KnownKeys.Akka], akka))
                : Config.Empty);
    }

    private static HoconSection Reference()
    {
        using var resource = typeof(ConfigurationLoader).Assembly.GetManifestResourceStream(ReferenceResource)
            ?? throw new InvalidOperationException($"The assembly lacks {ReferenceResource}.");
        using var reader = new StreamReader(resource);
        return HoconParser.Parse(reader.ReadToEnd(), ReferenceName, HoconSurroundings.None);
    }

    private static T Reading<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (HoconSyntaxException mistake)
        {
            throw Refusal(mistake.Origin.ToString(), mistake.Message);
        }
    }

    private static ConfigurationException Refusal(string source, string problem) =>
        new([new ConfigurationError(source, string.Empty, null, problem, string.Empty)]);
}

/// <summary>A configuration that was read and found good.</summary>
/// <param name="Settings">Section <c>clusterActors</c>.</param>
/// <param name="Akka">Section <c>akka</c> for the actor system, empty when none was written.</param>
public sealed record LoadedConfiguration(NodeSettings Settings, Config Akka);

/// <summary>One mistake in a configuration.</summary>
/// <param name="Source">Where it stands: a file and its line, <c>--set key=value</c>, or the name the caller gave.</param>
/// <param name="Key">Full key, such as <c>clusterActors.worker.threads</c>; empty when the text itself cannot be read.</param>
/// <param name="Value">The value as written; <see langword="null"/> when the mistake is not in a value.</param>
/// <param name="Problem">What is wrong with it.</param>
/// <param name="Allowed">What is allowed instead; empty when <paramref name="Problem"/> says it.</param>
public sealed record ConfigurationError(string Source, string Key, string? Value, string Problem, string Allowed)
{
    /// <summary>The mistake as one sentence for the operator.</summary>
    public string Sentence
    {
        get
        {
            var what = Key.Length == 0 || Value is null ? Key : $"{Key} = {Value}";
            var where = what.Length == 0 ? Source : $"{Source}: {what}";
            return Allowed.Length == 0 ? $"{where}: {Problem}." : $"{where}: {Problem}; allowed is {Allowed}.";
        }
    }

    /// <inheritdoc/>
    public override string ToString() => Sentence;
}

/// <summary>The configuration has mistakes, all of which are named; the node does not start (exit code 2).</summary>
/// <param name="errors">The mistakes, at least one.</param>
public sealed class ConfigurationException(IReadOnlyList<ConfigurationError> errors)
    : Exception(string.Join(Environment.NewLine, errors))
{
    /// <summary>Every mistake that was found.</summary>
    public IReadOnlyList<ConfigurationError> Errors { get; } = errors;
}
