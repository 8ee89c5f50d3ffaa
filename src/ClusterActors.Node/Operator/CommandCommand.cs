using System.CommandLine;
using System.CommandLine.Parsing;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary><c>command NODE add-workers 2</c> and similar: reconfigures a running worker (actions 2-5, 7, 8).</summary>
internal static class CommandCommand
{
    public static Command Create(OperatorConsole console)
    {
        var options = new OperatorOptions();
        var node = CommandTarget.Create(ArgumentArity.ZeroOrOne);
        var all = new Option<bool>("--all")
        {
            Description = "Send the command to every worker that is up or draining, instead of NODE. If one refuses, the others still execute it.",
            Recursive = true,
        };
        var seq = new Option<string?>("--seq")
        {
            Description = "Get the outcome of an earlier command whose reply was lost. The command is not executed twice. A worker remembers "
                + "1,000 commands for 10 minutes, until it restarts.",
            HelpName = "seq",
            Recursive = true,
        };
        var command = new Command(
            "command",
            "Change the threads, event loops, ports or log levels of a running worker. You cannot remove the last thread, event "
            + "loop or port.") { node, all, seq };
        options.AddTo(command, recursive: true);
        foreach (var verb in CommandVerbs.Create(RunAsync))
        {
            verb.Validators.Add(result =>
            {
                if (Validate(CommandTarget.TextOf(result.GetResult(node)), result.GetValue(all), result.GetValue(seq)) is { } error)
                    result.AddError(error);
            });
            command.Subcommands.Add(verb);
        }

        return command;

        async Task<int> RunAsync(ServerCommand what, ParseResult parsed, CancellationToken cancellation)
        {
            await using var call = new OperatorCall(options, parsed, console, cancellation);
            return call.Get(all)
                ? await new FleetCommand(() => options.Client(parsed, console), console, call.IsJson).RunAsync(what, cancellation)
                : await call.SendAsync(call.Get(node)!, what, call.Get(seq));
        }
    }

    private static string? Validate(string? node, bool all, string? seq)
    {
        if (all == node is not null)
            return all ? "Specify NODE or --all, not both." : "Specify a worker as NODE, or use --all.";

        // The parser does not validate the arguments of a parent command.
        if (node is not null && CommandTarget.Validate(node) is { } error)
            return error;
        if (seq is null)
            return null;
        return all
            ? "--seq identifies a single command and cannot be used with --all."
            : seq.Length is 0 or > Message.MaxSeqLength ? $"--seq must have 1 to {Message.MaxSeqLength} characters." : null;
    }
}

/// <summary>Creates and validates arguments that take a node id.</summary>
internal static class CommandTarget
{
    public static Argument<string?> Create(
        ArgumentArity arity, string description = "Node id of the worker, as shown by 'status'.", string name = "NODE") => new(name)
        {
            Description = description,
            Arity = arity,
            CustomParser = result => Parse(result, name),
        };

    /// <summary>Returns the argument without validating it, or null if it is missing.</summary>
    public static string? TextOf(ArgumentResult? result) => result is { Tokens: [var token, ..] } ? token.Value : null;

    /// <summary>Returns the error for an invalid node id, or null. <paramref name="name"/> is the argument or option.</summary>
    public static string? Validate(string node, string name = "NODE")
    {
        // Treat this as a mistyped option. Ids such as ---9292 stay valid: version 0.5 generated them for non-Latin host names.
        if (node is ['-', '-', var first, ..] && char.IsAsciiLetter(first))
            return $"Unknown option {node} for this command.";
        return CommandRequest.IsName(node)
            ? null
            : $"{name} '{node}' is not a valid node id. It must have 1 to {CommandRequest.MaxNameBytes} bytes and no control characters.";
    }

    public static string? Parse(ArgumentResult result, string name)
    {
        var node = TextOf(result);
        if (node is not null && Validate(node, name) is { } error)
            result.AddError(error);
        return node;
    }
}

