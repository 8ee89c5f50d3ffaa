using System.CommandLine;
using System.Text;
using System.Text.Json;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Node.Operator;

/// <summary><c>rooms rows TYPE ID TABLE</c> prints the stored rows of a table (action 80).</summary>
internal static class RoomRowsCommand
{
    private const int UsualCount = 20;

    // The default encoder escapes all characters that the console would replace.
    private static readonly JsonSerializerOptions Exact = new(JsonSerializerOptions.Web) { MaxDepth = RawJson.Deep.MaxDepth + 1 };

    public static Command Create(OperatorConsole console)
    {
        var options = new OperatorOptions();
        var type = new Argument<string>("TYPE") { Description = "The room's type, as in its [Room] attribute." };
        var id = new Argument<string>("ID") { Description = "The room's id." };
        var table = new Argument<string>("TABLE") { Description = "The table's name." };
        var after = new Option<string?>("--after") { Description = "Begin after this key.", HelpName = "KEY" };
        var all = new Option<bool>("--all") { Description = $"Print all rows instead of {UsualCount}. That is not a snapshot." };
        var command = new Command("rows", "Print the stored rows of a table. The room is not started.") { type, id, table, after, all };
        options.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(table) is { Tokens: [_] } && result.GetResult(after) is null or { Tokens: [_] })
                RoomsCommand.Validate(result, RequestOf(result.GetValue(type), result.GetValue(id), result.GetValue(table), result.GetValue(after)).WhyNot());
        });
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = options.Client(parsed, console);
            var request = RequestOf(parsed.GetValue(type), parsed.GetValue(id), parsed.GetValue(table), parsed.GetValue(after), parsed.GetValue(all));
            do
            {
                var view = await client.RoomsAsync(request, cancellation);
                var page = view.Rows ?? SavedRows.NotRead;
                if (page is { Rows: [], Problem: null } && view.Workers.All(worker => worker.Types.Count == 0))
                    return RoomsCommand.ReportUnknownType(console, request);
                if (page.Problem is { } problem)
                {
                    console.WriteError(problem);
                    return ExitCodes.Failed;
                }

                foreach (var row in page.Rows)
                    console.WriteLine(parsed.GetValue(options.Json) ? JsonOf(request, row) : $"{row.Key}  {Encoding.UTF8.GetString(row.Json.Span)}");
                request = request with { After = page.Next };
            }
            while (request.After is not null && parsed.GetValue(all) && console.IsRead());

            if (request.After is not null && !parsed.GetValue(all))
                console.WriteError("More rows follow. Pass the last key as --after, or use --all.");
            return ExitCodes.Success;
        });
        return command;
    }

    private static RoomsRequest RequestOf(string? type, string? id, string? table, string? after, bool all = false) =>
        new() { Type = type, Id = id, Table = table, After = after, Count = all ? RoomsRequest.MaxCount : UsualCount };

    private static string JsonOf(RoomsRequest request, SavedRow row) =>
        JsonSerializer.Serialize(new { request.Id, row.Key, row.Version, Row = JsonElement.Parse(row.Json.Span, RawJson.Deep) }, Exact);
}
