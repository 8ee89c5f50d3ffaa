using System.ComponentModel;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Rooms.Sharding;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Serves the counts of rooms. Ids and state are left to the command line, because viewers may use this route.</summary>
internal static class RoomsEndpoint
{
    public static void MapRooms(this IEndpointRouteBuilder routes, ManagerPool managers, NodeContext? node) => routes.MapQuery<RoomsJson>(
        "/api/v1/rooms",
        new("getRooms", "Counts the rooms and their calls by worker and type."),
        async context => RoomsJson.Of(await AskAsync(managers, node, context.RequestAborted)));

    private static async Task<RoomsView> AskAsync(ManagerPool managers, NodeContext? node, CancellationToken cancellation)
    {
        if (node is { Settings.JoinsAkkaCluster: false })
        {
            return RoomsFeature.Find(node) is { } rooms
                ? await RoomReports.OfAsync(rooms, node.Settings.Node, hasLease: true, new RoomsRequest(), readsStore: false)
                : RoomsView.Empty;
        }

        try
        {
            return await managers.AskAsync(client => client.RoomsAsync(new RoomsRequest(), cancellation), cancellation);
        }
        catch (RequestRefusedException refusal) when (refusal.Code == FailureCode.UnknownAction)
        {
            // The manager runs version 0.6 or older, under which no rooms run.
            return RoomsView.Empty;
        }
    }
}

internal sealed record RoomsJson(
    [Description("The workers that have rooms and replied.")] RoomWorkerJson[] Hosts,
    [Description("Node ids of the workers that have rooms and did not reply.")] string[] Silent)
{
    public static RoomsJson Of(RoomsView view) => new(
        [
            .. view.Workers.Select(worker => new RoomWorkerJson(
                worker.Node, worker.HasLease, worker.OverdueAlarms, [.. worker.Types.Select(type => new RoomTypeJson(type.Type, type.Live, type.Calls, type.Failures, type.DurationMs))], worker.Problem)),
        ],
        [.. view.Silent]);
}

internal sealed record RoomWorkerJson(
    [Description("Node id of the worker.")] string Node,
    [Description("Whether it may run rooms now.")] bool HasLease,
    [Description("Late alarms in its part of the alarm index.")] long OverdueAlarms,
    [Description("Its figures for each room type.")] RoomTypeJson[] Types,
    [Description("Why it cannot use the store of its rooms; null if it can.")] string? Problem);

internal sealed record RoomTypeJson(
    [Description("The room type.")] string Type,
    [Description("Rooms in memory.")] long Live,
    [Description("Calls since the worker started.")] long Calls,
    [Description("Failed calls since the worker started.")] long Failures,
    [Description("Total duration of the calls in milliseconds.")] double DurationMs);
