using System.Text.Json;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Tests;

/// <summary>What a room of 0.16 must find in a poll. Otherwise it takes the worker for an older one, and does less without an error.</summary>
public class PollAnnouncementSpecs
{
    [Fact]
    public async Task A_poll_gives_credit_and_accepts_parts_and_backlogs()
    {
        var sent = new TaskCompletionSource<JsonElement>();
        await using var rooms = new RoomHarness(route: router => new Relay(request =>
        {
            sent.TrySetResult(request.Body.Wire.ReadJson<JsonElement>());
            router.Send(request);
        }));

        await rooms.Room.WatchAsync<Tally>().FirstAsync();

        var poll = (await sent.Task).EnumerateObject().ToDictionary(member => member.Name, member => member.Value, StringComparer.OrdinalIgnoreCase);
        Assert.True(poll["Credit"].GetInt32() >= WatchPoll.MinPushBytes);
        Assert.True(poll["TakesParts"].GetBoolean());
        Assert.True(poll["WaitsForBacklog"].GetBoolean());
    }
}
