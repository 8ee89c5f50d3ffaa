using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using ClusterActors.Client;
using ClusterActors.Core.Configuration;
using ClusterActors.Node.Dev;
using ClusterActors.Node.Operator.Backups;
using ClusterActors.Node.Operator.Inventory;
using ClusterActors.Node.Operator.Jobs;
using ClusterActors.Node.Operator.Kubernetes;
using ClusterActors.Node.Operator.Rollouts;
using ClusterActors.Node.Operator.Setup;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator;

/// <summary>Parses and runs the command line: <c>run</c> and the operator commands.</summary>
internal static class CommandLine
{
    private static readonly ParserConfiguration Parsing = new() { ResponseFileTokenReplacer = null };

    /// <summary>Runs the command that the arguments name, and returns one of <see cref="ExitCodes"/>.</summary>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> args,
        OperatorConsole console,
        Func<RunOptions, CancellationToken, Task<int>> runNode,
        CancellationToken cancellation)
    {
        var run = new RunCommand();
        var parsed = Parse(Tree(run, console, runNode), args);
        if (parsed.Action is ParseErrorAction)
            return ReportUsageError(parsed, console, Misspelling.Explain(parsed));
        if (run.Misplaced(parsed) is { } option)
            return ReportUsageError(parsed, console, [$"{option} applies to run, not to {parsed.CommandResult.Command.Name}."]);
        var invocation = new InvocationConfiguration
        {
            Output = console.Out.Profile.Out.Writer,
            Error = console.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        };
        try
        {
            return await parsed.InvokeAsync(invocation, cancellation);
        }
        catch (FleetException failure)
        {
            return console.Fail(failure.Message);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return ExitCodes.Failed;
        }
        catch (OutputFailedException failure)
        {
            return console.Fail($"Cannot write the output: {failure.Message.TrimEnd('.')}.");
        }
        catch (OutputClosedException)
        {
            return ExitCodes.Failed;
        }
    }

    /// <summary>
    /// Parses the arguments. Accepts <c>help drain</c>, <c>backup help</c> and <c>version</c> if they have no other meaning.
    /// </summary>
    private static ParseResult Parse(RootCommand root, IReadOnlyList<string> args)
    {
        var parsed = root.Parse(args, Parsing);
        if (parsed.Action is not ParseErrorAction)
            return parsed;
        return args.ToArray() switch
        {
            ["version" or "-v" or "-V"] => root.Parse(["--version"], Parsing),
            ["help", .. var path] when root.Parse(path, Parsing) is { UnmatchedTokens.Count: > 0 } unknown => unknown,
            ["help", .. var path] => root.Parse([.. path, "--help"], Parsing),
            [.. var path, "help"] => root.Parse([.. path, "--help"], Parsing),
            _ => parsed,
        };
    }

    internal static RootCommand Tree(
        RunCommand run, OperatorConsole console, Func<RunOptions, CancellationToken, Task<int>> runNode)
    {
        var root = new RootCommand(
            "Run and operate ClusterActors, a clustered WebSocket and TCP server. Without a command, it runs a node.");
        run.AddTo(root, runNode);
        root.Add(DevCommand.Create(console));
        root.Add(InitCommand.Create(console));
        root.Add(TokenCommand.Create(console));
        root.Add(CheckConfigCommand.Create(console));
        root.Add(ReloadCommand.Create(console));
        root.Add(HealthCommand.Create(console));
        root.Add(StatusCommand.Create(console));
        root.Add(DashboardCommand.Create(console));
        root.Add(AllocateCommand.Create(console));
        root.Add(TryCommand.Create(console));
        root.Add(CommandCommand.Create(console));
        root.Add(DrainCommand.CreateDrain(console));
        root.Add(DrainCommand.CreateUndrain(console));
        root.Add(RebalanceCommand.Create(console));
        root.Add(RolloutCommand.Create(console));
        root.Add(DecommissionCommand.Create(console));
        root.Add(CanStopCommand.Create(console));
        root.Add(KubernetesCommand.Create(console));
        root.Add(ClientsCommand.CreateList(console));
        root.Add(ClientsCommand.CreateDisconnect(console));
        root.Add(SendCommand.Create(console));
        root.Add(BackupCommand.Create(console));
        root.Add(LocateCommand.Create(console));
        root.Add(RoomsCommand.Create(console));
        root.Add(JobsCommand.Create(console));
        root.Add(ProjectionsCommand.Create(console));
        root.Add(ExchangeCommand.Create(console));
        root.Add(HandoverCommand.CreateHandover(console));
        root.Add(HandoverCommand.CreateTakeover(console));
        root.Add(BootstrapCommand.Create(console));
        root.Add(VotersCommand.Create(console));
        root.Add(ReadmitCommand.Create(console));
        root.Add(ForceAuthorityCommand.Create(console));
        return root;
    }

    private static int ReportUsageError(ParseResult parsed, OperatorConsole console, IEnumerable<string> sentences)
    {
        foreach (var sentence in sentences)
            console.WriteError(sentence);
        console.WriteError($"Run '{Banner.ProgramName} {string.Concat(Path(parsed.CommandResult).Select(name => name + " "))}--help' for usage.");
        return ExitCodes.Configuration;
    }

    /// <summary>Returns the names of a command and its parents, without the root.</summary>
    private static IEnumerable<string> Path(SymbolResult? result) => result is CommandResult { Command: not RootCommand } command
        ? Path(command.Parent).Append(command.Command.Name)
        : [];
}

