namespace ClusterActors.Rooms.Jobs;

/// <summary>The policy of the runs of schedules.</summary>
internal sealed class ScheduleOptions : IJobOptionsByRoom
{
    // A schedule that fails each time must not fill its room.
    private static readonly JobOptions Default = new() { MaxSetAside = 1 };

    public JobOptions? Find(string roomId) => Default;
}
