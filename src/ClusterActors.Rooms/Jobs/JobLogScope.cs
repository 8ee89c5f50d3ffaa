using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Context;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Adds a job's room and name to the lines that its code logs, in any category.</summary>
internal static class JobLogScope
{
    private static readonly Func<ILogger, string, string, string, IDisposable?> Scope =
        LoggerMessage.DefineScope<string, string, string>("Room {RoomType}/{RoomId}, job {JobName}");

    /// <summary>Marks the rest of the calling asynchronous method.</summary>
    public static IDisposable? Begin(RoomContext context, RoomKey room, string name) =>
        Scope(GuardedLogger.Of<Room>(context.Services), room.Type, room.Id, name);
}
