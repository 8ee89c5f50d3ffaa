using ClusterActors.Rooms.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Adds a job's room and name to the lines that its code logs, in any category.</summary>
internal static class JobLogScope
{
    private static readonly Func<ILogger, string, string, string, IDisposable?> Scope =
        LoggerMessage.DefineScope<string, string, string>("Room {RoomType}/{RoomId}, job {JobName}");

    /// <summary>Marks the rest of the calling asynchronous method.</summary>
    public static IDisposable? Begin(RoomRuntime runtime, RoomKey room, string name) =>
        runtime.Services.GetService<ILogger<Room>>() is { } logger ? Scope(logger, room.Type, room.Id, name) : null;
}
