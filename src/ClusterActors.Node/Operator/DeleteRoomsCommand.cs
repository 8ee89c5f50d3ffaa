using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Operator.Backups.Files;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Operator;

/// <summary><c>rooms delete TYPE (ID | --all) [--yes]</c> (action 80).</summary>
internal static class DeleteRoomsCommand
{
    public static Command Create(OperatorConsole console)
    {
        var options = new OperatorOptions();
        var type = new Argument<string>("TYPE") { Description = "The room's type. No worker needs to have its code, but one must register some room type." };
        var id = new Argument<string?>("ID") { Description = "The room's id.", Arity = ArgumentArity.ZeroOrOne };
        var all = new Option<bool>("--all") { Description = "Delete all rooms of the type." };
        var yes = new Option<bool>("--yes", "-y") { Description = "Skip the confirmation prompt." };
        var command = new Command(
            "delete", "Delete the state, rows, history, jobs and alarms of a room, or of all rooms of a type. No room is started.") { type, id, all, yes };
        options.AddTo(command);
        command.Validators.Add(result =>
        {
            var room = result.GetResult(id) is { Tokens: [var idToken] } ? idToken.Value : null;
            if (room is null != result.GetValue(all))
                result.AddError("Name either one room by its ID, or all with --all.");
            else if (result.GetResult(type) is { Tokens: [var typeToken] })
                RoomsCommand.Validate(result, new RoomsRequest { Type = typeToken.Value, Id = room, Deletes = true, Node = "any" }.WhyNot());
        });
        command.SetAction(async (parsed, cancellation) =>
        {
            var request = new RoomsRequest { Type = parsed.GetValue(type), Id = parsed.GetValue(id), Deletes = true, By = console.By };
            if (!parsed.GetValue(yes) && await ConfirmAsync(console, request, cancellation) is { } no)
            {
                console.WriteError(no);
                return ExitCodes.Failed;
            }

            await using var client = options.Client(parsed, console);
            var json = parsed.GetValue(options.Json);
            var deleted = await TransferProgress.FollowAsync(console, json, "deletion", progress => DeleteAsync(client, request, progress, cancellation));
            return Report(console, request, deleted, json);
        });
        return command;
    }

    private static Task<string?> ConfirmAsync(OperatorConsole console, RoomsRequest request, CancellationToken cancellation)
    {
        var rooms = request.Id is null ? $"all rooms of the type {request.Type}" : $"the room {request.Type}/{request.Id}";
        console.WriteError($"The state, rows, history, jobs and alarms of {rooms} will be deleted permanently.");
        return Confirmation.AskAsync(console, request.Type!, "use --yes to accept the loss", cancellation);
    }

    /// <summary>Has one worker delete page after page. If it does not reply or is too old, the next worker continues.</summary>
    private static async Task<DeletedRooms> DeleteAsync(ManagerClient client, RoomsRequest request, TransferProgress progress, CancellationToken cancellation)
    {
        var fleet = await client.RoomsAsync(new RoomsRequest(), cancellation);
        var count = 0;
        foreach (var worker in fleet.Workers.Where(worker => worker is { HasLease: true, Problem: null }))
        {
            while ((await client.RoomsAsync(request with { Node = worker.Node }, cancellation)).Deleted is { } page)
            {
                count += page.Count;
                if (page.Next is null)
                    return page with { Count = count };
                progress.ShowAmount(() => $"{CommandLines.Counted(count, "room")} done");
                request = request with { After = page.Next };
            }
        }

        return new DeletedRooms(count, Problem: "no worker did it; it needs a worker that has any room type and a usable store");
    }

    private static int Report(OperatorConsole console, RoomsRequest request, DeletedRooms deleted, bool json)
    {
        if (json)
        {
            console.WriteLine(ReplyJson.Write(writer =>
            {
                writer.WriteString("type", request.Type);
                writer.WriteString("id", request.Id);
                writer.WriteNumber("deleted", deleted.Count);
                writer.WriteString("problem", deleted.Problem);
            }));
        }
        else if (deleted.Count > 0 || deleted.Problem is null)
        {
            console.WriteLine((request.Id, deleted.Count) switch
            {
                (null, _) => $"Deleted rooms of the type {request.Type}: {HumanUnits.Count(deleted.Count)}",
                (_, 0) => $"The room {request.Type}/{request.Id} had saved nothing.",
                _ => $"The room {request.Type}/{request.Id} is deleted.",
            });
        }

        if (deleted.Problem is not { } problem)
            return ExitCodes.Success;
        console.WriteError($"The deletion is incomplete: {problem.TrimEnd('.')}. See 'rooms list', and run the command again.");
        return ExitCodes.Failed;
    }
}
