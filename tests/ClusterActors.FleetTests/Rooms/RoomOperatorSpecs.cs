using System.Text.Json;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>Rooms and users' actors in a fleet whose manager runs no user code.</summary>
public sealed class RoomOperatorSpecs
{
    // It runs without ASP.NET Core, whose parts are not beside these tests, so it is started where it was built.
    private static readonly string Tickets = Programs.Built("samples/Tickets");

    [Fact]
    public async Task Operators_see_and_delete_rooms_without_starting_them_and_rooms_outlive_the_only_manager()
    {
        await using var fleet = new RoomFleet(["m", "w1", "w2"]);
        await ProcessFleet.StartAsync(fleet.Members);
        await fleet.IsWholeAsync();
        var load = new CounterLoad(fleet.Members.Skip(1), rooms: 8, TimeSpan.FromMilliseconds(50));
        await using (load)
        {
            await Eventually.HoldsAsync(() => Task.FromResult(load.UnservedSince(0) == 0), () => $"all rooms reply\n{fleet.Context()}");
            Assert.Matches(@"counter +room-7 +w[12]", (await RunAsync(0, "list", "counter")).Output);
            Assert.Matches(@"counter/room-7  running on w[12]", (await RunAsync(0, "show", "counter", "room-7")).Output);
            Assert.Contains("is not running and has saved nothing", (await RunAsync(1, "show", "counter", "other")).Errors, StringComparison.Ordinal);
            Assert.Contains("No worker reports the room type 'nope'", (await RunAsync(1, "list", "nope")).Errors, StringComparison.Ordinal);
            Assert.Contains("A room id must have", (await RunAsync(2, "show", "counter", new string('x', 257))).Errors, StringComparison.Ordinal);

            // Calls that are sent after the last lease from the manager has run out.
            await fleet["m"].KillAsync();
            var lapsed = System.Diagnostics.Stopwatch.GetTimestamp() + (5 * System.Diagnostics.Stopwatch.Frequency);
            await Eventually.HoldsAsync(() => Task.FromResult(load.UnservedSince(lapsed) == 0), () => $"all rooms reply without a leader\n{fleet.Context()}");
            await fleet["m"].StartAsync();
        }

        await fleet.IsWholeAsync();
        var show = new RoomsRequest { Type = "counter", Id = "room-7" };
        await Eventually.HoldsAsync(
            async () => await fleet.AskAsync(show) is { Running: [], Stored.Alarms.Count: 0 },
            () => $"the room stops\n{fleet.Context()}");
        var shown = JsonElement.Parse((await RunAsync(0, "show", "counter", "room-7", "--json")).Output);
        Assert.Equal(load.Acknowledged()[7].Count(), shown.GetProperty("state").GetProperty("value").GetInt32());
        Assert.Equal(JsonValueKind.Null, shown.GetProperty("node").ValueKind);
        var list = new RoomsRequest { Type = "counter", Prefix = "", After = "room-5" };
        await Eventually.HoldsAsync(
            async () => await fleet.AskAsync(list) is { Saved: { Ids: ["room-6", "room-7"], Next: null } },
            () => $"the saved rooms are listed\n{fleet.Context()}");

        Assert.Equal((0, 0), (shown.GetProperty("waitingCount").GetInt32(), shown.GetProperty("setAside").GetArrayLength()));
        Assert.Contains("Name either one call", (await RunAsync(2, "retry", "counter", "room-7")).Errors, StringComparison.Ordinal);
        Assert.Contains("16 hexadecimal digits", (await RunAsync(2, "retry", "counter", "room-7", "nope")).Errors, StringComparison.Ordinal);
        Assert.Contains("use --yes", (await RunAsync(1, "drop", "counter", "room-7", "--all")).Errors, StringComparison.Ordinal);
        Assert.Contains("tried again: 0", (await RunAsync(0, "retry", "counter", "room-7", "--all")).Output, StringComparison.Ordinal);
        var missing = await RunAsync(1, "drop", "counter", "room-7", "0123456789abcdef", "--yes");
        Assert.Contains("has no set-aside call", missing.Errors, StringComparison.Ordinal);

        Assert.Contains("use --yes", (await RunAsync(1, "delete", "counter", "room-7")).Errors, StringComparison.Ordinal);
        Assert.Contains("Name either one room", (await RunAsync(2, "delete", "counter", "--yes")).Errors, StringComparison.Ordinal);
        Assert.Contains("Name either one room", (await RunAsync(2, "delete", "counter", "room-7", "--all", "--yes")).Errors, StringComparison.Ordinal);
        Assert.Contains("only ASCII letters", (await RunAsync(2, "delete", "$store", "--all", "--yes")).Errors, StringComparison.Ordinal);
        Assert.Contains("counter/room-7 is deleted", (await RunAsync(0, "delete", "counter", "room-7", "--yes")).Output, StringComparison.Ordinal);
        Assert.Contains("gone/a had saved nothing", (await RunAsync(0, "delete", "gone", "a", "--yes")).Output, StringComparison.Ordinal);
        Assert.Equal(7, JsonElement.Parse((await RunAsync(0, "delete", "counter", "--all", "--yes", "--json")).Output).GetProperty("deleted").GetInt32());
        Assert.Null((await fleet.AskAsync(show with { Id = "room-1" }))!.Stored);
        await Eventually.HoldsAsync(
            () => Task.FromResult(fleet.Context().Contains("audit: rooms delete counter --all by", StringComparison.Ordinal)), () => $"the deletion is logged\n{fleet.Context()}");

        async Task<(string Output, string Errors)> RunAsync(int exitCode, params string[] arguments)
        {
            var console = CapturedConsole.WithRealTime();
            var actual = await console.RunAsync(["rooms", .. arguments, "--manager", fleet["m"].Address.ToString()]);
            Assert.True(actual == exitCode, $"exit code {actual}: {console.Output}{console.Errors}");
            return (console.Output, console.Errors);
        }
    }

