using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Operations;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Serves the counts of rooms to viewers, and their ids and states to operators. It runs no code of a room.</summary>
internal static class RoomsEndpoint
{
    private const int RowsPerPage = 50;

    private static readonly QueryParameter
        Type = new("type", "The room type. Required."),
        Id = new("id", "The room's id. Required."),
        Table = new("table", "The table's name. Required."),
        Prefix = new("prefix", "Selects the rooms whose id begins with this text."),
        After = new("after", "For the next page: the value of next in the previous page.");

    public static void MapRooms(this IEndpointRouteBuilder routes, RoomRequests requests, string? node)
    {
        routes.MapQuery<RoomsJson>(
            "/api/v1/rooms",
            new("getRooms", "Counts the rooms and their calls by worker and type, and lists the schedules."),
            async context => RoomsJson.Of(await AskAsync(requests, node, new RoomsRequest(), context.RequestAborted)));
        routes.MapQuery<RoomListJson>(
            "/api/v1/rooms/list",
            new("listRooms", "Lists the saved and the running rooms of a type. Requires operator access.", Type, Prefix, After),
            async context => RoomListJson.Of(await AskForTypeAsync(
                context, new RoomsRequest { Prefix = Prefix.TextIn(context) ?? "", After = After.TextIn(context), Count = RoomsRequest.MaxCount })));
        routes.MapQuery<RoomJson>(
            "/api/v1/rooms/show",
            new("showRoom", "Returns where a room runs, what it has stored, and who listens to it. Requires operator access.", Type, Id),
            async context => RoomJson.Of(await AskForRoomAsync(context, new RoomsRequest())));
        routes.MapQuery<RoomRowsJson>(
            "/api/v1/rooms/rows",
            new("listRoomRows", "Lists the stored rows of a room's table. Requires operator access.", Type, Id, Table, After),
            async context => RoomRowsJson.Of(await AskForRoomAsync(context, new RoomsRequest
            {
                Table = Table.TextIn(context) ?? throw Input.Invalid(Table.Name, "a table's name"),
                After = After.TextIn(context),
                Count = RowsPerPage,
            })));
        routes.MapCommand<SetAsideCallsBody, ResolvedCallsJson>(
            "/api/v1/rooms/retry",
            new("retryRoomCalls", "Gives one-way calls that a room has set aside one more attempt."),
            (context, body) => ResolveAsync(context, body, RoomsRequest.Retry));
        routes.MapCommand<SetAsideCallsBody, ResolvedCallsJson>(
            "/api/v1/rooms/drop",
            new("dropRoomCalls", "Drops one-way calls that a room has set aside."),
            (context, body) => ResolveAsync(context, body, RoomsRequest.Drop));

        async Task<ResolvedCallsJson?> ResolveAsync(HttpContext context, SetAsideCallsBody body, string action)
        {
            var request = new RoomsRequest
            {
                Type = body.Type.Required(),
                Id = body.Id.Required(),
                Key = body.Key.Optional(),
                Resolve = action,
                IsConfirmed = body.Confirm.IsSet(),
                By = ApiEndpoints.By(context),
            };
            if (request.Key is null != body.All.IsSet())
                throw new ArgumentException("Name either one call with key, or all with \"all\": true.");
            var resolved = (await AskAsync(requests, node, request, context.RequestAborted)).Resolved ?? ResolvedCalls.NotDone;
            if (resolved.Problem is null)
                return new ResolvedCallsJson(resolved.Count);
            await (resolved.Unconfirmed > 0
                ? Problem.WriteAsync(context, StatusCodes.Status409Conflict, FailureCode.Conflict, $"{resolved.Problem} Add \"confirm\": true to accept that.")
                : Problem.WriteAsync(context, StatusCodes.Status503ServiceUnavailable, FailureCode.Unreachable, resolved.Problem));
            return null;
        }

        Task<RoomsView> AskForRoomAsync(HttpContext context, RoomsRequest request) =>
            AskForTypeAsync(context, request with { Id = Id.TextIn(context) ?? throw Input.Invalid(Id.Name, "a room's id") });

        Task<RoomsView> AskForTypeAsync(HttpContext context, RoomsRequest request) =>
            AskAsync(requests, node, request with { Type = Type.TextIn(context) ?? throw Input.Invalid(Type.Name, "a room type") }, context.RequestAborted);
    }

    public static Task<RoomsView> AskAsync(RoomRequests requests, string? node, RoomsRequest request, CancellationToken cancellation) => requests.SendAsync(
        request.WhyNot(),
        client => client.RoomsAsync(request, cancellation),
        rooms => rooms is null ? Task.FromResult(RoomsView.Empty) : RoomReports.OfAsync(rooms, node!, hasLease: true, request, readsStore: true),
        cancellation);
}

internal sealed record RoomsJson(
    [Description("The workers that have rooms and replied.")] RoomWorkerJson[] Hosts,
    [Description("Node ids of the workers that have rooms and did not reply.")] string[] Silent,
    [Description("The schedules.")] RoomSchedule[] Schedules,
    [Description("The room types that have set work aside. The counts can be a few seconds old.")] SetAsideFigures[] SetAside,
    [Description("Up to 50 types of stored rooms that no worker has. The list can be 30 seconds old.")] string[] UnregisteredTypes)
{
    public static RoomsJson Of(RoomsView view) => new(
        [
            .. view.Workers.Select(worker => new RoomWorkerJson(
                worker.Node,
                worker.HasLease,
                worker.OverdueAlarms,
                [.. worker.Types.Select(type => new RoomTypeJson(type.Type, type.Live, type.Calls, type.Failures, type.DurationMs))],
                worker.Problem,
                worker.Held)),
        ],
        [.. view.Silent],
        view.Schedules ?? [],
        view.SetAside ?? [],
        view.UnregisteredTypes ?? []);
}

