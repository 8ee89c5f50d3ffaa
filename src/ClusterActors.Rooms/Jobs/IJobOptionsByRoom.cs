namespace ClusterActors.Rooms.Jobs;

/// <summary>Gives each room its own options for a job. Register it as a keyed singleton, with the job's class as the key.</summary>
/// <remarks>Such a job waits for no other, and does not count for <see cref="RoomOptions.MaxRunningJobs"/>. The runs of schedules use this.</remarks>
internal interface IJobOptionsByRoom
{
    /// <returns><see langword="null"/> if this worker cannot run the job of that room.</returns>
    JobOptions? Find(string roomId);
}
