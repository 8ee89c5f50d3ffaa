using System.Collections;
using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using System.Text.RegularExpressions;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Node.Tests.Operator;

/// <summary>Renders the command tree as the Markdown of the command-line reference.</summary>
internal static partial class CommandLineReference
{
    private const string Introduction = """
        # Command line

        <!-- Generated from src/ClusterActors.Node by CommandLineReferenceSpecs. Do not edit. To regenerate it, run:
        CLUSTERACTORS_UPDATE_DOCS=1 dotnet test tests/ClusterActors.Node.Tests --filter CommandLineReferenceSpecs -->

        `clusteractors` runs a node and operates a running fleet. This page lists every command with its arguments and options.
        Without a command, `clusteractors` acts as `clusteractors run`.

        ```sh
        clusteractors --config node.hocon
        clusteractors status --manager 10.0.0.1:9292 --watch
        ```

        Add `--help` to any command to print its help. `clusteractors --version` prints the version.
        """;

    // Commands that connect to a manager share these options, so the page lists them once.
    private static readonly Option[] Shared = SharedOptions();

    public static string Render(RootCommand root)
    {
        var commands = Below([root]).ToList();
        string[] blocks =
        [
            Introduction.ReplaceLineEndings("\n"),
            string.Join('\n', commands.Where(path => path.Length == 2).Select(Summary)),
            "## Connection options",
            "The commands that connect to a manager share these options.",
            string.Join('\n', Shared.Select(Item)),
            .. commands.SelectMany(Section),
        ];
        return string.Join("\n\n", blocks) + "\n";
    }

    private static Option[] SharedOptions()
    {
        var command = new Command("shared");
        new OperatorOptions().AddTo(command);
        return [.. command.Options];
    }

    /// <summary>Returns the path from the root to each command below the given one, depth first.</summary>
    private static IEnumerable<Command[]> Below(Command[] path) =>
        path[^1].Subcommands.Where(command => !command.Hidden).SelectMany(command => Below([.. path, command]).Prepend([.. path, command]));

    private static string Name(Command[] path) => string.Join(' ', path.Skip(1).Select(command => command.Name));

    private static IEnumerable<string> Section(Command[] path)
    {
        var options = path[^1].Options.Concat(path[..^1].SelectMany(parent => parent.Options).Where(option => option.Recursive))
            .Where(option => option is not (HelpOption or { Hidden: true })).ToList();
        var shared = Shared.Where(common => options.Any(option => IsSame(option, common))).ToList();
        var own = options.Where(option => !shared.Any(common => IsSame(option, common))).ToList();
        var arguments = path.SelectMany(command => command.Arguments).Where(argument => !argument.Hidden).ToList();

        yield return $"{new string('#', path.Length)} {Name(path)}";
        yield return Prose(path[^1].Description);
        yield return $"```text\n{Usage(path, options)}\n```";
        if (arguments.Count + own.Count > 0)
            yield return string.Join('\n', arguments.Select(Item).Concat(own.Select(Item)));
        if (shared.Count > 0)
        {
            var missing = Shared.Except(shared).Select(option => $"`{option.Name}`").ToList();
            yield return $"Accepts the [connection options](#connection-options){(missing.Count == 0 ? "" : $", except their {string.Join(" and ", missing)}")}.";
        }
    }

    private static bool IsSame(Option one, Option other) => one.Name == other.Name && one.Description == other.Description;

    private static string Usage(Command[] path, List<Option> options)
    {
        var words = new List<string> { Banner.ProgramName };
        foreach (var command in path.Skip(1))
            words.AddRange([command.Name, .. command.Arguments.Select(argument => IsRequired(argument) ? argument.Name : $"[{argument.Name}]")]);
        if (path[^1].Subcommands.Count > 0)
            words.Add("<command>");
        words.AddRange(options.Where(option => option.Required).Select(option => option.Name + Value(option)));
        if (options.Any(option => !option.Required))
            words.Add("[options]");
        return string.Join(' ', words);
    }

    private static bool IsRequired(Argument argument) => argument.Arity.MinimumNumberOfValues > 0 && !argument.HasDefaultValue;

    private static string Value(Option option) => option.ValueType == typeof(bool) ? "" : $" <{option.HelpName ?? option.Name.TrimStart('-')}>";

    private static string Summary(Command[] path) => $"- [`{Name(path)}`](#{Name(path)}): {Prose(path[^1].Description?.Split(". ")[0].TrimEnd('.'))}.";

    private static string Item(Argument argument) => Item([argument.Name], argument.Description, argument.HasDefaultValue ? argument.GetDefaultValue() : null);

    // The default secret comes from the environment, so it must not be evaluated. Its description names the variable.
    private static string Item(Option option) => Item(
        option.Aliases.Order(StringComparer.Ordinal).Append(option.Name + Value(option)),
        option.Description,
        option.HasDefaultValue && option.ValueType != typeof(SharedSecret) ? option.GetDefaultValue() : null);

    private static string Item(IEnumerable<string> names, string? description, object? defaultValue) =>
        $"- {Code(names)}: {Prose(description)}{(Code(defaultValue) is { Length: > 0 } code ? $" Default: {code}." : "")}";

    private static string Code(object? value) => value switch
    {
        null or false => "",
        IEnumerable values and not string => string.Join(", ", values.Cast<object>().Select(Code)),
        _ => string.Create(CultureInfo.InvariantCulture, $"`{value}`"),
    };

    /// <summary>Formats the quoted commands, options and variables of a help text as code.</summary>
    private static string Prose(string? description) =>
        CodeWords().Replace(description ?? "", "`${code}`").Replace("<", "&lt;", StringComparison.Ordinal);

    [GeneratedRegex(@"(?<!\w)'(?<code>[^']+)'(?!\w)|(?<code>--[a-z][a-z-]*|CLUSTERACTORS_\w+)")]
    private static partial Regex CodeWords();
}