internal sealed record RoomWorkerJson(
    [Description("Node id of the worker.")] string Node,
    [Description("Whether it may run rooms now.")] bool HasLease,
    [Description("Late alarms in its part of the alarm index.")] long OverdueAlarms,
    [Description("Its figures for each room type.")] RoomTypeJson[] Types,
    [Description("Why it cannot use the store of its rooms; null if it can.")] string? Problem,
    [Description("Why it holds jobs, schedules and alarms; null if it runs them.")] string? Held);

internal sealed record RoomTypeJson(
    [Description("The room type.")] string Type,
    [Description("Rooms in memory.")] long Live,
    [Description("Calls since the worker started.")] long Calls,
    [Description("Failed calls since the worker started.")] long Failures,
    [Description("Total duration of the calls in milliseconds.")] double DurationMs);

internal sealed record RoomListJson(
    [Description("The ids of up to 50 rooms that have state or alarms.")] string[] Saved,
    [Description("Those of them that cannot be read.")] string[] Unreadable,
    [Description("The value of after for the next page; missing on the last.")] string? Next,
    [Description("The worker of each of the first 500 running rooms, by id. It is the same on every page.")] Dictionary<string, string> Running,
    [Description("Node ids of the workers that did not reply. Their running rooms are missing.")] string[] Silent,
    [Description("Why the saved rooms cannot be listed.")] string? Problem)
{
    public static RoomListJson Of(RoomsView view) => new(
        [.. view.Saved?.Ids ?? []],
        [.. view.Saved?.Unreadable ?? []],
        view.Saved?.Next,
        view.Running.DistinctBy(room => room.Id).ToDictionary(room => room.Id, room => room.Node),
        [.. view.Silent],
        view.Saved is { } saved ? saved.Problem : "No worker has listed the saved rooms. That needs a worker with rooms.");
}

internal sealed record RoomJson(
    [Description("Node id of the worker that runs the room; missing if it is not running.")] string? Node,
    [Description("The saved state as JSON text; missing if there is none.")] string? State,
    [Description("When each alarm is due, as Unix time in milliseconds.")] Dictionary<string, long> Alarms,
    [Description("Node ids of the workers that did not reply. The room may run on one of them.")] string[] Silent,
    [Description("Why the record or the state cannot be read.")] string? Problem,
    [Description("How many clients are subscribed; missing if that is unknown.")] int? SubscriberCount,
    [Description("Up to 50 of them.")] RoomSubscriber[] Subscribers,
    [Description("How many one-way calls wait for their delivery.")] int WaitingCount,
    [Description("Up to 50 of them. Those that have failed come first.")] RoomCall[] Waiting,
    [Description("How many one-way calls are set aside.")] int SetAsideCount,
    [Description("The oldest 50 of them.")] RoomCall[] SetAside,
    [Description("How many watch its view or its history.")] int Watchers,
    [Description("Its jobs.")] RoomJob[] Jobs,
    [Description("Its tables that have rows.")] SavedTable[] Tables,
    [Description("Its history; missing if it has none.")] RoomHistory? History,
    [Description("The names of those alarms that are set aside.")] string[] SetAsideAlarms)
{
    public static RoomJson Of(RoomsView view) => new(
        view.Running is [var running, ..] ? running.Node : null,
        view.Stored is { State: { IsEmpty: false } state } ? Encoding.UTF8.GetString(state.Span) : null,
        view.Stored?.Alarms.ToDictionary(alarm => alarm.Key, alarm => alarm.Value.ToUnixTimeMilliseconds()) ?? [],
        [.. view.Silent],
        view.Stored?.Problem,
        view.Subscribers?.Count,
        [.. view.Subscribers?.First ?? []],
        view.Stored?.Calls?.WaitingCount ?? 0,
        [.. view.Stored?.Calls?.Waiting ?? []],
        view.Stored?.Calls?.SetAsideCount ?? 0,
        [.. view.Stored?.Calls?.SetAside ?? []],
        view.Watchers,
        view.Stored?.Jobs ?? [],
        view.Stored?.Tables ?? [],
        view.Stored?.History,
        view.Stored?.SetAsideAlarms ?? []);
}

internal sealed record RoomRowsJson(
    [Description("Up to 50 rows, in the order of their keys.")] RoomRowJson[] Rows,
    [Description("The value of after for the next page; missing on the last.")] string? Next,
    [Description("Why the rows cannot be read.")] string? Problem)
{
    public static RoomRowsJson Of(RoomsView view)
    {
        var page = view.Rows ?? SavedRows.NotRead;
        return new([.. page.Rows.Select(row => new RoomRowJson(row.Key, row.Version, Encoding.UTF8.GetString(row.Json.Span)))], page.Next, page.Problem);
    }
}

internal sealed record RoomRowJson(
    [Description("The row's key.")] string Key,
    [Description("The state version that has written the row. It is not migrated.")] int Version,
    [Description("The row as JSON text.")] string Json);

internal sealed record SetAsideCallsBody(
    [Required, Description("The type of the room that has sent the calls.")] Input<string> Type,
    [Required, Description("That room's id.")] Input<string> Id,
    [Description("The key of one call.")] Input<string> Key,
    [Description("Selects all calls that the room has set aside.")] Input<bool?> All,
    [Description("Retries also a call whose calls to other rooms would take effect again.")] Input<bool?> Confirm);

internal sealed record ResolvedCallsJson([Description("How many calls were found.")] int Count);
