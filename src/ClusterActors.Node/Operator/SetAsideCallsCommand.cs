using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Operator;

/// <summary><c>rooms retry TYPE ID (KEY | --all) [--yes]</c> and <c>rooms drop TYPE ID (KEY | --all) [--yes]</c> (action 80).</summary>
internal static class SetAsideCallsCommand
{
    public static Command CreateRetry(OperatorConsole console) => Create(
        console,
        RoomsRequest.Retry,
        "Give one-way calls that a room has set aside one more attempt.",
        new Option<bool>("--yes", "-y") { Description = "Retry also a call whose calls to other rooms would take effect again, without a prompt." });

    public static Command CreateDrop(OperatorConsole console) => Create(
        console,
        RoomsRequest.Drop,
        "Drop one-way calls that a room has set aside.",
        new Option<bool>("--yes", "-y") { Description = "Skip the confirmation prompt." });

    private static Command Create(OperatorConsole console, string name, string description, Option<bool> yes)
    {
        var options = new OperatorOptions();
        var type = new Argument<string>("TYPE") { Description = "The type of the room that has sent the calls." };
        var id = new Argument<string>("ID") { Description = "That room's id." };
        var key = new Argument<string?>("KEY") { Description = "The key of one call, from 'rooms show'.", Arity = ArgumentArity.ZeroOrOne };
        var all = new Option<bool>("--all") { Description = "Select all calls that the room has set aside." };
        var command = new Command(name, description) { type, id, key, all, yes };
        options.AddTo(command);
        command.Validators.Add(result =>
        {
            var call = result.GetResult(key) is { Tokens: [var keyToken] } ? keyToken.Value : null;
            if (call is null != result.GetValue(all))
                result.AddError("Name either one call by its KEY, or all with --all.");
            else if (result.GetResult(type) is { Tokens: [var typeToken] } && result.GetResult(id) is { Tokens: [var idToken] })
                RoomsCommand.Validate(result, new RoomsRequest { Type = typeToken.Value, Id = idToken.Value, Resolve = name, Key = call }.WhyNot());
        });
        command.SetAction(async (parsed, cancellation) =>
        {
            var request = new RoomsRequest
            {
                Type = parsed.GetValue(type),
                Id = parsed.GetValue(id),
                Resolve = name,
                Key = parsed.GetValue(key),
                IsConfirmed = name == RoomsRequest.Retry && parsed.GetValue(yes),
                By = console.By,
            };
            if (name == RoomsRequest.Drop && !parsed.GetValue(yes) && await ConfirmAsync(console, request, cancellation) is { } no)
            {
                console.WriteError(no);
                return ExitCodes.Failed;
            }

            await using var client = options.Client(parsed, console);
            var resolved = await ResolveAsync(request);
            if (resolved.Unconfirmed > 0 && !request.IsConfirmed)
            {
                console.WriteError(resolved.Problem!);
                var rest = await Confirmation.AskAsync(console, request.Type!, "use --yes to retry all the same", cancellation) is null
                    ? await ResolveAsync(request with { IsConfirmed = true })
                    : new ResolvedCalls(0, $"Not confirmed. Check those rooms, and then use --yes or 'rooms drop'. Other calls retried: {resolved.Count}.");
                resolved = rest with { Count = resolved.Count + rest.Count };
            }

            return Report(console, request, resolved, parsed.GetValue(options.Json));

            async Task<ResolvedCalls> ResolveAsync(RoomsRequest asked) => (await client.RoomsAsync(asked, cancellation)).Resolved ?? ResolvedCalls.NotDone;
        });
        return command;
    }

    private static Task<string?> ConfirmAsync(OperatorConsole console, RoomsRequest request, CancellationToken cancellation)
    {
        console.WriteError($"{(request.Key is null ? "All set-aside calls" : $"The call {request.Key}")} of {request.Type}/{request.Id} will be lost.");
        return Confirmation.AskAsync(console, request.Type!, "use --yes to accept the loss", cancellation);
    }

    private static int Report(OperatorConsole console, RoomsRequest request, ResolvedCalls resolved, bool json)
    {
        var isMissing = resolved.Count == 0 && request.Key is not null;
        var problem = resolved.Problem ?? (isMissing ? $"The room {request.Type}/{request.Id} has no set-aside call {request.Key}. See 'rooms show'." : null);
        if (json)
        {
            console.WriteLine(ReplyJson.Write(writer =>
            {
                writer.WriteNumber("count", resolved.Count);
                writer.WriteString("problem", problem);
            }));
        }
        else if (problem is null)
        {
            console.WriteLine($"{(request.Resolve == RoomsRequest.Drop ? "Dropped calls" : "Calls that are tried again")}: {HumanUnits.Count(resolved.Count)}");
        }

        if (problem is null)
            return ExitCodes.Success;
        console.WriteError(problem);
        return ExitCodes.Failed;
    }
}
