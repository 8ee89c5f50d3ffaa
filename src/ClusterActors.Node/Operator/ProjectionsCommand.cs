using System.CommandLine;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Operator;

/// <summary><c>projections list</c> and <c>projections rebuild (NAME | --all)</c> (action 82).</summary>
internal static class ProjectionsCommand
{
    public static Command Create(OperatorConsole console)
    {
        var list = new Command("list", "List the projections with their lag, their failing rooms and the progress of their last rebuild.");
        return new Command("projections", "Watch and rebuild the projections of the fleet.")
        {
            list.Runs(console, call => SendAsync(call, new ProjectionsRequest())),
            Rebuild(console),
        };
    }

    /// <summary>Describes a projection. It is not a table, because a column would cut the ids and the errors.</summary>
    public static IEnumerable<string> LinesOf(ProjectionStatus status)
    {
        yield return $"projection {status.Name}";
        yield return $"  waiting {HumanUnits.Count(status.Pending)}, lag {Age(status.LagMs)}, failing {HumanUnits.Count(status.Failing)}";
        if (status.Rebuild is { } rebuild)
        {
            var progress = rebuild.EndedAt is null
                ? $"in progress since {RoomLines.TimeOf(rebuild.StartedAt)}{(rebuild.After is null ? "" : $", after room {rebuild.After}")}"
                : $"ended {RoomLines.TimeOf(rebuild.EndedAt)}";
            yield return $"  existing rooms: {HumanUnits.Count(rebuild.Delivered)} delivered, {HumanUnits.Count(rebuild.Failed)} failed, {progress}";
            if (rebuild.Removal is { } removal)
                yield return $"  rows of missing rooms: {DescribeRemoval(removal)}";
            if (rebuild.NeedsRebuild)
                yield return $"  A release without this projection has run, and may have deleted rooms. Run 'projections rebuild {status.Name}'.";
            if (rebuild.AwaitsRollout)
                yield return "  A worker lacks this projection. What changes there is delivered when no such worker is left.";
        }

        if (status.Problem is { } problem)
            yield return $"  {problem}";
        foreach (var room in status.FailingRooms)
            yield return $"  room {room.Id} has waited {Age(room.LagMs)}: {room.Problem}";
    }

    private static string DescribeRemoval(string removal) => removal switch
    {
        ProjectionRebuild.RemovalWaits => "to be removed when all rooms are delivered",
        ProjectionRebuild.RemovalIsDone => "removed",
        ProjectionRebuild.RemovalIsSkipped => "kept until a rebuild",
        ProjectionRebuild.StoreIsEmpty => "kept, because the fleet had no rooms",
        _ => removal,
    };

    private static string Age(long milliseconds) => HumanUnits.Duration(TimeSpan.FromMilliseconds(milliseconds));

    private static Command Rebuild(OperatorConsole console)
    {
        var name = new Argument<string?>("NAME") { Description = "The name of the projection, from 'projections list'.", Arity = ArgumentArity.ZeroOrOne };
        var all = new Option<bool>("--all") { Description = "Rebuild all projections." };
        var command = new Command("rebuild", "Begin to deliver all existing rooms again. It is safe to repeat. 'projections list' shows the progress.")
        {
            name, all,
        };
        command.Validators.Add(result =>
        {
            var named = result.GetResult(name) is { Tokens: [var token] } ? token.Value : null;
            if (named is null != result.GetValue(all))
                result.AddError("Name either one projection by its NAME, or all with --all.");
            else
                RoomsCommand.Validate(result, new ProjectionsRequest { Rebuilds = true, Name = named }.WhyNot());
        });
        return command.Runs(console, call => SendAsync(call, new ProjectionsRequest { Rebuilds = true, Name = call.Get(name), By = console.By }));
    }

    private static async Task<int> SendAsync(OperatorCall call, ProjectionsRequest request)
    {
        var console = call.Console;
        var view = await call.Client.ProjectionsAsync(request, call.Cancellation);
        if (view.Failure is { } failure)
            return console.Fail(failure.Problem);
        if (view.Silent is [_, ..] silent)
            console.WriteError($"No reply from {string.Join(", ", silent)}. What waits there is missing.");
        foreach (var line in call.IsJson ? [JsonLines.Serialize(view)] : view.Projections.SelectMany(LinesOf).DefaultIfEmpty("No projections."))
            console.WriteLine(line);
        return ExitCodes.Success;
    }
}
