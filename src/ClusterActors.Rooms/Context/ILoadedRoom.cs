using System.Collections.Immutable;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Context;

/// <summary>A loaded room, as the features see it that work beside its turns. Use it only in the room's actor.</summary>
internal interface ILoadedRoom
{
    RoomKey Key { get; }

    RoomType Type { get; }

    RoomStorage Storage { get; }

    /// <summary>The record of the last write whose messages have been sent.</summary>
    RoomRecord Committed { get; }

    /// <summary>The one-way calls and subscribers, whether or not they are written yet.</summary>
    RoomRelations Relations { get; set; }

    /// <summary>The history, whether or not it is written yet.</summary>
    HistoryLog History { get; set; }

    /// <summary>The stored form of the tables, whether or not it is written yet.</summary>
    TableLog TableLog { get; set; }

    /// <summary>The jobs, whether or not they are written yet.</summary>
    ImmutableDictionary<string, Job> Jobs { get; }
}
