using System.CommandLine;
using ClusterActors.Actors.Configuration;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator;

/// <summary><c>[run] [--config FILE] [--set key=value]...</c>: runs a node until it is stopped.</summary>
internal sealed class RunCommand
{
    private readonly Option<string?> _config = new("--config", "-c") { Description = "HOCON file whose settings override the defaults.", HelpName = "FILE" };
    private readonly Option<string[]> _set = SetOption();
    private readonly Command _run = new("run", "Run a node. This is the default command.");

    /// <summary>Adds <c>run</c> to the root, and makes it the default command.</summary>
    public void AddTo(RootCommand root, Func<RunOptions, CancellationToken, Task<int>> runNode)
    {
        root.Add(_run);
        foreach (var command in new[] { root, _run })
        {
            command.Options.Add(_config);
            command.Options.Add(_set);
            command.SetAction((parsed, cancellation) =>
                runNode(new RunOptions(parsed.GetValue(_config), parsed.GetValue(_set) ?? []), cancellation));
        }
    }

    /// <summary>Returns an option of <c>run</c> that precedes another command and would be ignored.</summary>
    public string? Misplaced(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        if (command is RootCommand || command == _run)
            return null;
        return parsed.GetResult(_config) is { Implicit: false } ? _config.Name
            : parsed.GetResult(_set) is { Implicit: false } ? _set.Name
            : null;
    }

    public static Option<string[]> SetOption() => new("--set", "-s")
    {
        Description = "Override one setting, for example worker.threads=4. You can repeat this option.",
        HelpName = "key=value",
    };
}

/// <summary><c>check-config FILE [--set key=value]...</c>: prints a summary of a configuration, or all its errors.</summary>
internal static class CheckConfigCommand
{
    public static Command Create(OperatorConsole console)
    {
        var file = new Argument<string>("FILE") { Description = "The HOCON file to check." };
        var set = RunCommand.SetOption();
        var command = new Command("check-config", "Validate a configuration file without starting a node.") { file, set };
        command.SetAction(parsed => Check(parsed.GetRequiredValue(file), parsed.GetValue(set) ?? [], console));
        return command;
    }

    private static int Check(string file, IReadOnlyList<string> sets, OperatorConsole console)
    {
        try
        {
            foreach (var line in ConfigurationSummary.Describe(ConfigurationLoader.Load(file, sets).Settings))
                console.WriteLine(line);
            return ExitCodes.Left;
        }
        catch (ConfigurationException failure)
        {
            foreach (var error in failure.Errors)
                console.WriteError(error.Sentence);
            return ExitCodes.Configuration;
        }
    }
}
