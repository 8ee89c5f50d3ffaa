using System.Text.Json;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Context;

/// <summary>Reads the store of the rooms on behalf of a user, without a room.</summary>
internal static class StoreReads
{
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LastRetry = TimeSpan.FromSeconds(1);

    /// <inheritdoc cref="IRoomRef.ExistsAsync"/>
    public static async Task<bool> ExistsAsync(RoomContext context, RoomKey room, CancellationToken cancellation) =>
        !(await RecordAsync(context, room, cancellation).ConfigureAwait(false)).IsEmpty;

    /// <summary>Reads the record of a room, which is empty if the store has none.</summary>
    public static Task<RoomRecord> RecordAsync(RoomContext context, RoomKey room, CancellationToken cancellation) =>
        RetryAsync(context, room.Type, $"look for {room}", _ => context.Records.ReadAsync(room), cancellation);

    /// <summary>Repeats a read, and so waits for the node and the store as long as a call would.</summary>
    /// <param name="context">The worker's rooms.</param>
    /// <param name="type">The room type, for the metric.</param>
    /// <param name="purpose">Continues the word "Cannot" in an error.</param>
    /// <param name="read">Reads once.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public static async Task<T> RetryAsync<T>(
        RoomContext context, string type, string purpose, Func<CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        await context.StartNodeAsync().WaitAsync(cancellation).ConfigureAwait(false);
        using var timeout = context.Clock.NewTimeout(context.Caller.CallTimeout, cancellation);
        var problem = "The store did not reply.";
        for (var failures = 0; !timeout.IsCancellationRequested; failures++)
        {
            if (context.Caller.WhyUnavailable is { } reason)
                throw Failure(RoomError.Unavailable, reason);
            try
            {
                if (context.Node.Shapes is { } shapes)
                    await shapes.RequireCheckedAsync(timeout.Token).ConfigureAwait(false);
                return context.Hosting.State.Conflict is { } conflict
                    ? throw new InvalidOperationException(conflict)
                    : await read(timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
            }
            catch (Exception failure) when (OutOfMemory.HasCaused(failure))
            {
                throw Failure(RoomError.Overloaded, OutOfMemory.Problem);
            }
            catch (Exception failure) when (failure is JsonException or InvalidDataException)
            {
                throw Failure(RoomError.UnreadableState, failure.Message);
            }
            catch (Exception failure) when (failure is not NotSupportedException)
            {
                problem = failure is OperationCanceledException ? problem : failure.Message;
            }

            var pause = Backoff.Pause(FirstRetry, LastRetry, failures);
            await context.Clock.DelayAsync(pause, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancellation.ThrowIfCancellationRequested();
        throw Failure(RoomError.Timeout, $"RoomOptions.CallTimeout has passed. {problem}");

        RoomException Failure(RoomError error, string reason)
        {
            var exception = new RoomException(error, $"Cannot {purpose}. {reason}");
            context.MonitorOrNull?.CallFailed(type, id: null, exception);
            return exception;
        }
    }
}
