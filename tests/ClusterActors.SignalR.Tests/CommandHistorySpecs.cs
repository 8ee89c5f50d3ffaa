using System.Text.Json;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;

namespace ClusterActors.SignalR.Tests;

/// <summary>Takes the .NET client through command-histories.json. live.specs.js does the same with the JavaScript client.</summary>
/// <remarks>A history lists how the server ends each attempt of one command, and the outcome that the application must then see.</remarks>
public class CommandHistorySpecs
{
    private sealed record History(string Name, bool HasNoTags, Attempt[] Attempts, Outcome Outcome);

    private sealed record Attempt(int? Result, string? Error, string? Close, bool Lose, bool Abort);

    private sealed record Outcome(int? Result = null, bool? MayHaveHappened = null, string? Code = null, string? Message = null);

    // They run together, because most of their time is the delay before a repeat.
    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Each_history_has_its_outcome()
    {
        var table = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "command-histories.json"));
        var histories = JsonSerializer.Deserialize<History[]>(table, JsonSerializerOptions.Web)!;

        var outcomes = await Task.WhenAll(histories.Select(history => Record.ExceptionAsync(() => PlayAsync(history).WaitAsync(Eventually.Limit))));

        Assert.NotEmpty(histories);
        Assert.All(histories.Zip(outcomes), each => Assert.True(each.Second is null, $"{each.First.Name}: {each.Second}"));
    }

    [Fact]
    public async Task A_command_that_has_only_waited_behind_others_names_the_queue_and_one_without_a_connection_names_the_server()
    {
        var server = new ScriptedServer();
        await using var connection = server.CreateConnection();
        var soon = TimeSpan.FromMilliseconds(50);
        var unconnected = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Pay", [], soon));
        await connection.StartAsync();
        for (var sent = 0; sent < 32; sent++)
        {
            _ = connection.CommandAsync("Pay", []);
            await server.Calls.ReadAsync();
        }

        var queued = await Assert.ThrowsAsync<CommandException>(() => connection.CommandAsync("Pay", [], soon));

        Assert.Equal("Pay: the server was not available. Nothing has changed.", unconnected.Message);
        Assert.StartsWith("Pay: it has waited in the client's queue", queued.Message, StringComparison.Ordinal);
        Assert.Equal(("unavailable", false), (queued.Code, queued.MayHaveHappened));
    }

    private static async Task PlayAsync(History history)
    {
        var server = new ScriptedServer { HasNoTags = history.HasNoTags };
        await using var connection = server.CreateConnection();
        using var cancel = new CancellationTokenSource();
        await connection.StartAsync();

        var command = connection.CommandAsync<int>("Pay", [], cancel: cancel.Token);
        HashSet<string> keys = [];
        foreach (var attempt in history.Attempts)
        {
            var call = await server.Calls.ReadAsync();
            keys.Add(call.Arguments[0].ToString());
            if (attempt.Lose)
                server.Lose();
            else if (attempt.Abort)
                await cancel.CancelAsync();
            else if (attempt.Close is not null)
                server.Close(attempt.Close);
            else if (attempt.Error is not null)
                call.Fail(attempt.Error);
            else
                call.Complete(attempt.Result);
        }

        Assert.Equal(history.Outcome, await Record.ExceptionAsync(() => command) switch
        {
            CommandException failure => new Outcome(null, failure.MayHaveHappened, failure.Code, history.Outcome.Message is null ? null : failure.Message),
            CommandCanceledException canceled => new Outcome(MayHaveHappened: canceled.MayHaveHappened),
            _ => new Outcome(await command),
        });
        Assert.Matches($@"^command\([0-9a-f]{{32}}{(history.HasNoTags ? "" : "-user-tag1")},1,1\)$", Assert.Single(keys));
    }
}
