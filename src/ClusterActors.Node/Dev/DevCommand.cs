using System.CommandLine;
using System.ComponentModel;
using System.Globalization;
using System.Runtime.InteropServices;
using ClusterActors.Actors.Configuration;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Dev;

/// <summary><c>dev [--workers N] [--handler NAME | --project PATH] [--set key=value]...</c>: runs a fleet on this machine.</summary>
internal static class DevCommand
{
    public static Command Create(OperatorConsole console)
    {
        var workers = new Option<int?>("--workers", "-w")
        {
            Description = $"Number of workers, 1 to {DevLayout.MaxWorkers}. The default is 2, or 3 instances with --project.",
            HelpName = "N",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (!int.TryParse(text, CultureInfo.InvariantCulture, out var count) || count is < 1 or > DevLayout.MaxWorkers)
                    result.AddError($"--workers '{text}' must be a whole number from 1 to {DevLayout.MaxWorkers}.");
                return count;
            },
        };
        var handler = new Option<string>("--handler")
        {
            Description = "Handler of the workers: chat, store, data, echo, broadcast, or your own, as in \"Shop.Greeter, path/to/Shop.dll\".",
            HelpName = "NAME",
            DefaultValueFactory = _ => "chat",
        };
        var set = RunCommand.SetOption();
        set.Description = "A setting for all nodes, as in worker.threads=4. You can repeat this option.";
        var randomPorts = new Option<bool>("--random-ports") { Description = "Use random ports even if the usual ones are free." };
        var verbose = new Option<bool>("--verbose") { Description = "Show the whole log of every node, not only errors." };
        var project = new Option<string>("--project")
        {
            Description = "Build your web project, and run instances of it behind one address. Give its file or directory. launchSettings.json is "
                + "not read, and changed code needs a new start.",
            HelpName = "PATH",
        };
        var noBuild = new Option<bool>("--no-build") { Description = "With --project: run the result of the last build." };
        var port = new Option<int?>("--port", "-p")
        {
            Description = $"With --project: the port of that address. The default is {DevFront.UsualPort}, or a free port if it is in use.",
            HelpName = "N",
            CustomParser = result => DashboardCommand.ParsePort(result),
        };
        var tour = new Command("tour", "Show and check every duty on such a fleet, with its log lines. Then stop the fleet, and exit with 1 if a step failed.")
        {
            set, randomPorts, verbose,
        };
        var command = new Command("dev", "Run a fleet on this machine with temporary data, until Ctrl-C. Its terminal accepts the other commands, and 'tour'.")
        {
            workers, handler, project, noBuild, port, set, randomPorts, verbose, tour, CreateChild(console),
        };
        command.Validators.Add(result =>
        {
            bool Has(Option option) => result.GetResult(option) is { Implicit: false };
            if (Has(project) && Has(handler))
                result.AddError("--project and --handler exclude each other.");
            if (!Has(project) && (Has(noBuild) || Has(port)))
                result.AddError("--no-build and --port need --project.");
        });
        command.SetAction(Run);
        tour.SetAction(Run);
        return command;

