namespace ClusterActors.Rooms;

/// <summary>Long work beside a room. Register it with <c>services.AddRoomJob</c>, and start it with <see cref="IRoomJobs.Start"/>.</summary>
/// <remarks>Each attempt gets a new object in a scope of its own. A job runs at least once, so its effects outside the room must be safe to repeat.</remarks>
/// <typeparam name="TInput">
/// What the room passes to it. It is stored as JSON under the name of its type; keep that name with <see cref="RoomCallAttribute"/> when you rename it.
/// </typeparam>
public interface IRoomJob<in TInput>
{
    /// <summary>Runs one attempt. The job ends when this returns. If it throws, it is tried again as its <see cref="JobOptions"/> say.</summary>
    /// <param name="input">What the room has passed.</param>
    /// <param name="job">Reaches the room.</param>
    /// <param name="cancel">
    /// Cancelled when the job is stopped, replaced or timed out, its room is deleted or moves, or its instance stops or loses its lease.
    /// An attempt that returns after that has not completed the job. After a move, the job starts again.
    /// </param>
    Task RunAsync(TInput input, RoomJobContext job, CancellationToken cancel);
}

/// <summary>One attempt of a room's job.</summary>
/// <param name="room">The room.</param>
/// <param name="name">The job's name.</param>
/// <param name="attempt">The number of the attempt.</param>
public sealed class RoomJobContext(IRoomRef room, string name, int attempt)
{
    /// <summary>The room that has started the job. Once the job was stopped or has started again, calls are refused with the code <c>job-ended</c>.</summary>
    public IRoomRef Room => room;

    /// <summary>The name under which the room has started the job.</summary>
    public string Name => name;

    /// <summary>1 at first, and higher after each failure, move or crash.</summary>
    public int Attempt => attempt;
}

/// <summary>The named jobs of a room. They are saved in the same write as the state, and start again after a move or a crash.</summary>
[EditorBrowsable(Advanced)]
public interface IRoomJobs
{
    /// <summary>Starts a job once the current call is durable. It replaces the active job of that name.</summary>
    /// <param name="name">1 to 64 characters. A room can have 100 jobs, including those that are set aside.</param>
    /// <param name="input">Its type selects the <see cref="IRoomJob{TInput}"/>. It is limited by <see cref="RoomOptions.MaxCallBytes"/>.</param>
    /// <exception cref="InvalidOperationException">No registered job takes this input.</exception>
    void Start(string name, object input);

    /// <summary>Removes an active job, and cancels it once the current call is durable. It does not start again.</summary>
    /// <returns>False if it was not active.</returns>
    bool Stop(string name);

    /// <summary>Whether a job was started and has neither ended nor been set aside. It may be running, or waiting for its next attempt.</summary>
    bool IsActive(string name);
}

/// <summary>Work that runs on one instance of the fleet at the times of a cron expression. Register it with <c>services.AddFleetSchedule</c>.</summary>
/// <remarks>
/// While instances have different expressions, the one on the instance of the schedule's room applies, or that of another if it has none.
/// A changed expression therefore applies by the end of a deployment. A time that has already come is not lost.
/// </remarks>
public interface IScheduledJob
{
    /// <summary>Runs in a scope of its own. After a failure, a move or a crash, it runs again for the same time.</summary>
    /// <param name="due">The time that has come, or the last one if several were missed. <c>jobs run</c> passes the current time.</param>
    /// <param name="cancel">Cancelled when the schedule moves to another instance.</param>
    Task RunAsync(DateTimeOffset due, CancellationToken cancel);
}