/// <summary>Suggests the closest command or option for a mistyped one.</summary>
internal static class Misspelling
{
    private const int MinPrefixLength = 3;

    /// <summary>Returns the parse errors. If a typo explains one of them, the errors that follow from it are left out.</summary>
    public static IReadOnlyList<string> Explain(ParseResult parsed)
    {
        var sentences = parsed.Errors.Select(error => (Plain: error.Message, Explained: Explain(error.Message, parsed))).ToList();
        var typos = sentences.Where(sentence => sentence.Plain != sentence.Explained).ToList();
        return [.. (typos.Count > 0 ? typos : sentences).Select(sentence => sentence.Explained)];
    }

    /// <summary>Appends a suggestion to an error that quotes an unknown word.</summary>
    public static string Explain(string sentence, ParseResult parsed)
    {
        var known = Options(parsed.CommandResult).ToHashSet(StringComparer.Ordinal);
        var unknown = parsed.UnmatchedTokens.Concat(parsed.Tokens.Select(token => token.Value).Where(word => IsOption(word) && !known.Contains(word)))
            .FirstOrDefault(word => sentence.Contains($"'{word}'", StringComparison.Ordinal) || sentence.Contains($" {word} ", StringComparison.Ordinal));
        return unknown is not null && Nearest(unknown, parsed.CommandResult) is { } near
            ? $"{sentence.TrimEnd('.')}. Did you mean '{near}'?"
            : sentence;
    }

    private static string? Nearest(string unknown, CommandResult where)
    {
        // A known word in the wrong place is no typo.
        var command = where.Command;
        if (Options(where).Concat(command.Subcommands.Select(below => below.Name)).Contains(unknown))
            return null;
        if (IsOption(unknown))
            return Nearest(unknown, Options(where));
        return Nearest(unknown, command.Subcommands.Select(below => below.Name))
            ?? command.Subcommands.SelectMany(below => below.Subcommands.Select(last => (last.Name, Path: $"{below.Name} {last.Name}")))
                .FirstOrDefault(known => known.Name == unknown).Path;
    }

    private static string? Nearest(string unknown, IEnumerable<string> known) => known
        .Select(name => (Name: name, Slips: EditDistance.Between(name, unknown)))
        .Where(near => near.Slips <= Math.Max(1, unknown.TrimStart('-').Length / 3) || IsPrefix(unknown, near.Name))
        .OrderBy(near => near.Slips)
        .FirstOrDefault().Name;

    private static bool IsPrefix(string unknown, string name) =>
        unknown.TrimStart('-').Length >= MinPrefixLength && name.StartsWith(unknown, StringComparison.OrdinalIgnoreCase);

    private static IEnumerable<string> Options(CommandResult where)
    {
        for (SymbolResult? at = where; at is not null; at = at.Parent)
        {
            foreach (var option in at is CommandResult { Command: var command } ? command.Options : [])
            {
                if (at == where || option.Recursive)
                    yield return option.Name;
            }
        }
    }

    private static bool IsOption(string word) => word.StartsWith("--", StringComparison.Ordinal);
}

/// <summary>Asks the operator to type a word before an irreversible action.</summary>
internal static class Confirmation
{
    /// <summary>Returns null if the operator confirmed, otherwise the message to print.</summary>
    /// <remarks><paramref name="otherwise"/> ends the message that is returned when there is no terminal.</remarks>
    public static async Task<string?> AskAsync(OperatorConsole console, string word, string otherwise, CancellationToken cancellation)
    {
        if (console.In is not { } input)
            return $"Cancelled: there is no terminal for the confirmation; {otherwise}.";
        console.WriteError($"Type {word} to continue:");
        var answer = await input.ReadLineAsync(cancellation).AsTask().WaitAsync(cancellation);
        return answer?.Trim() == word ? null : "Cancelled. Nothing was changed.";
    }
}
