using System.Text;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.OneWay;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Operations;

/// <summary>Lets an operator see a room's one-way calls, and retry or drop those that are set aside.</summary>
internal static class SetAsideCalls
{
    private const int MaxJsonLength = 256;

    /// <summary>Returns as much of a value's JSON as operators see in a list.</summary>
    public static string StartOf(string json) => string.Concat(json.EnumerateRunes().Take(MaxJsonLength));

    public static RoomCalls Describe(RoomContext context, RoomRelations relations)
    {
        var calls = relations.Outgoing.Where(call => !call.IsEnd).ToLookup(call => call.IsSetAside);
        return new RoomCalls(calls[false].Count(), List(calls[false].OrderBy(call => call.RetryAt == 0)), calls[true].Count(), List(calls[true]));

        RoomCall[] List(IEnumerable<OneWayCall> calls) =>
        [
            .. calls.Take(RoomsView.MaxItems).Select(call => new RoomCall(
                call.Type,
                call.Id,
                call.Call,
                StartOf(Encoding.UTF8.GetString(call.Json)),
                call.Failures,
                call.IsSetAside ? call.Key : null,
                call.RetryAt == 0 ? null : call.RetryAt,
                call.Problem,
                RepeatsEffects: call.IsSetAside && NestedEffects.WouldRepeat(context, call))),
        ];
    }

    /// <summary>Has the room's own actor carry out an operator's decision. None of the room's code runs. It never throws.</summary>
    public static async Task<ResolvedCalls> ResolveAsync(RoomOperations operations, RoomsRequest request)
    {
        using var timeout = operations.Context.Clock.NewTimeout(RoomDeletion.Timeout);
        var resolution = new Resolution(request.Resolve == RoomsRequest.Drop, request.Key) { IsConfirmed = request.IsConfirmed };
        try
        {
            var room = new RoomKey(request.Type!, request.Id!);
            var count = await operations.Context.Caller.AskAsync<int>(room, new ResolveRequest(resolution), timeout.Token).ConfigureAwait(false);
            operations.SetAside.Expire();
            operations.Context.Monitor.Resolved(request, count);
            return resolution is { Drops: false, IsConfirmed: false } && await CountUnconfirmedAsync(room).ConfigureAwait(false) is > 0 and var left
                ? new ResolvedCalls(count, Unconfirmed(left), left)
                : new ResolvedCalls(count);
        }
        catch (Exception failure)
        {
            var late = $"The room did not reply within {RoomDeletion.Timeout.TotalSeconds} s. It may still do it.";
            return new ResolvedCalls(0, timeout.IsCancellationRequested ? late : failure.Message);
        }

        async Task<int> CountUnconfirmedAsync(RoomKey room) =>
            (await operations.InspectAsync(room, timeout.Token).ConfigureAwait(false))?.Relations.Outgoing
            .Count(call => resolution.Names(call) && NestedEffects.WouldRepeat(operations.Context, call)) ?? 0;
    }

    private static string Unconfirmed(int count) =>
        $"{(count == 1 ? "One call was not retried." : $"{count} calls were not retried. For each of them:")} {OneWayCall.RepeatProblem}";
}
