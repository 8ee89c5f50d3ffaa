using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using Spectre.Console;

namespace ClusterActors.Node.Operator;

/// <summary><c>rooms list</c> counts and lists the running rooms. <c>rooms show</c> prints one room's worker and state (action 80).</summary>
internal static class RoomsCommand
{
    private const int UsualCount = 20;

    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly JsonSerializerOptions Web = new(JsonSerializerOptions.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    public static Command Create(OperatorConsole console) => new("rooms", "Show where rooms run and their state, delete rooms, or resolve their failed calls.")
    {
        CreateList(console), CreateShow(console), RoomRowsCommand.Create(console), DeleteRoomsCommand.Create(console),
        SetAsideCallsCommand.CreateRetry(console), SetAsideCallsCommand.CreateDrop(console),
    };

    /// <summary>Reports why a request is invalid, if it is, as an error of the command line.</summary>
    public static void Validate(System.CommandLine.Parsing.CommandResult result, string? whyNot)
    {
        if (whyNot is { } wrong)
            result.AddError($"{char.ToUpperInvariant(wrong[0])}{wrong[1..]}.");
    }

    public static int ReportUnknownType(OperatorConsole console, RoomsRequest request)
    {
        console.WriteError($"No worker reports the room type '{request.Type}'. Run 'rooms list' to see the types.");
        return ExitCodes.Failed;
    }

    private static Command CreateList(OperatorConsole console)
    {
        var type = new Argument<string?>("TYPE") { Description = "List only rooms of this type.", Arity = ArgumentArity.ZeroOrOne };
        var count = new Option<int>("--count", "-n")
        {
            Description = "Maximum number of running rooms to list. With 0, only the counts and schedules are shown, which viewers may see too, "
                + "without the errors.",
            HelpName = "N",
            CustomParser = result => WholeNumber.Parse(result, "--count", 0, RoomsRequest.MaxCount),
            DefaultValueFactory = _ => UsualCount,
        };
        var command = new Command("list", "Count the rooms by type and worker, and list the schedules and the running rooms.") { type, count };
        command.Validators.Add(result => Validate(result, new RoomsRequest { Type = result.GetValue(type) }.WhyNot()));
        return WithAction(command, console, parsed => new RoomsRequest { Type = parsed.GetValue(type), Count = parsed.GetValue(count) }, List);
    }

    private static Command CreateShow(OperatorConsole console)
    {
        var type = new Argument<string>("TYPE") { Description = "The room's type, as in its [Room] attribute." };
        var id = new Argument<string>("ID") { Description = "The room's id." };
        var command = new Command("show", "Show where a room runs, what it has stored, and who listens to it. The room is not started.") { type, id };
        command.Validators.Add(result =>
        {
            if (result.GetResult(type) is { Tokens: [var typeToken] } && result.GetResult(id) is { Tokens: [var idToken] })
                Validate(result, new RoomsRequest { Type = typeToken.Value, Id = idToken.Value }.WhyNot());
        });
        return WithAction(command, console, parsed => new RoomsRequest { Type = parsed.GetValue(type), Id = parsed.GetValue(id) }, Show);
    }

    private static Command WithAction(
        Command command, OperatorConsole console, Func<ParseResult, RoomsRequest> read, Func<OperatorConsole, RoomsRequest, RoomsView, bool, int> print)
    {
        var options = new OperatorOptions();
        options.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = options.Client(parsed, console);
            var request = read(parsed);
            var view = await client.RoomsAsync(request, cancellation);
            if (view.Silent.Count > 0)
                console.WriteError($"No reply from {string.Join(", ", view.Silent)}. The rooms there are not included.");
            return print(console, request, view, parsed.GetValue(options.Json));
        });
        return command;
    }

    private static int List(OperatorConsole console, RoomsRequest request, RoomsView view, bool json)
    {
        var rows = view.Workers.SelectMany(worker => worker.Types, (worker, figures) => (worker.Node, Figures: figures))
            .OrderBy(row => row.Figures.Type, StringComparer.Ordinal).ToList();
        if (request.Type is not null && rows.Count == 0)
            return ReportUnknownType(console, request);
        if (json)
        {
            console.WriteLine(view.ToJson());
            return ExitCodes.Success;
        }

        if (view.Workers.Count == 0)
        {
            console.WriteLine("No worker reports rooms.");
            return ExitCodes.Success;
        }

        var live = rows.Sum(row => row.Figures.Live);
        console.WriteLine(
            $"running rooms: {HumanUnits.Count(live)}  overdue alarms: {HumanUnits.Count(view.Workers.Sum(worker => worker.OverdueAlarms))}  coordinator: "
                + $"{view.Coordinator}");
        foreach (var worker in view.Workers.Where(worker => !worker.HasLease))
            console.WriteLine($"{worker.Node} has no lease from the leader and runs no rooms.");
        foreach (var worker in view.Workers.Where(worker => worker.Problem is not null))
            console.WriteLine($"{worker.Node} leaves its rooms to others: {worker.Problem}");
        foreach (var worker in view.Workers.Where(worker => worker.Held is not null))
            console.WriteLine($"{worker.Node} holds jobs, schedules and alarms, because {worker.Held}.");
        console.Out.Write(TableOf(["type", "worker", "running", "calls", "failures", "mean duration"], firstNumber: 2, rows.Select(row => new[]
        {
            row.Figures.Type, row.Node, HumanUnits.Count(row.Figures.Live), HumanUnits.Count(row.Figures.Calls), HumanUnits.Count(row.Figures.Failures),
            row.Figures.Calls == 0 ? HumanUnits.Unknown : string.Create(CultureInfo.InvariantCulture, $"{row.Figures.DurationMs / row.Figures.Calls:N2} ms"),
        })));
        foreach (var schedule in view.Schedules ?? [])
            console.WriteLine(RoomLines.Of(schedule));
        foreach (var figures in view.SetAside ?? [])
            console.WriteLine(RoomLines.Of(figures));
        foreach (var type in view.UnregisteredTypes ?? [])
            console.WriteLine($"Rooms of the type {type} are stored, but no worker has that type. Its application may be stopped, or have renamed it.");
        if (view.Running.Count == 0)
            return ExitCodes.Success;
        console.WriteLine("");
        console.Out.Write(TableOf(["type", "id", "worker"], firstNumber: 3, view.Running.Select(room => new[] { room.Type, room.Id, room.Node })));
        if (view.Running.Count == request.Count && live > request.Count)
            console.WriteLine($"and {HumanUnits.Count(live - request.Count)} more (--count lists up to {RoomsRequest.MaxCount})");
        return ExitCodes.Success;
    }

    private static int Show(OperatorConsole console, RoomsRequest request, RoomsView view, bool json)
    {
        if (view is { Stored: null, Running: [], Subscribers: null or { First: [] } })
        {
            if (view.Workers.All(worker => worker.Types.Count == 0))
                return ReportUnknownType(console, request);
            console.WriteError($"The room {request.Type}/{request.Id} is not running and has saved nothing.");
            return ExitCodes.Failed;
        }

        var state = StateOf(view.Stored);
        var alarms = (view.Stored?.Alarms ?? new Dictionary<string, DateTimeOffset>()).OrderBy(alarm => alarm.Value).ToList();
        var setAside = view.Stored?.SetAsideAlarms ?? [];
        var worker = view.Running is [var first, ..] ? first.Node : null;
        var calls = view.Stored?.Calls ?? RoomCalls.None;
        if (json)
        {
            var due = new JsonObject(alarms.Select(alarm => KeyValuePair.Create(alarm.Key, (JsonNode?)alarm.Value)));
            var room = new JsonObject
            {
                ["type"] = request.Type,
                ["id"] = request.Id,
                ["node"] = worker,
                ["state"] = state,
                ["alarms"] = due,
                ["problem"] = view.Stored?.Problem,
                ["subscriberCount"] = view.Subscribers?.Count,
                ["subscribers"] = JsonSerializer.SerializeToNode(view.Subscribers?.First ?? [], Web),
                ["waitingCount"] = calls.WaitingCount,
                ["waiting"] = JsonSerializer.SerializeToNode(calls.Waiting, Web),
                ["setAsideCount"] = calls.SetAsideCount,
                ["setAside"] = JsonSerializer.SerializeToNode(calls.SetAside, Web),
                ["setAsideAlarms"] = JsonSerializer.SerializeToNode(setAside, Web),
                ["watchers"] = view.Watchers,
                ["tables"] = JsonSerializer.SerializeToNode(view.Stored?.Tables ?? [], Web),
                ["history"] = JsonSerializer.SerializeToNode(view.Stored?.History, Web),
                ["jobs"] = JsonSerializer.SerializeToNode(view.Stored?.Jobs ?? [], Web),
            };
            console.WriteLine(room.ToJsonString());
        }
        else
        {
            console.WriteLine(
                $"{request.Type}/{request.Id}  {(worker is null ? "not running (it starts with its next call or alarm)" : $"running on {worker}")}");
            foreach (var (name, due) in alarms)
                console.WriteLine($"alarm {name} is {(setAside.Contains(name) ? "set aside" : $"due at {RoomLines.TimeOf(due.ToUnixTimeMilliseconds())}")}");
            foreach (var line in RoomLines.Of(view))
                console.WriteLine(line);
            foreach (var line in (state?.ToJsonString(Indented) ?? (view.Stored?.Problem is null ? "no saved state" : "")).Split(
                '\n', StringSplitOptions.RemoveEmptyEntries))
                console.WriteLine(line.TrimEnd('\r'));
        }

        if (view.Stored?.Problem is not { } problem)
            return ExitCodes.Success;
        console.WriteError(problem);
        return ExitCodes.Failed;
    }

    /// <summary>Returns the state as JSON, or as a string if it is damaged.</summary>
    private static JsonNode? StateOf(SavedRoom? stored)
    {
        if (stored is not { State.IsEmpty: false })
            return null;
        try
        {
            return JsonNode.Parse(stored.State.Span);
        }
        catch (JsonException)
        {
            return Encoding.UTF8.GetString(stored.State.Span);
        }
    }

    private static Table TableOf(string[] titles, int firstNumber, IEnumerable<string[]> rows)
    {
        var table = new Table { Border = TableBorder.None, ShowHeaders = true };
        foreach (var (index, title) in titles.Index())
        {
            _ = table.AddColumn(new TableColumn(PlainText.Show(title, new Style(Color.Grey)))
            {
                NoWrap = true,
                Padding = new Padding(0, 0, index == titles.Length - 1 ? 0 : StatusColumn.Gap, 0),
                Alignment = index >= firstNumber ? Justify.Right : Justify.Left,
            });
        }

        foreach (var row in rows)
            _ = table.AddRow(row.Select(cell => PlainText.Cell(cell)));
        return table;
    }
}
