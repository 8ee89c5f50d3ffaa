using System.ComponentModel;
using ClusterActors.Client;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Messages;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterActors.Web.Api;

/// <summary>Serves what the fleet's hubs and rooms have done recently. Only operators get the ids of rooms and the texts of errors.</summary>
internal sealed class ActivityEndpoint(ManagerPool managers, NodeContext? node)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapQuery<ActivityJson>(
        "/api/v1/activity",
        new("getActivity", "Returns the recent calls of hubs and rooms, and the latest errors. Room ids and error texts require operator access."),
        async context => ActivityJson.Of(await AskAsync(new ActivityRequest(Guard.UserOf(context).MayCommand), context.RequestAborted)));

    public async Task<ActivityView> AskAsync(ActivityRequest request, CancellationToken cancellation)
    {
        if (node is { Settings: { JoinsAkkaCluster: false, RunsWorker: true } or { ClustersSwitch: false } })
            return OfThisNode(request);
        try
        {
            return await managers.AskAsync(client => client.ActivityAsync(request, cancellation), cancellation);
        }
        catch (RequestRefusedException refusal) when (refusal.Code == FailureCode.NotAuthorized && request.WithDetails)
        {
            // A standalone dashboard without a secret takes its user for an operator, but the fleet may admit it only as a viewer.
            return await AskAsync(new ActivityRequest(WithDetails: false), cancellation);
        }
        catch (RequestRefusedException refusal) when (refusal.Code == FailureCode.Unreachable)
        {
            // The manager is outside the Akka.Cluster.
            return OfThisNode(request);
        }
    }

    private ActivityView OfThisNode(ActivityRequest request) =>
        ActivityView.Merge(node is { Settings.RunsWorker: true } ? [RoomsFeature.ActivityOf(node).Create(request)] : [], silent: []);
}

internal sealed record ActivityJson(
    [Description("Node ids of the workers that have reported. Those outside the Akka.Cluster report nothing.")] string[] Workers,
    [Description("Node ids of the workers that were asked and have not replied.")] string[] Silent,
    [Description("The calls of all hubs.")] CallsJson HubCalls,
    [Description("The same over time.")] TimelineJson HubTimeline,
    [Description("The hubs, ordered by name.")] HubJson[] Hubs,
    [Description("The calls of all rooms.")] CallsJson RoomCalls,
    [Description("The same over time.")] TimelineJson RoomTimeline,
    [Description("The room types, ordered by name.")] RoomCallsJson[] Rooms,
    [Description("The jobs that are running or due.")] JobActivity Jobs,
    [Description("The projections, ordered by name.")] ProjectionActivity[] Projections,
    [Description("Up to 10 rooms with the most calls. Only operators get them.")] BusyRoom[] BusiestRooms,
    [Description("Up to 20 kinds of errors of the last hour, beginning with the newest.")] RecentError[] Errors)
{
    public static ActivityJson Of(ActivityView view) => new(
        view.Workers,
        view.Silent,
        CallsJson.Of(view.Hubs.SelectMany(hub => hub.Methods, (_, method) => method.Figures)),
        TimelineJson.Of(view.HubTimeline),
        [.. view.Hubs.Select(HubJson.Of)],
        CallsJson.Of(view.Rooms.Select(room => room.Figures)),
        TimelineJson.Of(view.RoomTimeline),
        ActivityView.SumByName(view.Rooms, room => room.Type, RoomCallsJson.Of),
        view.Jobs,
        view.Projections,
        view.BusiestRooms,
        view.Errors);
}

internal sealed record CallsJson(
    [Description("Calls per second in the last 10 to 15 seconds.")] double PerSecond,
    [Description("Calls that have ended in the last minute.")] long Count,
    [Description("Those of them that a hub has refused. It is 0 for rooms.")] long Refused,
    [Description("Those of them that have failed. For rooms, also the failures outside a call, such as those of jobs.")] long Errors,
    [Description("The median of their durations in milliseconds, within 13 %; missing without calls, and for streams.")] double? MedianMs,
    [Description("The 99th percentile, likewise.")] double? P99Ms)
{
    public static CallsJson Of(IEnumerable<CallFigures> parts)
    {
        var sum = CallFigures.Sum([.. parts]);
        return new CallsJson(sum.PerSecond, sum.Calls, sum.Refused, sum.Errors, sum.PercentileMs(0.5), sum.PercentileMs(0.99));
    }
}

internal sealed record TimelineJson(
    [Description("The seconds of one step.")] int Step,
    [Description("The calls in each step of the last five minutes, beginning with the oldest.")] long[] Calls,
    [Description("The errors in each step.")] long[] Errors)
{
    public static TimelineJson Of(Timeline timeline) => new(Timeline.StepSeconds, timeline.Calls, timeline.Errors);
}

internal sealed record HubJson(
    [Description("The name of the hub's class.")] string Name,
    [Description("The messages and stream items that it sends per second.")] double MessagesPerSecond,
    [Description("The methods that have been called since a worker started, ordered by name.")] HubMethodJson[] Methods)
{
    public static HubJson Of(HubActivity hub) => new(
        hub.Name, hub.MessagesPerSecond, [.. hub.Methods.Select(method => new HubMethodJson(method.Name, method.Streams, CallsJson.Of([method.Figures])))]);
}

internal sealed record HubMethodJson(
    [Description("The name of the method.")] string Name,
    [Description("Its open streams.")] long Streams,
    [Description("Its calls. A stream counts when it ends.")] CallsJson Calls);

internal sealed record RoomCallsJson(
    [Description("The room type.")] string Type,
    [Description("Its calls in the fleet.")] CallsJson Calls,
    [Description("Its calls on each worker, by node id.")] Dictionary<string, CallsJson> Workers)
{
    public static RoomCallsJson Of(IGrouping<string, RoomActivity> type) => new(
        type.Key,
        CallsJson.Of(type.Select(room => room.Figures)),
        type.GroupBy(room => room.Node, room => room.Figures).ToDictionary(worker => worker.Key, CallsJson.Of));
}