        Task<int> Run(ParseResult parsed, CancellationToken cancellation)
        {
            var (path, sets) = (parsed.GetValue(project), parsed.GetValue(set) ?? []);
            if (path is null)
                sets = [$"worker.handler={parsed.GetValue(handler)}", .. sets];
            var options = new DevOptions(parsed.GetValue(workers) ?? (path is null ? 2 : 3), sets, parsed.GetValue(randomPorts), parsed.GetValue(verbose))
            {
                Project = path,
                Builds = !parsed.GetValue(noBuild),
                Port = parsed.GetValue(port),
                Tours = parsed.CommandResult.Command == tour,
            };
            return RunAsync(options, console, cancellation);
        }
    }

    private static async Task<int> RunAsync(DevOptions options, OperatorConsole console, CancellationToken cancellation)
    {
        // Unlike other commands, this one also survives a second signal, because it must delete the data.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        PosixSignalRegistration StopOn(PosixSignal signal) => PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            stop.Cancel();
        });
        using PosixSignalRegistration interrupt = StopOn(PosixSignal.SIGINT), terminate = StopOn(PosixSignal.SIGTERM), hangUp = StopOn(PosixSignal.SIGHUP);
        using var background = DevInput.AllowBackground();
        var prompt = DevInput.CreatePrompt(console);
        if (prompt is not null)
            console = console with { Print = prompt.PrintAbove };
        string? data = null;
        try
        {
            data = Directory.CreateTempSubdirectory("clusteractors-dev-").FullName;
            if (options.Project is null)
                return await new DevFleet(DevLayout.Create(options, data), console, options, prompt).RunAsync(stop.Token);
            var layout = DevLayout.Create(options, data, await DevProject.BuildAsync(options.Project, options.Builds, data, console, stop.Token));
            await using var front = new DevFront(layout, options, console);
            await front.StartAsync(stop.Token);
            return await new DevFleet(layout, console, options, prompt, front).RunAsync(stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCodes.Success;
        }
        catch (DevException failure)
        {
            console.WriteError(failure.Message);
            return failure.ExitCode;
        }
        catch (ConfigurationException invalid)
        {
            foreach (var error in invalid.Errors)
                console.WriteError(error.Sentence);
            return ExitCodes.Configuration;
        }
        catch (Exception failure) when (data is null && failure is IOException or UnauthorizedAccessException)
        {
            console.WriteError($"Cannot create a directory in {Path.GetTempPath()}: {failure.Message}");
            return ExitCodes.NotUsable;
        }
        catch (Win32Exception failure)
        {
            console.WriteError($"Cannot start a node: {failure.Message}");
            return ExitCodes.Failed;
        }
        finally
        {
            if (data is not null)
                Delete(data, console);
        }
    }

    /// <summary>
    /// The hidden command <c>dev node</c> runs in each child process. The parent holds the child's standard input:
    /// a byte stops the node. The end of the input means that the parent was killed, so the child also deletes the data.
    /// </summary>
    private static Command CreateChild(OperatorConsole console)
    {
        var set = RunCommand.SetOption();
        var command = new Command("node") { set };
        command.Hidden = true;
        command.SetAction(async (parsed, cancellation) =>
        {
            var orphaned = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            new Thread(() => orphaned.SetResult(Console.OpenStandardInput().ReadByte() < 0)) { IsBackground = true }.Start();
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var run = NodeRunner.RunAsync(
                new RunOptions(null, parsed.GetValue(set) ?? []) { Handler = DevChatHandler.For, ToleratesEnvironment = true }, stop.Token);
            await Task.WhenAny(run, orphaned.Task);
            await stop.CancelAsync();
            var exitCode = await run;
            if (orphaned.Task.IsCompleted && await orphaned.Task && Environment.GetEnvironmentVariable(DevNode.DataVariable) is { } data)
                Delete(data, console);
            return exitCode;
        });
        return command;
    }

    /// <summary>Deletes the files in the temporary directory that match a pattern.</summary>
    public static void DeleteTemporary(string pattern, OperatorConsole console)
    {
        try
        {
            foreach (var file in Directory.GetFiles(Path.GetTempPath(), pattern))
                File.Delete(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            console.WriteError($"Cannot delete {pattern} in {Path.GetTempPath()}: {failure.Message}");
        }
    }

    /// <summary>Deletes a directory if it exists. Returns false after it has printed an error.</summary>
    public static bool Delete(string directory, OperatorConsole console)
    {
        try
        {
            if (Directory.Exists(directory))
                Directory.Delete(directory, recursive: true);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            console.WriteError($"Cannot delete {directory}: {failure.Message}");
            return false;
        }
    }
}

/// <summary>The options of <c>dev</c>.</summary>
internal sealed record DevOptions(int Workers, IReadOnlyList<string> Sets, bool RandomPorts, bool Verbose)
{
    /// <summary>The path of the user's project; null to run a handler.</summary>
    public string? Project { get; init; }

    public bool Builds { get; init; } = true;

    /// <summary>The port of the balancer, if the user chose one.</summary>
    public int? Port { get; init; }

    /// <summary>Whether to run the tour once the fleet is ready, and then exit.</summary>
    public bool Tours { get; init; }
}

/// <summary><c>dev</c> cannot start. The message is for the user.</summary>
internal sealed class DevException(int exitCode, string message) : Exception(message)
{
    public int ExitCode => exitCode;
}
