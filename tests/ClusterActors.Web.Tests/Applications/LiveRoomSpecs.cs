using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Web.Tests.Applications;

public sealed class LiveRoomSpecs
{
    public sealed record Note(string Text) : IRoomCall;

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_view_streams_as_server_sent_events_and_the_dashboard_has_watchers_history_jobs_and_schedules()
    {
        await using var app = new WebApp(
            services => services.AddRoom<NotesRoom>().AddRoomJob<Endless>().AddFleetSchedule<Endless>("0 0 29 2 *").AddClusterActors(), "Development");
        app.App.MapClusterActorsDashboard("/fleet");
        app.App.MapGet("/notes", (IRooms rooms, CancellationToken cancel) =>
            TypedResults.ServerSentEvents(rooms.Get<NotesRoom>("a").WatchAsync<Note>(cancellation: cancel)));
        await app.StartAsync();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var events = new StreamReader(await app.Client.GetStreamAsync("/notes", limit.Token));
        Assert.Equal("""data: {"text":""}""", await events.ReadLineAsync(limit.Token));

        await app.Get<IRooms>().Get<NotesRoom>("a").CallAsync(new Note("tea"));

        Assert.Equal("", await events.ReadLineAsync(limit.Token));
        Assert.Equal("""data: {"text":"tea"}""", await events.ReadLineAsync(limit.Token));
        var room = await GetAsync("rooms/show?type=notes&id=a", reply => (int?)reply["jobs"]![0]!["attempt"] == 1);
        Assert.Equal((1, "Note"), ((int)room["watchers"]!, (string?)room["jobs"]![0]!["input"]));
        Assert.Equal((1, """{"text":"tea"}"""), ((int)room["history"]!["last"]!, (string?)room["history"]!["newest"]![0]));
        var schedule = (await GetAsync("rooms", reply => reply["schedules"]![0]!["next"] is not null))["schedules"]![0]!;
        Assert.Equal(("Endless", "0 0 29 2 *", false), ((string?)schedule["name"], (string?)schedule["cron"], (bool)schedule["isRunning"]!));

        async Task<JsonNode> GetAsync(string path, Func<JsonNode, bool> isComplete)
        {
            while (true)
            {
                var reply = (await app.Client.GetFromJsonAsync<JsonNode>($"/fleet/api/v1/{path}", limit.Token))!;
                if (reply["problem"] is null && isComplete(reply))
                    return reply;
                await Task.Delay(20, limit.Token);
            }
        }
    }

    [Room("notes")]
    public sealed class NotesRoom : Room<Note>, IRoomView<Note>
    {
        public Note View(string? viewer) => State;

        public void Handle(Note note)
        {
            Save(note);
            History.Append(note);
            Jobs.Start("think", note);
        }

        protected override Note Initial() => new("");
    }

    public sealed class Endless : IRoomJob<Note>, IScheduledJob
    {
        public Task RunAsync(Note input, RoomJobContext job, CancellationToken cancel) => Task.Delay(Timeout.Infinite, cancel);

        public Task RunAsync(DateTimeOffset due, CancellationToken cancel) => Task.Delay(Timeout.Infinite, cancel);
    }
}