    [Fact]
    public async Task The_sample_Tickets_has_one_board_and_one_desk_per_name_also_after_a_worker_has_died()
    {
        // The manager is the oldest member, which is where Akka.NET would put a singleton that has no role.
        await using var manager = await NodeProcess.RunManagerAsync();
        await using var first = await RunAsync("t1");
        await using var ann = await TextClient.ConnectAsync(first);
        var ticket = await TakeAsync(ann, "t1", after: 0);
        await using var second = await RunAsync("t2");
        await using var bo = await TextClient.ConnectAsync(second);
        var board = "";
        await Eventually.HoldsAsync(
            async () => (board = await bo.AskAsync("board")) == $"The board on t1 shows: post {ticket}", () => $"the board shows ticket {ticket}: {board}");
        await TakeAsync(bo, "t1", after: ticket);

        await first.PauseAsync();
        await Eventually.HoldsAsync(
            () => Task.FromResult(second.Output.Contains("is gone from the Akka.Cluster", StringComparison.Ordinal)),
            () => $"t1 is removed\n{second.Output}");
        await TakeAsync(bo, "t2", after: 0);

        // The frozen worker rejoins with a new actor system, behind the same handles.
        first.Send(Signal.Continue);
        Assert.StartsWith("The board on t2", (await AskAsync(ann, "board")).Reply, StringComparison.Ordinal);
        await Fleet.SeesAsync(manager.Manager, "t1", ServerState.Up);
        first.Send(Signal.Terminate);
        Assert.Equal(0, await first.EndAsync());

        Task<NodeProcess> RunAsync(string node) => NodeProcess.RunHostAsync(
            Tickets, $"node={node}", "port=[0]", "clustersRole=1", "clustersPort=0", $"clustersServer=[\"{manager.Manager}\"]");

        // A request that has timed out may still wait in the buffer of the shard region, and then takes a number too.
        static async Task<int> TakeAsync(TextClient client, string node, int after)
        {
            var (reply, attempts) = await AskAsync(client, "take post");
            var expected = Enumerable.Range(after + 1, attempts).Select(number => $"Ticket {number} for post, from {node}").ToList();
            Assert.Contains(reply, expected);
            return after + 1 + expected.IndexOf(reply);
        }

        static async Task<(string Reply, int Attempts)> AskAsync(TextClient client, string command)
        {
            var (reply, attempts) = ("", 0);
            await Eventually.HoldsAsync(
                async () =>
                {
                    attempts++;
                    return (reply = await client.AskAsync(command)) != "No reply. Try again.";
                },
                () => $"a reply to {command}");
            return (reply, attempts);
        }
    }
}
