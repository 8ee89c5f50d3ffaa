using System.CommandLine;
using ClusterActors.Node.Run;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Operator.Jobs;

/// <summary><c>jobs [list] [--state STATE] [--type TYPE] [--count N] [--after NEXT]</c> lists schedules and jobs (action 81).</summary>
internal static class JobsCommand
{
    private const int MaxCount = 10_000;

    public static Command Create(OperatorConsole console)
    {
        var jobs = Listing("jobs", "List and control the jobs and schedules of the fleet. Without a command, it lists them.", console);
        jobs.Add(Listing("list", "List the schedules, the jobs, and the one-way calls and alarms that are set aside. No room is started.", console));
        foreach (var order in JobOrderCommands.Create(console))
            jobs.Add(order);

        // The options of the listing would be ignored, and an order would go to the default manager.
        foreach (var command in jobs.Subcommands)
        {
            command.Validators.Add(result =>
            {
                if (jobs.Options.FirstOrDefault(option => result.GetResult(option) is { Implicit: false }) is { } early)
                    result.AddError($"Put {early.Name} after '{command.Name}'.");
            });
        }

        return jobs;
    }

    private static Command Listing(string name, string description, OperatorConsole console)
    {
        var state = new Option<JobState?>("--state")
        {
            Description = $"List only the jobs that are {JobsRequest.States}.",
            HelpName = "STATE",
            CustomParser = result =>
            {
                var parsed = WireNames.Parse<JobState>(result.Tokens[0].Value);
                if (parsed is null)
                    result.AddError($"--state '{result.Tokens[0].Value}' must be {JobsRequest.States}.");
                return parsed;
            },
        };
        var type = new Option<string?>("--type") { Description = "List only the jobs of this room type.", HelpName = "TYPE" };
        var count = new Option<int>("--count", "-n")
        {
            Description = "Number of jobs after which the list ends. The jobs of one room stay together. With 0, only the schedules are listed.",
            HelpName = "N",
            CustomParser = result => WholeNumber.Parse(result, "--count", 0, MaxCount),
            DefaultValueFactory = _ => JobsRequest.UsualCount,
        };
        var after = new Option<string?>("--after")
        {
            Description = "Continue a list, with the value from its last line. The list is not sorted, and a job that changes between two pages "
                + "can be missing or appear twice.",
            HelpName = "NEXT",
        };
        var command = new Command(name, description) { state, type, count, after };
        command.Validators.Add(result =>
            RoomsCommand.Validate(result, new JobsRequest { Type = result.GetValue(type), After = result.GetValue(after) }.WhyNot()));
        return command.Runs(console, async call =>
        {
            var request = new JobsRequest { State = call.Get(state), Type = call.Get(type), After = call.Get(after) };
            request = request with { ListsSchedules = request is { State: null, Type: null, After: null } };
            return Print(call, request, await ReadAsync(call, request, call.Get(count)));
        });
    }

    /// <summary>Joins pages until they have enough jobs, because a page can be short.</summary>
    private static async Task<JobsView> ReadAsync(OperatorCall call, JobsRequest request, int count)
    {
        var jobs = new List<ListedJob>();
        RoomSchedule[]? schedules = null;
        while (true)
        {
            var page = await call.Client.JobsAsync(request with { Count = Math.Min(count - jobs.Count, JobsRequest.MaxCount) }, call.Cancellation);
            jobs.AddRange(page.Jobs ?? []);
            schedules ??= page.Schedules;
            if (page.Next is null || jobs.Count >= count)
                return page with { Jobs = count == 0 ? null : [.. jobs], Schedules = schedules };
            request = request with { After = page.Next, ListsSchedules = false };
        }
    }

    private static int Print(OperatorCall call, JobsRequest request, JobsView view)
    {
        var console = call.Console;
        if (view.Failure is { } failure)
            return console.Fail(failure.Problem);
        if (call.IsJson)
        {
            console.WriteLine(JsonLines.Serialize(view));
            return ExitCodes.Success;
        }

        var now = console.Time.GetUtcNow();
        foreach (var line in (view.Schedules ?? []).SelectMany(schedule => JobLines.Of(schedule, now)))
            console.WriteLine(line);
        foreach (var line in (view.Jobs ?? []).SelectMany(job => JobLines.Of(job, now)))
            console.WriteLine(line);
        if (view.Next is { } next)
            console.WriteLine($"More jobs may follow. Continue with --after {next}");
        else if (view.Jobs is [])
            console.WriteLine(request.ListsSchedules ? "No jobs." : "No such jobs.");
        else if (view is { Jobs: null, Schedules: null or [] })
            console.WriteLine("No schedules.");
        return ExitCodes.Success;
    }
}
