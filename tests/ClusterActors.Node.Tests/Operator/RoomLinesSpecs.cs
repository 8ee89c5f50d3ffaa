using ClusterActors.Node.Operator;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Tests.Operator;

public sealed class RoomLinesSpecs
{
    [Fact]
    public void A_room_is_shown_with_the_watchers_of_all_workers_its_jobs_and_its_newest_entries()
    {
        var stored = new SavedRoom(default, new Dictionary<string, DateTimeOffset>())
        {
            Jobs = [new("answer", "Answer", 2, 2, RetryAt: 1000, "IOException: No model."), new("title", "Title", 0, 0)],
            History = new(3, 1200, ["\"last\"", "\"earlier\""]),
        };
        var view = new RoomsView([new("w1", true, 0, []) { Watchers = 2 }, new("w2", true, 0, []) { Watchers = 3 }], [], [], stored);

        Assert.Equal(
            [
                "watchers: 5",
                "jobs: 2",
                "  answer (Answer)  attempt 2",
                "    failures: 2, next attempt at 1970-01-01 00:00:01 UTC. IOException: No model.",
                "  title (Title)  waiting",
                "entries in the history: 1,198",
                "  1,200  \"last\"",
                "  1,199  \"earlier\"",
            ],
            RoomLines.Of(RoomsView.Parse(view.ToJson())!));
    }

    [Fact]
    public void A_schedule_is_shown_with_its_next_and_its_last_run() => Assert.Equal(
        "schedule Cleanup: 0 3 * * * (UTC), next run 1970-01-02 03:00:00 UTC, last run 1970-01-01 03:00:00 UTC (failed)",
        RoomLines.Of(new RoomSchedule("Cleanup", "0 3 * * *", "UTC", IsRunning: false, HasFailed: true, Next: 97_200_000, Last: 10_800_000)));
}
