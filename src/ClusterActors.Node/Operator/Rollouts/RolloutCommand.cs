using System.CommandLine;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator.Rollouts;

/// <summary><c>rollout [options] -- COMMAND...</c>: restarts every node of a fleet, one at a time.</summary>
internal static class RolloutCommand
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    public static Command Create(OperatorConsole console)
    {
        var pace = new MoveOptions("each worker's clients", hasDefault: true);
        var words = new Argument<string[]>("COMMAND")
        {
            Description = "After --, the program that restarts one node, and its arguments. {node} and {host} are replaced. No shell is used.",
            Arity = ArgumentArity.OneOrMore,
        };
        var timeout = DurationOption.Create("--timeout", "Maximum time for the restart command, and for each wait. Default: 5m.");
        var skip = new Option<string[]>("--skip") { Description = "Neither restart this node nor wait for it. You can repeat this option.", HelpName = "NODE" };
        var resume = new Option<DateTimeOffset?>("--resume")
        {
            Description = "Leave out the nodes that have started since this time. A rollout that stops prints the value.",
            HelpName = "TIME",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (!DateTimeOffset.TryParseExact(text, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                    || time > console.Time.GetUtcNow())
                    result.AddError($"--resume '{text}' must be a past time in UTC, such as 2026-01-31T14:05:00Z.");
                return time;
            },
        };
        var force = new Option<bool>("--force")
        {
            Description = "Restart a node even if 'can-stop' fails or its clients have nowhere to go, as with one manager or one worker.",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Print the order and the commands, and change nothing." };
        var command = new Command(
            "rollout", "Restart every node, one at a time and the leader last, while the fleet keeps serving.") { words, timeout, skip, resume, force, dryRun };
        pace.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetValue(words) is [var program, ..] given && RestartCommand.WhyInvalid(program, given) is { } reason)
                result.AddError(reason);
        });
        return command.Runs(console, async call =>
        {
            var since = call.Get(resume) ?? console.Time.GetUtcNow();
            var settings = new RolloutOptions(
                new RestartCommand(call.Get(words)!), pace.Read(call.Parsed), call.Get(timeout) ?? TimeSpan.FromMinutes(5))
            {
                Skipped = call.Get(skip) ?? [],
                ResumesAfter = call.Get(resume) is null ? null : console.Time.GetUtcNow() - since,
                IsForced = call.Get(force),
                IsJson = call.IsJson,
            };
            var view = await call.Client.ViewAsync(call.Cancellation);

            // The given manager will restart too.
            ManagerClient Connect(IReadOnlyList<ServerAddress> managers) => new(managers, call.Settings, console.Time);
            await using var client = Connect([.. call.Client.Managers.Union(RolloutRules.Nodes(view).Select(node => node.Manager).OfType<ServerAddress>())]);
            var rollout = new Rollout(client, manager => Connect([manager]), console, settings);
            try
            {
                await rollout.RunAsync(view, call.Get(dryRun), call.Cancellation);
                return ExitCodes.Success;
            }
            catch (Exception failure) when (failure is RolloutException or FleetException or OperationCanceledException)
            {
                console.WriteError($"The rollout stopped: {(failure is OperationCanceledException ? "it was interrupted" : failure.Message.TrimEnd('.'))}.");

                // The printed time is rounded down, which can only leave out a node that started in that second.
                if (rollout.HasRestarted)
                    console.WriteError($"To continue, repeat the command with --resume {since.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}");
                return ExitCodes.Failed;
            }
        }, withTimeout: false);
    }
}

/// <summary>The operator's choices for a rollout.</summary>
/// <param name="Restart">Restarts one node.</param>
/// <param name="Pace">How fast each worker's clients move.</param>
/// <param name="Timeout">The limit for the restart command, and for each wait.</param>
internal sealed record RolloutOptions(RestartCommand Restart, MovePace Pace, TimeSpan Timeout)
{
    public IReadOnlyList<string> Skipped { get; init; } = [];

    /// <summary>How long ago the rollout that this one continues began, or null.</summary>
    public TimeSpan? ResumesAfter { get; init; }

    public bool IsForced { get; init; }

    public bool IsJson { get; init; }
}

/// <summary>A rollout cannot continue. The message has no final period.</summary>
internal sealed class RolloutException(string message) : Exception(message);
