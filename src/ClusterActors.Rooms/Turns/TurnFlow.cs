using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Turns;

/// <summary>A call that a turn has made to a room.</summary>
/// <param name="Room">The target.</param>
/// <param name="Reply">Completes with the reply.</param>
/// <param name="SentAt">When it was made, as in <see cref="RoomClock.Now"/>.</param>
/// <param name="IsInFlow">Whether it was made in the <see cref="TurnFlow"/>, so that the turn probably awaits it.</param>
internal sealed record NestedCall(RoomKey Room, Task Reply, long SentAt, bool IsInFlow);

/// <summary>
/// Marks the code that a room's method runs itself. An <c>await</c> keeps this context, and <c>Task.Run</c> leaves it, which an
/// <see cref="AsyncLocal{T}"/> cannot show. Continuations run on the thread pool.
/// </summary>
internal sealed class TurnFlow : SynchronizationContext
{
    private static readonly TurnFlow Instance = new();

    public static bool IsCurrent => Current == Instance;

    /// <summary>Marks the current work item of the thread pool. The pool removes the mark afterwards.</summary>
    public static void Enter() => SetSynchronizationContext(Instance);

    public override SynchronizationContext CreateCopy() => this;

    public override void Post(SendOrPostCallback d, object? state) => ThreadPool.QueueUserWorkItem(
        static work =>
        {
            Enter();
            work.Callback(work.State);
        },
        (Callback: d, State: state),
        preferLocal: false);
}
