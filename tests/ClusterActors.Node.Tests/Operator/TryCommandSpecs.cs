using ClusterActors.Client;
using ClusterActors.Client.Tests;

namespace ClusterActors.Node.Tests.Operator;

public class TryCommandSpecs
{
    [Fact]
    public async Task Try_prints_the_worker_the_request_and_the_reply()
    {
        await using var worker = ScriptedServer.Start(Echo);
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address));
        var console = new CapturedConsole();

        Assert.Equal(0, await console.RunAsync("try", "hello you", "--manager", manager.Address.ToString()));

        Assert.Equal(
            [$"alpha  {worker.Address}  lease tok_1 (expires in 10 s)", "> hello you", "< hello you   (0.0 ms)", ""],
            console.Lines);
    }

    [Fact]
    public async Task Messages_that_arrive_before_the_request_do_not_count_as_the_reply()
    {
        await using var worker = ScriptedServer.Start(Greet, Greet, Greet);
        await using var manager = ScriptedServer.Start(connection => AllocateThrice(connection, worker.Address));
        var console = new CapturedConsole();

        Assert.Equal(0, await console.RunAsync("try", "Bo", "--count", "3", "--json", "--manager", manager.Address.ToString()));

        Assert.All(console.Lines.SkipLast(1), line => Assert.Contains("\"received\":\"Hello Bo\"", line, StringComparison.Ordinal));

        static async Task Greet(ScriptedConnection connection)
        {
            // The command waits only 150 ms for a greeting, so they arrive with the handshake.
            var request = await connection.ReadHandshakeAsync();
            var response = ScriptedConnection.Response(request, request["Protocol"]);
            await connection.SendAsync([.. response, .. ScriptedConnection.Text("Welcome"), .. ScriptedConnection.Text("There is news")]);
            await connection.SendTextAsync($"Hello {await connection.ReadTextAsync()}");
            await connection.FinishAsync();
        }
    }

    [Fact]
    public async Task Control_characters_in_a_reply_are_replaced()
    {
        await using var worker = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            await connection.ReadTextAsync();
            await connection.SendTextAsync("\u001b[2Jgone\r\n\u009b");
            await connection.FinishAsync();
        });
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address));
        var console = new CapturedConsole();

        await console.RunAsync("try", "--manager", manager.Address.ToString());

        Assert.Equal("< ?[2Jgone???   (0.0 ms)", console.Lines[2]);
    }

    [Fact]
    public async Task Several_requests_use_separate_connections_and_are_summarized_per_worker()
    {
        await using var worker = ScriptedServer.Start(Echo, Echo, Echo);
        await using var manager = ScriptedServer.Start(connection => AllocateThrice(connection, worker.Address));
        var console = new CapturedConsole();

        Assert.Equal(0, await console.RunAsync("try", "--count", "3", "--manager", manager.Address.ToString()));
        await worker.PlayedAsync();

        Assert.Equal(
            ["3 requests to 1 worker", "alpha  3  100 %", "round trip: median 0.0 ms, max 0.0 ms", ""],
            console.Lines);
    }

    [Fact]
    public async Task The_JSON_output_is_one_object()
    {
        await using var worker = ScriptedServer.Start(Echo);
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address));
        var console = new CapturedConsole();

        Assert.Equal(0, await console.RunAsync("try", "hello", "--json", "--manager", manager.Address.ToString()));

        Assert.Equal(
            $$"""{"node":"alpha","ip":"127.0.0.1","port":{{worker.Address.Port}},"lease":"tok_1","expires":10,"sent":"hello","received":"hello","milliseconds":0}""",
            console.Lines[0]);
    }

    [Fact]
    public async Task An_unreachable_worker_prints_an_error_and_exits_with_1()
    {
        var nobody = ScriptedServer.Nobody();
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, nobody));
        var console = new CapturedConsole();

        Assert.Equal(1, await console.RunAsync("try", "--manager", manager.Address.ToString()));

        Assert.Empty(console.Output);
        Assert.Equal($"The worker at {nobody} refuses connections (is the server running, and is this its port?).\n", console.Errors);
    }

    [Fact]
    public async Task A_reply_timeout_prints_an_error_and_exits_with_1()
    {
        var console = new CapturedConsole();
        await using var worker = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            await connection.ReadTextAsync();
            console.Time.Advance(TimeSpan.FromSeconds(5));
            await connection.FinishAsync();
        });
        await using var manager = ScriptedServer.Start(connection => Managers.Allocate(connection, worker.Address));

        Assert.Equal(1, await console.RunAsync("try", "--manager", manager.Address.ToString()));

        Assert.Equal(
            $"The worker at {worker.Address} accepted the message but did not reply within 5 s (its handler may not reply to this message).\n",
            console.Errors);
    }

    private static async Task Echo(ScriptedConnection connection)
    {
        Assert.Equal("tok_1", (await connection.AcceptAsync())["Lease"]);
        await connection.SendTextAsync(await connection.ReadTextAsync());
        await connection.FinishAsync();
    }

    private static Task AllocateThrice(ScriptedConnection connection, ServerAddress worker)
    {
        var reply = $"action=1000&ip={worker.Host}&port={worker.Port}&node=alpha&lease=tok_1&expires=10";
        return Managers.Reply(connection, reply, reply, reply);
    }
}
