using System.Collections;
using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using System.Text.RegularExpressions;
using ClusterActors.Node.Operator;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Node.Tests.Operator;

/// <summary>Renders the command tree as the Markdown of the command-line reference.</summary>
internal static partial class CommandLineReference
{
    private const string Introduction = """
        # Command line

        <!-- Generated from src/ClusterActors.Node and CommandLineReference.cs by CommandLineReferenceSpecs. Do not edit. To regenerate it, run:
        CLUSTERACTORS_UPDATE_DOCS=1 dotnet test tests/ClusterActors.Node.Tests --filter CommandLineReferenceSpecs -->

        `clusteractors` runs a node and operates a running fleet. Without a command, it acts as `clusteractors run`.
        `--help` prints the help of any command, and `--version` the version.
        """;

    // Details that would make --help too long, by command.
    private static readonly Dictionary<string, string> Notes = new()
    {
        ["dev"] = """
            In a script, wait for the line that starts with `ready: `. The command keeps running when its input is closed, and
            cleans up even after SIGKILL. If a node cannot start, it exits with that node's code. To keep a fleet's data, start each
            file `hocon/fleet-*.hocon` with `--config` instead.

            With `--project`, the instances run in `Development` unless you set another environment. Requests go to the ready
            instances in turn, but a SignalR connection stays with one. The header `X-ClusterActors-Instance` names it. On Windows,
            `stop` and `restart` kill the instance.
            """,
        ["reload"] = """
            It exits with 2 if a configuration has an error, and then no node changes. It exits with 1 if a node does not reply, and
            the others reload. In your own host, it reloads the whole `IConfiguration`. Akka.NET's own loggers never become more
            verbose than at the start.
            """,
        ["status"] = """
            Each manager keeps its 200 newest events in memory. On PostgreSQL, a new leader can lack earlier events. Section 4 of
            the [protocol](../../src/ClusterActors.Protocol/PROTOCOL.md) defines the fields of `--json`.
            """,
        ["drain"] = """
            The worker still accepts clients that were allocated earlier or connect directly to a client port.

            With `--over` or `--rate`, the oldest connections move first, and each has up to 10 seconds to finish its message.
            Nothing changes if the other workers have too little room. Ctrl-C stops the move, but a lost connection does not.
            """,
        ["can-stop"] = """
            Writes can still pause with `backup.whenShort = refuse`, or if a second of three workers is down.
            """,
        ["backup import"] = """
            Entries get new versions and keep their expiry time. Expired entries are skipped.

            A key with another value in the fleet is a *collision*. Schedules and Data Protection keys are not. Neither is a room
            that was only read or was deleted, unless it has subscribers, undelivered calls or keys. Without `--overwrite`, a value
            that is written during the import is never replaced.

            With `--overwrite` and a file that has rooms, all rooms stop first. Nothing is written if they do not stop within
            `--wait`, which counts as at least 45 seconds. If a worker joins, restarts or loses contact, the writing starts over,
            and fails the third time.
            """,
        ["jobs retry"] = """
            A set-aside job has to wait while its room has an active job of the same name. A job that was set aside for crashes is
            set aside again after one more.
            """,
    };

    // Commands that connect to a manager share these options, so the page lists them once.
    private static readonly Option[] Shared = SharedOptions();

    public static string Render(RootCommand root)
    {
        var commands = Below([root]).ToList();
        Assert.Empty(Notes.Keys.Except(commands.Select(Name)));
        var unconnected = commands.Where(path => path[^1].Action is not null && !OptionsOf(path).Any(IsShared));
        string[] blocks =
        [
            Introduction.ReplaceLineEndings("\n"),
            $"Commands:\n{string.Join(",\n", commands.Where(path => path.Length == 2).Select(Link))}.",
            "## Connection options",
            $"All commands accept these options, except {string.Join(", ", unconnected.Select(Link))}. Some have their own `--timeout`.",
            string.Join('\n', Shared.Select(Item)),
            .. commands.SelectMany(path => Section(path, commands)),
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

    private static string Link(Command[] path) => $"[`{Name(path)}`](#{Name(path).Replace(' ', '-')})";

    private static List<Option> OptionsOf(Command[] path) =>
    [
        .. path[^1].Options.Concat(path[..^1].SelectMany(parent => parent.Options).Where(option => option.Recursive))
            .Where(option => option is not (HelpOption or { Hidden: true })),
    ];

    private static IEnumerable<string> Section(Command[] path, List<Command[]> commands)
    {
        // Only the first command that has an argument or option describes it.
        var described = ItemsOf(path).ToLookup(item => commands.First(other => ItemsOf(other).Contains(item)));
        string[] items =
        [
            .. described[path].Select(item => item.Text),
            .. described.Where(group => group.Key != path).Select(group => $"- {Code(group.Select(item => item.Name))}: See {Link(group.Key)}."),
        ];
        var usage = Usage(path);

        yield return $"{new string('#', path.Length)} {Name(path)}";
        yield return (usage == Name(path) ? "" : $"`{usage}`\n\n") + Prose(path[^1].Description);
        if (items.Length > 0)
            yield return string.Join('\n', items);
        if (Notes.TryGetValue(Name(path), out var note))
            yield return note.ReplaceLineEndings("\n");
    }

    private static IEnumerable<(string Name, string Text)> ItemsOf(Command[] path) =>
    [
        .. path[^1].Arguments.Where(argument => !argument.Hidden).Select(argument => (argument.Name, Item(argument))),
        .. OptionsOf(path).Where(option => !IsShared(option)).Select(option => (option.Name, Item(option))),
    ];

    private static bool IsShared(Option option) => Shared.Any(common => IsSame(option, common));

    private static bool IsSame(Option one, Option other) => one.Name == other.Name && one.Description == other.Description;

    private static string Usage(Command[] path)
    {
        var words = new List<string>();
        foreach (var command in path.Skip(1))
            words.AddRange([command.Name, .. command.Arguments.Select(argument => IsRequired(argument) ? argument.Name : $"[{argument.Name}]")]);
        words.AddRange(OptionsOf(path).Where(option => option.Required).Select(option => option.Name + Value(option)));
        return string.Join(' ', words);
    }

    private static bool IsRequired(Argument argument) => argument.Arity.MinimumNumberOfValues > 0 && !argument.HasDefaultValue;

    private static string Value(Option option) => option.ValueType == typeof(bool) ? "" : $" <{option.HelpName ?? option.Name.TrimStart('-')}>";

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
