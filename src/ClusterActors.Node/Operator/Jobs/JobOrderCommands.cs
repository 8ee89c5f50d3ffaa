using System.CommandLine;
using ClusterActors.Node.Run;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Operator.Jobs;

/// <summary><c>jobs (cancel | retry | drop) TYPE ID (KEY | --all)</c> and <c>jobs (run | pause | resume) SCHEDULE</c> (action 81).</summary>
internal static class JobOrderCommands
{
    public static Command[] Create(OperatorConsole console) =>
    [
        ForJobs(console, JobsOrder.Cancel, "Stop a job that is running, waiting or failing, and set it aside.", "Cancelled and set aside"),
        ForJobs(console, JobsOrder.Retry, "Run work that is set aside again, or a failing job now.", "Tried again"),
        ForJobs(console, JobsOrder.Drop, "Delete work that is set aside. For a room type that you have removed, use 'rooms delete'.", "Dropped"),
        ForSchedule(console, JobsOrder.Run, "Start a run of a schedule now. Its next time stays. This is refused during a run."),
        ForSchedule(console, JobsOrder.Pause, "Pause a schedule. A run in progress goes on."),
        ForSchedule(console, JobsOrder.Resume, "Resume a schedule. The times during the pause are skipped."),
    ];

    private static Command ForJobs(OperatorConsole console, JobsOrder order, string description, string outcome)
    {
        var type = new Argument<string>("TYPE") { Description = "The type of the room." };
        var id = new Argument<string>("ID") { Description = "The room's id." };
        var key = new Argument<string?>("KEY") { Description = "A key from 'jobs list', or the name of a job.", Arity = ArgumentArity.ZeroOrOne };
        var all = new Option<bool>("--all") { Description = "Select all work of the room to which the command applies." };
        var yes = new Option<bool>("--yes", "-y") { Description = "Skip the confirmation prompt." };
        var command = new Command(WireNames.Of(order), description) { type, id, key, all };
        if (order == JobsOrder.Drop)
            command.Add(yes);
        command.Validators.Add(result =>
        {
            var job = result.GetResult(key) is { Tokens: [var keyToken] } ? keyToken.Value : null;
            if (job is null != result.GetValue(all))
                result.AddError("Name either one job by its KEY, or all with --all.");
            else if (result.GetResult(type) is { Tokens: [var typeToken] } && result.GetResult(id) is { Tokens: [var idToken] })
                RoomsCommand.Validate(result, new JobsRequest { Order = order, Type = typeToken.Value, Id = idToken.Value, Key = job }.WhyNot());
        });
        return command.Runs(console, async call =>
        {
            var request = new JobsRequest { Order = order, Type = call.Get(type), Id = call.Get(id), Key = call.Get(key), By = console.By };
            if (order == JobsOrder.Drop && !call.Get(yes) && await ConfirmAsync(call, request) is { } no)
                return console.Fail(no);
            return await SendAsync(call, request, view => [$"{outcome}: {HumanUnits.Count(view.Count)}"]);
        });
    }

    private static Command ForSchedule(OperatorConsole console, JobsOrder order, string description)
    {
        var name = new Argument<string>("SCHEDULE") { Description = "The name of the schedule, from 'jobs list'." };
        var command = new Command(WireNames.Of(order), description) { name };
        command.Validators.Add(result =>
        {
            if (result.GetResult(name) is { Tokens: [var token] })
                RoomsCommand.Validate(result, new JobsRequest { Order = order, Schedule = token.Value }.WhyNot());
        });
        return command.Runs(console, call => SendAsync(
            call,
            new JobsRequest { Order = order, Schedule = call.Get(name), By = console.By },
            view => (view.Schedules ?? []).SelectMany(schedule => JobLines.Of(schedule, console.Time.GetUtcNow()))));
    }

    private static Task<string?> ConfirmAsync(OperatorCall call, JobsRequest request)
    {
        call.Console.WriteError($"{(request.Key is null ? "All set-aside work" : $"The work {request.Key}")} of {request.Type}/{request.Id} will be lost.");
        return Confirmation.AskAsync(call.Console, request.Type!, "use --yes to accept the loss", call.Cancellation);
    }

    private static async Task<int> SendAsync(OperatorCall call, JobsRequest request, Func<JobsView, IEnumerable<string>> describe)
    {
        var view = await call.Client.JobsAsync(request, call.Cancellation);
        if (call.IsJson)
        {
            call.Console.WriteLine(JsonLines.Serialize(view));
        }
        else if (view.Failure is null)
        {
            foreach (var line in describe(view))
                call.Console.WriteLine(line);
        }

        return view.Failure is { } failure ? call.Console.Fail(failure.Problem) : ExitCodes.Success;
    }
}
