using ClusterActors.Actors.Data;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Storage;

/// <summary>Decides which writes of a room may use the reserve of a full disk. To load, delete or trim a room takes puts, although it frees space.</summary>
/// <remarks>Other rooms do not load then, so their handlers and alarms do not run again and again for a save that must fail.</remarks>
internal static class ReserveRules
{
    /// <summary>Returns the view of a store for writes that may use its reserve, if it has one.</summary>
    public static IRoomStore Using(this IRoomStore store, ReserveUse reserve) =>
        reserve != ReserveUse.None && store is IBuiltInRoomStore builtIn ? builtIn.WithReserve(reserve) : store;

    /// <summary>For the write that fences off the room's earlier actors.</summary>
    /// <param name="first">The request for which the room is loaded.</param>
    /// <param name="record">The stored record.</param>
    public static ReserveUse ForLoad(RequestKind first, RoomRecord record) => first switch
    {
        RequestKind.Delete => ReserveUse.Full,
        RequestKind.Wake when record.IsEmpty && record.MayHaveSegments => ReserveUse.Full,
        RequestKind.Wake => record.MustTidy ? ReserveUse.Half : ReserveUse.None,
        _ => record.MayHaveSegments ? ReserveUse.Half : ReserveUse.None,
    };

    /// <summary>For the write that replaces one record with another, and for its entry in the alarm index.</summary>
    public static ReserveUse ForSave(RoomRecord before, RoomRecord after)
    {
        var appended = after.History.Last - before.History.Last;
        var trimmed = after.History.First - before.History.First;
        var addsRelations = after.Relations.Subscriptions.Count > before.Relations.Subscriptions.Count
            || after.Relations.Outgoing.Length > before.Relations.Outgoing.Length;
        if ((after.IsEmpty && !(before.IsEmpty && addsRelations)) || trimmed > Math.Max(appended, 0) || after.Tables.Bytes < before.Tables.Bytes)
            return ReserveUse.Full;

        // The steps that follow a trim or lead to one: new limits, wakes, and the removal or writing of segments.
        var tidies = before.MustTidy || after.MustTidy || after.History.Archived > before.History.Archived;
        var writesEntries = appended > 0 || after.History.Revision > before.History.Revision || after.Tables.Revision > before.Tables.Revision;
        var changesRest = addsRelations || !ReferenceEquals(before.State, after.State) || before.Jobs != after.Jobs || before.Alarms != after.Alarms;
        return tidies && !writesEntries && !changesRest ? ReserveUse.Full : ReserveUse.None;
    }
}
