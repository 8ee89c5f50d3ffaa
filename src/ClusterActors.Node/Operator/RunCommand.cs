using System.CommandLine;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Configuration;
using ClusterActors.Membership.Configuration;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator;

/// <summary><c>[run] [--config FILE] [--env] [--set key=value]...</c>: runs a node until it is stopped.</summary>
internal sealed class RunCommand
{
    private readonly SettingsOptions _settings = new();
    private readonly Command _run = new("run", "Run a node. This is the default command.");

    /// <summary>Adds <c>run</c> to the root, and makes it the default command.</summary>
    public void AddTo(RootCommand root, Func<RunOptions, CancellationToken, Task<int>> runNode)
    {
        root.Add(_run);
        foreach (var command in new[] { root, _run })
        {
            _settings.AddTo(command);
            command.SetAction((parsed, cancellation) => runNode(_settings.Read(parsed), cancellation));
        }
    }

    /// <summary>Returns an option of <c>run</c> that precedes another command and would be ignored.</summary>
    public string? Misplaced(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        return command is RootCommand || command == _run ? null : _settings.FirstGiven(parsed);
    }

    public static Option<string[]> SetOption() => new("--set", "-s")
    {
        Description = "Override one setting, for example worker.threads=4. You can repeat this option.",
        HelpName = "key=value",
    };

    public static Option<bool> EnvironmentOption() => new("--env")
    {
        Description = "Also read settings from environment variables such as ClusterActors__worker__threads. They override the file.",
    };
}

/// <summary>The options that name a node's settings.</summary>
internal sealed class SettingsOptions
{
    private readonly Option<string?> _config = new("--config", "-c") { Description = "HOCON file whose settings override the defaults.", HelpName = "FILE" };
    private readonly Option<string[]> _set = RunCommand.SetOption();
    private readonly Option<bool> _environment = RunCommand.EnvironmentOption();

    private Option[] All => [_config, _set, _environment];

    public void AddTo(Command command)
    {
        foreach (var option in All)
            command.Options.Add(option);
    }

    public RunOptions Read(ParseResult parsed) =>
        new(parsed.GetValue(_config), parsed.GetValue(_set) ?? []) { ReadsEnvironment = parsed.GetValue(_environment) };

    /// <summary>Returns the name of the first of these options that is on the command line, or null.</summary>
    public string? FirstGiven(ParseResult parsed) => All.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false })?.Name;
}

/// <summary><c>check-config FILE [--env] [--set key=value]...</c>: prints a summary of a configuration, or all its errors.</summary>
internal static class CheckConfigCommand
{
    public static Command Create(OperatorConsole console)
    {
        var file = new Argument<string>("FILE")
        {
            Description = "The HOCON file to check. Its akka.remote and akka.cluster are checked only if the node uses them.",
        };
        var set = RunCommand.SetOption();
        var environment = RunCommand.EnvironmentOption();
        var command = new Command("check-config", "Validate a configuration file without starting a node.") { file, set, environment };
        command.SetAction(parsed =>
            Check(new RunOptions(parsed.GetRequiredValue(file), parsed.GetValue(set) ?? []) { ReadsEnvironment = parsed.GetValue(environment) }, console));
        return command;
    }

    private static int Check(RunOptions options, OperatorConsole console)
    {
        try
        {
            var (settings, akka) = options.Load();
            if (ClientExposure.FindOpenData(settings) is { } open)
            {
                console.WriteError(open.Sentence);
                console.WriteError("To check the settings of an application that registers its hubs or its handler in code, add --set worker.handler=echo.");
                return ExitCodes.Configuration;
            }

            var hasOwnHandler = settings.RunsWorker && !BusinessHandlers.IsBuiltIn(settings.Worker.Handler);
            if (hasOwnHandler && LoadHandler(settings.Worker.Handler) is { } problem)
            {
                console.WriteError(problem);
                console.WriteError("To check the other settings on a machine without the handler, add --set worker.handler=echo.");
                return ExitCodes.Configuration;
            }

            var warnings = akka.IsEmpty ? [] : MemberSettings.Check(settings, akka, hasOwnHandler ? Akka.Configuration.Config.Empty : null);

            // The same settings are valid for an application that registers its hubs or its handler in code.
            if (settings is { RunsWorker: true, PostgreSql.IsOn: true, Worker.Handler: "data" })
            {
                const string NeedsDisk = "worker.handler = data, the default, needs a disk, so the program clusteractors cannot start with it on PostgreSQL. "
                    + "Set it to store or to your own handler, unless these are the settings of your own application";
                warnings = [.. warnings, NeedsDisk];
            }

            foreach (var line in ConfigurationSummary.Describe(settings).Concat(warnings.Select(warning => $"Warning: {warning}.")))
                console.WriteLine(line);
            return ExitCodes.Success;
        }
        catch (ConfigurationException failure)
        {
            foreach (var error in failure.Errors)
                console.WriteError(error.Sentence);
            return ExitCodes.Configuration;
        }
    }

    /// <summary>Loads the assembly of the user's handler, whose types Akka's settings may name.</summary>
    /// <returns>Null if the handler was found, otherwise the error that the start would report.</returns>
    private static string? LoadHandler(string handler)
    {
        try
        {
            _ = BusinessHandlers.FindWithServices(handler);
            return null;
        }
        catch (ArgumentException failure)
        {
            return failure.Message;
        }
    }
}
