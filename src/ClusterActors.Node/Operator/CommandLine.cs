using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using ClusterActors.Actors.Configuration;
using ClusterActors.Client;
using ClusterActors.Node.Dev;
using ClusterActors.Node.Operator.Backups;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator;

/// <summary>The command line of the node: <c>run</c> and the operator's commands.</summary>
internal static class CommandLine
{
    private static readonly ParserConfiguration Parsing = new() { ResponseFileTokenReplacer = null };

    /// <summary>Does what the arguments say.</summary>
    /// <param name="args">The arguments.</param>
    /// <param name="console">Where operator commands print.</param>
    /// <param name="runNode">Runs a node.</param>
    /// <param name="cancellation">Ctrl-C or SIGTERM.</param>
    /// <returns>One of <see cref="ExitCodes"/>.</returns>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> args,
        OperatorConsole console,
        Func<RunOptions, CancellationToken, Task<int>> runNode,
        CancellationToken cancellation)
    {
        var run = new RunCommand();
        var parsed = Parse(Tree(run, console, runNode), args);
        if (parsed.Action is ParseErrorAction)
            return Misused(parsed, console, Misspelling.Explain(parsed));
        if (run.Misplaced(parsed) is { } option)
            return Misused(parsed, console, [$"{option} is for run, not for {parsed.CommandResult.Command.Name}."]);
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
            console.WriteError(failure.Message);
            return ExitCodes.Failed;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return ExitCodes.Failed;
        }
        catch (OutputFailedException failure)
        {
            console.WriteError($"The output cannot be written: {failure.Message.TrimEnd('.')}.");
            return ExitCodes.Failed;
        }
        catch (NobodyReadsException)
        {
            return ExitCodes.Failed;
        }
    }

    /// <summary>Reads the arguments; <c>help drain</c>, <c>backup help</c> and <c>version</c> are understood where they mean nothing else.</summary>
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

    private static RootCommand Tree(
        RunCommand run, OperatorConsole console, Func<RunOptions, CancellationToken, Task<int>> runNode)
    {
        var root = new RootCommand(
            "ClusterActors: a fleet of business servers and the managers that look after them. Without a command it runs a node.");
        run.AddTo(root, runNode);
        root.Add(DevCommand.Create(console));
        root.Add(CheckConfigCommand.Create(console));
        root.Add(StatusCommand.Create(console));
        root.Add(DashboardCommand.Create(console));
        root.Add(AllocateCommand.Create(console));
        root.Add(TryCommand.Create(console));
        root.Add(CommandCommand.Create(console));
        root.Add(DrainCommand.CreateDrain(console));
        root.Add(DrainCommand.CreateUndrain(console));
        root.Add(ClientsCommand.CreateList(console));
        root.Add(ClientsCommand.CreateDisconnect(console));
        root.Add(BackupCommand.Create(console));
        root.Add(ExchangeCommand.Create(console));
        root.Add(HandoverCommand.CreateHandover(console));
        root.Add(HandoverCommand.CreateTakeover(console));
        root.Add(ReadmitCommand.Create(console));
        root.Add(ForceAuthorityCommand.Create(console));
        return root;
    }

    private static int Misused(ParseResult parsed, OperatorConsole console, IEnumerable<string> sentences)
    {
        foreach (var sentence in sentences)
            console.WriteError(sentence);
        console.WriteError($"See {console.Program} {string.Concat(Path(parsed.CommandResult).Select(name => name + " "))}--help for what there is.");
        return ExitCodes.Configuration;
    }

    /// <summary>The names of a command and of those above it, without the root's.</summary>
    private static IEnumerable<string> Path(SymbolResult? result) => result is CommandResult { Command: not RootCommand } command
        ? Path(command.Parent).Append(command.Command.Name)
        : [];
}

/// <summary>Finds the command or option that was probably meant by one that does not exist.</summary>
internal static class Misspelling
{
    private const int ShortestBeginning = 3;

    /// <summary>What is wrong with a command line, in sentences. Where a slip explains it, what follows from that slip is left out.</summary>
    public static IReadOnlyList<string> Explain(ParseResult parsed)
    {
        var sentences = parsed.Errors.Select(error => (Plain: error.Message, Explained: Explain(error.Message, parsed))).ToList();
        var slips = sentences.Where(sentence => sentence.Plain != sentence.Explained).ToList();
        return [.. (slips.Count > 0 ? slips : sentences).Select(sentence => sentence.Explained)];
    }

    /// <summary>Adds to a sentence about something unknown what is perhaps meant.</summary>
    /// <param name="sentence">What is wrong, with the unknown word in it.</param>
    /// <param name="parsed">The command line.</param>
    public static string Explain(string sentence, ParseResult parsed)
    {
        var known = Options(parsed.CommandResult).ToHashSet(StringComparer.Ordinal);
        var unknown = parsed.UnmatchedTokens.Concat(parsed.Tokens.Select(token => token.Value).Where(word => IsOption(word) && !known.Contains(word)))
            .FirstOrDefault(word => sentence.Contains($"'{word}'", StringComparison.Ordinal) || sentence.Contains($" {word} ", StringComparison.Ordinal));
        return unknown is not null && Nearest(unknown, parsed.CommandResult) is { } near
            ? $"{sentence.TrimEnd('.')}, perhaps '{near}' is meant."
            : sentence;
    }

    private static string? Nearest(string unknown, CommandResult where)
    {
        if (IsOption(unknown))
            return Nearest(unknown, Options(where));
        var command = where.Command;
        return Nearest(unknown, command.Subcommands.Select(below => below.Name))
            ?? command.Subcommands.SelectMany(below => below.Subcommands.Select(last => (last.Name, Path: $"{below.Name} {last.Name}")))
                .FirstOrDefault(known => known.Name == unknown).Path;
    }

    private static string? Nearest(string unknown, IEnumerable<string> known) => known
        .Select(name => (Name: name, Slips: EditDistance.Between(name, unknown)))
        .Where(near => near.Slips <= Math.Max(1, unknown.TrimStart('-').Length / 3) || IsBeginning(unknown, near.Name))
        .OrderBy(near => near.Slips)
        .FirstOrDefault().Name;

    private static bool IsBeginning(string unknown, string name) =>
        unknown.TrimStart('-').Length >= ShortestBeginning && name.StartsWith(unknown, StringComparison.OrdinalIgnoreCase);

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

/// <summary>Has the operator type a word before something is done that cannot be taken back.</summary>
internal static class TypedWord
{
    /// <summary>Asks.</summary>
    /// <param name="console">Where to ask.</param>
    /// <param name="word">What is to be typed.</param>
    /// <param name="otherwise">What to do where there is no terminal, as the end of a sentence.</param>
    /// <param name="cancellation">Ctrl-C.</param>
    /// <returns>Why it must not be done, in a sentence; <see langword="null"/> when the word was typed.</returns>
    public static async Task<string?> AskAsync(OperatorConsole console, string word, string otherwise, CancellationToken cancellation)
    {
        if (console.In is not { } input)
            return $"Nothing was done: there is no terminal to ask at; {otherwise}.";
        console.WriteError($"Type {word} to go on:");
        var answer = await input.ReadLineAsync(cancellation).AsTask().WaitAsync(cancellation);
        return answer?.Trim() == word ? null : "Nothing was done.";
    }
}
