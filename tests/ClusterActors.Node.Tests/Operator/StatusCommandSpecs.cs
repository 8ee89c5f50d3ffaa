using System.Text.Json;
using ClusterActors.Client.Tests;

namespace ClusterActors.Node.Tests.Operator;

public class StatusCommandSpecs
{
    private const string Empty = "action=1000&count=0&epoch=0&manager=m&nodes=[]";
    private const string EmptyJson = """{"manager":"m","epoch":0,"count":0,"nodes":[],"health":{"level":"error","problems":["""
        + """{"level":"error","text":"No leader"},{"level":"error","text":"No worker accepts clients"}],"servers":[]}}""";

    private static readonly string Mixed = Wire(Views.Mixed);

    public class Once
    {
        [Fact]
        public async Task Status_prints_the_table_and_exits_with_0()
        {
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Mixed));
            var console = new CapturedConsole();

            Assert.Equal(0, await console.RunAsync("status", "--manager", manager.Address.ToString()));

            Assert.Equal("manager manager-2  leader manager-1 (epoch 7)", console.Lines[0]);
            Assert.Equal(["java-1", "worker-1", "worker-2", "worker-3", "worker-4", ""], console.Lines.Skip(4).Take(6).Select(line => line.Split(' ')[0]));
            Assert.Equal(["Error: worker-4 cannot be reached (and 4 more)", ""], console.Lines.Skip(10));
            Assert.Empty(console.Errors);
        }

        [Fact]
        public async Task The_JSON_output_is_one_object_with_the_wire_field_names()
        {
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Mixed));
            var console = new CapturedConsole(width: 40);

            Assert.Equal(0, await console.RunAsync("status", "--json", "--manager", manager.Address.ToString()));

            Assert.Equal((2, ""), (console.Lines.Count, console.Lines[^1]));
            using var json = JsonDocument.Parse(console.Lines[0]);
            var view = json.RootElement;
            Assert.Equal(["manager", "authority", "epoch", "count", "nodes", "health"], view.EnumerateObject().Select(member => member.Name));
            Assert.Equal(("manager-1", 7, 5), (view.GetProperty("authority").GetString(), view.GetProperty("epoch").GetInt32(), view.GetProperty("count").GetInt32()));
            var first = view.GetProperty("nodes")[0];
            Assert.Equal(("worker-2", "late", 9000), (first.GetProperty("node").GetString(), first.GetProperty("state").GetString(), first.GetProperty("clientCount").GetInt32()));
            Assert.False(view.GetProperty("nodes")[2].TryGetProperty("cpuUsage", out _)); // java-1 reports none
        }

        [Fact]
        public async Task The_JSON_output_has_all_leader_and_voter_fields()
        {
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Wire(Views.WithVoters with { Nodes = [], Why = "a word" })));
            var console = new CapturedConsole();

            Assert.Equal(0, await console.RunAsync("status", "--json", "--manager", manager.Address.ToString()));

            Assert.StartsWith(
                """{"manager":"manager-2","authority":"manager-1","holder":"10.0.0.1:9292","epoch":7,"since":754000,"why":"a word","count":5,"voters":[""" +
                """{"address":"10.0.0.1:9292","node":"manager-1","linked":true,"seen":200,"promised":7,"admitted":true,"silent":0,"lease":2400,"holder":"10.0.0.1:9292","epoch":7},""",
                console.Lines[0],
                StringComparison.Ordinal);
            Assert.Contains("""{"address":"10.0.0.5:9292","linked":false}],"nodes":[],"health":{"level":"error",""", console.Lines[0], StringComparison.Ordinal);
        }

        [Fact]
        public async Task The_newest_events_are_requested_and_appear_below_the_table()
        {
            string? asked = null;
            var view = new Protocol.Messages.ViewReply(0, null, 0, "m", [])
            {
                Events =
                [
                    new(1_767_304_799_000, Protocol.Messages.FleetEventKind.Late, "w-1", "w-1 is late"),
                    new(1_767_355_199_000, Protocol.Messages.FleetEventKind.Command, "w-1", "w-1 executed drain") { By = "bob@ops-2 (10.0.0.7)" },
                ],
            };
            async Task Answer(ScriptedConnection connection)
            {
                await connection.AcceptAsync();
                asked = await connection.ReadTextAsync();
                await connection.SendTextAsync(Wire(view));
                await connection.FinishAsync();
            }

            await using var manager = ScriptedServer.Start(Answer, Answer);
            var (table, json) = (new CapturedConsole(), new CapturedConsole());

            await table.RunAsync("status", "--events", "20", "--manager", manager.Address.ToString());
            await json.RunAsync("status", "--events", "20", "--json", "--manager", manager.Address.ToString());

            Assert.Empty(table.Errors + json.Errors);

            Assert.Contains("events=20", asked, StringComparison.Ordinal);
            Assert.Equal(["2026-01-01 21:59:59  w-1 is late", "11:59:59  w-1 executed drain, by bob@ops-2 (10.0.0.7)", ""], table.Lines.TakeLast(3));
            Assert.Contains(""","events":[{"time":1767304799000,"kind":"late","node":"w-1","text":"w-1 is late"},{""", json.Output, StringComparison.Ordinal);
        }

        [Theory]
        [InlineData("-1")]
        [InlineData("1001")]
        [InlineData("many")]
        public async Task An_invalid_number_of_events_is_refused(string events)
        {
            var console = new CapturedConsole();

            Assert.Equal(2, await console.RunAsync("status", $"--events={events}", "--manager", ScriptedServer.Nobody().ToString()));

            Assert.StartsWith($"--events '{events}' must be a whole number from 0 to 1000.", console.Errors, StringComparison.Ordinal);
        }

        [Fact]
        public async Task The_JSON_output_omits_the_leader_when_there_is_none()
        {
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Empty + "&authority="));
            var console = new CapturedConsole();

            await console.RunAsync("status", "--json", "--manager", manager.Address.ToString());

            Assert.Equal(EmptyJson, console.Lines[0]);
        }

        [Fact]
        public async Task The_managers_are_tried_in_their_order()
        {
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Empty));
            var console = new CapturedConsole();

            Assert.Equal(0, await console.RunAsync(
                "status", "--manager", ScriptedServer.Nobody().ToString(), "--manager", manager.Address.ToString()));

            Assert.Equal("manager m  no servers", console.Lines[0]);
        }

        [Fact]
        public async Task An_unreachable_manager_prints_an_error_and_exits_with_1()
        {
            var nobody = ScriptedServer.Nobody();
            var console = new CapturedConsole();

            Assert.Equal(1, await console.RunAsync("status", "--manager", nobody.ToString()));

            Assert.Empty(console.Output);
            Assert.Equal($"No manager answered: {nobody} refuses connections (is the server running, and is this its port?).\n", console.Errors);
        }

        [Fact]
        public async Task The_timeout_option_limits_the_wait_for_a_reply()
        {
            var console = new CapturedConsole();
            await using var manager = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                console.Time.Advance(TimeSpan.FromSeconds(2.5));
                await connection.ReadToEndAsync();
            });

            Assert.Equal(1, await console.RunAsync("status", "--timeout", "2.5", "--manager", manager.Address.ToString()));

            Assert.Equal($"No manager answered: {manager.Address} is connected but did not answer within 2.5 s.\n", console.Errors);
        }

        [Fact]
        public async Task A_short_timeout_leaves_time_to_recognise_an_existing_CshBBrain_manager()
        {
            var console = new CapturedConsole();
            await using var manager = ScriptedServer.Start(
                async connection =>
                {
                    await connection.ReadHandshakeAsync();
                    console.Time.Advance(TimeSpan.FromSeconds(0.3));
                    await connection.ReadToEndAsync();
                },
                async connection =>
                {
                    await connection.SendAsync(ScriptedConnection.Response(await connection.ReadHandshakeAsync(), "protocol"));
                    await connection.FinishAsync();
                });

            Assert.Equal(1, await console.RunAsync("status", "--timeout", "0.9", "--manager", manager.Address.ToString()));

            Assert.Contains("it is a CshBBrain (Java) server", console.Errors, StringComparison.Ordinal);
        }

        [Fact]
        public async Task Ctrl_C_stops_the_wait_without_output()
        {
            using var stop = new CancellationTokenSource();
            await using var manager = ScriptedServer.Start(async connection =>
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                await stop.CancelAsync();
                await connection.ReadToEndAsync();
            });
            var console = new CapturedConsole();

            Assert.Equal(1, await console.RunAsync(stop.Token, "status", "--manager", manager.Address.ToString()));

            Assert.Empty(console.Output + console.Errors);
        }
    }

    public class Watching
    {
        [Fact]
        public async Task Watch_survives_an_unreachable_manager_and_exits_with_0_on_Ctrl_C()
        {
            using var stop = new CancellationTokenSource();
            var console = new CapturedConsole();
            await using var manager = ScriptedServer.Start(
                async connection =>
                {
                    await connection.AcceptAsync();
                    await connection.ReadTextAsync();
                    await connection.SendTextAsync(Mixed);
                    await connection.ReadTextAsync();
                    console.Time.Advance(TimeSpan.FromSeconds(3));
                },
                async connection =>
                {
                    // The kept link broke: this is the same look, dialed anew. The manager is still not itself.
                    await connection.AcceptAsync();
                    await connection.ReadTextAsync();
                    await connection.SendAsync([0x88, 0x00]);
                },
                async connection =>
                {
                    await connection.AcceptAsync();
                    await connection.ReadTextAsync();
                    await connection.SendTextAsync(Empty);
                    await connection.ReadTextAsync();
                    await stop.CancelAsync();
                    await connection.ReadToEndAsync();
                });

            Assert.Equal(0, await console.RunAsync(stop.Token, "status", "--watch", "--manager", manager.Address.ToString()));

            var heads = console.Lines.Where(line => line.StartsWith("manager ", StringComparison.Ordinal)).ToList();
            Assert.Equal(["manager manager-2", "manager manager-2", "manager m  no ser"], heads.Select(line => line[..17]));
            var notice = string.Join(' ', console.Lines);
            Assert.Contains($"Not reachable since 12:00:03, retrying. No manager answered: {manager.Address} closed the connection.", notice, StringComparison.Ordinal);
            Assert.Contains("Last view, from 12:00:00:", notice, StringComparison.Ordinal);
            Assert.Empty(console.Errors);
        }

        [Fact]
        public async Task Watch_exits_silently_when_its_output_is_closed()
        {
            await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Wire(Views.Mixed)));
            var console = new CapturedConsole { IsRead = false };

            Assert.Equal(0, await console.RunAsync("status", "--watch", "--manager", manager.Address.ToString()));

            Assert.Single(console.Lines, line => line.StartsWith("manager ", StringComparison.Ordinal));
            Assert.Empty(console.Errors);
        }

        [Fact]
        public async Task Watch_with_JSON_prints_one_line_per_view_and_a_repeated_error_once()
        {
            using var stop = new CancellationTokenSource();
            static async Task Away(ScriptedConnection connection)
            {
                await connection.AcceptAsync();
                await connection.ReadTextAsync();
                await connection.SendAsync([0x88, 0x00]);
            }

            await using var manager = ScriptedServer.Start(
                Away,
                Away,
                async connection =>
                {
                    await connection.AcceptAsync();
                    for (var i = 0; i < 2; i++)
                    {
                        await connection.ReadTextAsync();
                        await connection.SendTextAsync(Empty);
                    }

                    await connection.ReadTextAsync();
                    await stop.CancelAsync();
                    await connection.ReadToEndAsync();
                });
            var console = new CapturedConsole();

            Assert.Equal(0, await console.RunAsync(stop.Token, "status", "--watch", "--json", "--manager", manager.Address.ToString()));

            Assert.Equal([EmptyJson, EmptyJson, ""], console.Lines);
            Assert.Equal($"No manager answered: {manager.Address} closed the connection. Retrying.\n", console.Errors);
        }
    }

    private static string Wire(Protocol.Messages.ViewReply view) => Views.Wire(view);
}