/// <summary>The subcommands of <c>command</c>.</summary>
internal static class CommandVerbs
{
    public static IEnumerable<Command> Create(Func<ServerCommand, ParseResult, CancellationToken, Task<int>> run)
    {
        yield return Counted("add-workers", "Add worker threads.", count => new ServerCommand.AddThreads(count), run);
        yield return Counted(
            "remove-workers", "Remove worker threads. Each thread finishes its queued work first.", count => new ServerCommand.RemoveThreads(count), run);
        yield return Counted("add-reader-writers", "Add event loops (reader-writers).", count => new ServerCommand.AddReaderWriters(count), run);
        yield return Counted(
            "remove-reader-writers",
            "Remove event loops. Their connections move to the remaining loops.", count => new ServerCommand.RemoveReaderWriters(count), run);
        yield return OpenPort(run);
        yield return ClosePort(run);
        yield return LogLevel(run);
    }

    private static Command Counted(
        string word, string description, Func<int, ServerCommand> create, Func<ServerCommand, ParseResult, CancellationToken, Task<int>> run)
    {
        var count = Number("COUNT", "Number to add or remove, at least 1.", 1, int.MaxValue);
        var command = new Command(word, description) { count };
        command.SetAction((parsed, cancellation) => run(create(parsed.GetRequiredValue(count)), parsed, cancellation));
        return command;
    }

    private static Command OpenPort(Func<ServerCommand, ParseResult, CancellationToken, Task<int>> run)
    {
        var port = Number("PORT", "Port number, 1 to 65535.", 1, IPEndPoint.MaxPort);
        var command = new Command("open-port", "Open a client port.") { port };
        command.SetAction((parsed, cancellation) => run(new ServerCommand.OpenPort(parsed.GetRequiredValue(port)), parsed, cancellation));
        return command;
    }

    private static Command ClosePort(Func<ServerCommand, ParseResult, CancellationToken, Task<int>> run)
    {
        var port = Number("PORT", "Port number, 1 to 65535.", 1, IPEndPoint.MaxPort);
        var drain = new Option<int?>("--drain")
        {
            Description = "Ask the port's clients to leave, and disconnect the rest after this time. By default, they stay connected.",
            HelpName = "seconds",
            CustomParser = result => WholeNumber.Parse(result, "--drain", 0, int.MaxValue),
        };
        var command = new Command(
            "close-port",
            "Close a client port. A draining worker may close its last port, and 'undrain' does not reopen it.") { port, drain };
        command.SetAction((parsed, cancellation) =>
            run(new ServerCommand.ClosePort(parsed.GetRequiredValue(port), parsed.GetValue(drain)), parsed, cancellation));
        return command;
    }

    private static Command LogLevel(Func<ServerCommand, ParseResult, CancellationToken, Task<int>> run)
    {
        var part = CommandTarget.Create(ArgumentArity.ExactlyOne, "Component, as named after /user/ in the log, such as manager, gateway or backup.", "PART");
        var level = new Argument<PartLogLevel>("LEVEL")
        {
            Description = $"Minimum level to log: {PartLogLevelWords.All} (the level at startup).",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (PartLogLevelWords.FromWord(text) is { } known)
                    return known;
                result.AddError($"LEVEL '{text}' must be {PartLogLevelWords.All}.");
                return PartLogLevel.Configured;
            },
        };
        var command = new Command("log-level", "Set the log level of a component until the server stops.") { part, level };
        command.SetAction((parsed, cancellation) =>
            run(new ServerCommand.SetLogLevel(parsed.GetRequiredValue(part)!, parsed.GetRequiredValue(level)), parsed, cancellation));
        return command;
    }

    private static Argument<int> Number(string name, string description, int min, int max) => new(name)
    {
        Description = description,
        CustomParser = result => WholeNumber.Parse(result, name, min, max),
    };
}

/// <summary>Formats the outcome of a command as one line.</summary>
internal static class CommandLines
{
    /// <summary><c>worker-1  worker threads 2 -> 4  (12 ms)</c>, with the name padded to <paramref name="width"/>.</summary>
    public static string Of(CommandOutcome outcome, int width = 0)
    {
        var notes = new List<string>();
        if (outcome.Took is { } took)
            notes.Add(string.Create(CultureInfo.InvariantCulture, $"{took.TotalMilliseconds:#,0.##} ms"));
        if (outcome.Finishing > 0)
            notes.Add($"{HumanUnits.Count(outcome.Finishing)} still finishing their work");
        if (!outcome.IsKept)
            notes.Add("could not be saved to disk, so a restart reverts it");
        return Line(outcome.Node, DescribeOutcome(outcome), width) + (notes.Count == 0 ? "" : $"  ({string.Join("; ", notes)})");
    }

    /// <summary><c>worker-1  refused (port-in-use): port 9091 is taken  (manager 10.0.0.1:9292)</c>.</summary>
    public static string Of(string node, RequestRefusedException refusal) => $"{Of(node, refusal, 0)}  (manager {refusal.Manager})";

    /// <summary>Formats a refusal without the manager, for a list of workers.</summary>
    public static string Of(string node, RequestRefusedException refusal, int width) =>
        Line(node, $"refused ({refusal.Code}): {refusal.Reason.TrimEnd('.')}", width);

    public static string Line(string node, string words, int width) => $"{node.PadRight(width)}  {words}";

    /// <summary>Returns the title of a backup operation: <c>scrub</c>, <c>adoption of worker-1</c>.</summary>
    public static string TitleOf(ServerCommand.Backup order) =>
        (order.What == BackupOrder.Adopt ? "adoption" : order.What.ToString().ToLowerInvariant()) + (order.Origin is { } origin ? $" of {origin}" : "");

    private static string DescribeOutcome(CommandOutcome outcome) => outcome.Command switch
    {
        ServerCommand.AddThreads or ServerCommand.RemoveThreads => Change("worker threads", outcome),
        ServerCommand.AddReaderWriters or ServerCommand.RemoveReaderWriters => Change("reader-writers", outcome),
        ServerCommand.OpenPort or ServerCommand.ClosePort => Change("ports", outcome),
        ServerCommand.SetLogLevel(var part, _) => Change($"log level of {part}", outcome),
        ServerCommand.Backup order => $"{TitleOf(order)}: started",
        ServerCommand.Exchange(var to, _) => $"{to} replied: {outcome.Answer}",
        ServerCommand.SendEntries(var to, _, _) => $"sent {Counted(outcome.Entries ?? 0, "entry")} to {to}",
        ServerCommand.Decommission(var on) => on ? "decommission: started" : "accepts clients and data again",
        ServerCommand.MoveClients => Change("clients to move", outcome),
        ServerCommand.Drain(false) => "accepts clients again",
        ServerCommand.Disconnect => $"{Clients(outcome.Closed ?? 0)} disconnected",
        ServerCommand.Drain => outcome.Clients is { } clients ? $"draining, {Clients(clients)} left" : "draining",
        ServerCommand.ListClients => throw new UnreachableException("The reply to this command is a page of clients."),
    };

    /// <summary><c>1 client</c>, <c>2 clients</c>, <c>no client</c>.</summary>
    public static string Clients(long count) => Counted(count, "client");

    /// <summary><c>1 entry</c>, <c>2 entries</c>, <c>no entry</c>.</summary>
    public static string Entries(long count) => Counted(count, "entry");

    public static string Counted(long count, string what) => count switch
    {
        0 => $"no {what}",
        1 => $"1 {what}",
        _ when what.EndsWith("try", StringComparison.Ordinal) => $"{HumanUnits.Count(count)} {what[..^1]}ies",
        _ => $"{HumanUnits.Count(count)} {what}s",
    };

    private static string Change(string what, CommandOutcome outcome) => (outcome.Before, outcome.After) switch
    {
        (null, null) => $"{outcome.Command.ToWords()}: done",
        var (before, after) => $"{what} {Value(before)} -> {Value(after)}",
    };

    private static string Value(string? value) => value switch
    {
        null => HumanUnits.Unknown,
        "" => "none",
        _ => value,
    };
}
