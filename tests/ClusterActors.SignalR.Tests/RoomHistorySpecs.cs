using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Tests;

/// <summary>Takes the .NET client's room object through room-histories.json. room-histories.specs.js does the same with the page's.</summary>
/// <remarks>The first member of a step is its kind. It is an action of the program or of the server, or what one of them must then see.</remarks>
public sealed class RoomHistorySpecs
{
    private sealed record History(string Name, Hello? Hello, JsonElement[] Steps);

    private sealed record Hello(int MaxCalls = 64, int? MaxCallBytes = null);

    /// <param name="Value">The reply.</param>
    /// <param name="View">The last view that the watch had when the call ended.</param>
    /// <param name="Code">The code of the error.</param>
    /// <param name="MayHaveHappened">Set for each error.</param>
    /// <param name="Says">A part of the error's message.</param>
    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
    private sealed record Outcome(int? Value = null, string? View = null, string? Code = null, bool? MayHaveHappened = null, string? Says = null);

    private sealed class Player(ScriptedServer server, HubConnection connection, CancellationToken end)
    {
        // A call that waits in vain for its view ends after 10 seconds.
        private static readonly TimeSpan EndLimit = TimeSpan.FromSeconds(9);

        private readonly Dictionary<string, (Task<Outcome> Outcome, CancellationTokenSource Cancel)> _calls = [];
        private readonly Dictionary<string, ScriptedServer.Invocation> _attempts = [];
        private readonly Dictionary<string, string> _lanes = [];
        private readonly Dictionary<string, ConcurrentQueue<string>> _seen = new() { ["views"] = [], ["entries"] = [], ["errors"] = [] };
        private ScriptedServer.Invocation? _stream;

        public async Task PlayAsync(JsonElement step)
        {
            var first = step.EnumerateObject().First();
            var name = first.Value.ToString();
            switch (first.Name)
            {
                case "call":
                    var cancel = new CancellationTokenSource();
                    _calls.Add(name, (CallAsync(name, step, cancel.Token), cancel));
                    break;
                case "cancel":
                    await _calls[name].Cancel.CancelAsync();
                    break;
                case "read":
                    _ = ReadAsync(name);
                    break;
                case "sent":
                    ExpectAttempt(_attempts[name] = await server.Calls.ReadAsync(end), name, step.GetProperty("key").ToString());
                    break;
                case "reply" when step.TryGetProperty("error", out var error):
                    _attempts[name].Fail(error.ToString());
                    break;
                case "reply":
                    _attempts[name].Complete(step.GetProperty("with"));
                    break;
                case "opened":
                    _stream = await server.Streams.ReadAsync(end);
                    var further = name == "Query" ? """Find {"text":"a"}""" : Optional(step, "after").ToString();
                    Assert.Equal($"ClusterActors.{name} board a {further}".TrimEnd(), $"{_stream.Target} {string.Join(' ', _stream.Arguments)}");
                    break;
                case "item":
                    _stream!.Give(first.Value);
                    break;
                case "complete":
                    _stream!.End();
                    break;
                case "lose":
                    server.Lose();
                    break;
                case "waits":
                    await ExpectSilenceAsync();
                    Assert.False(_calls[name].Outcome.IsCompleted);
                    break;
                case "ends":
                    ExpectOutcome(step.GetProperty("outcome").Deserialize<Outcome>(JsonSerializerOptions.Web)!, await _calls[name].Outcome.WaitAsync(EndLimit));
                    break;
                default:
                    var expected = first.Value.Deserialize<string[]>()!;
                    await Eventually.HoldsAsync(() => _seen[first.Name].Count >= expected.Length, $"the {first.Name} arrive");
                    Assert.Equal(expected, _seen[first.Name]);
                    break;
            }
        }

        /// <summary>Lets the client handle what the server has sent, and checks that it has sent no call which the history lacks.</summary>
        public async Task ExpectSilenceAsync()
        {
            for (var round = 0; round < 10; round++)
                await connection.InvokeAsync(ScriptedServer.Ping, end);
            Assert.False(server.Calls.TryPeek(out _));
        }

        private static JsonElement? Optional(JsonElement step, string name) => step.TryGetProperty(name, out var member) ? member : null;

        private static void ExpectOutcome(Outcome expected, Outcome actual)
        {
            Assert.Equal(expected, actual with { View = expected.View is null ? null : actual.View, Says = expected.Says });
            Assert.Contains(expected.Says ?? "", actual.Says ?? "", StringComparison.Ordinal);
        }

        private void ExpectAttempt(ScriptedServer.Invocation attempt, string name, string numbers)
        {
            var (id, key) = (attempt.Arguments[1].ToString(), attempt.Arguments[4].ToString());
            Assert.Equal(("ClusterActors.Call", name), (attempt.Target, attempt.Arguments[2].ToString()));
            Assert.Matches($@"^command\([0-9a-f]{{32}}-user-tag1,{numbers}\)$", key);

            // Each room has a lane of its own.
            var lane = key.Split('-')[0];
            _lanes.TryAdd(id, lane);
            Assert.Equal(id, Assert.Single(_lanes, each => each.Value == lane).Key);
        }

        private async Task<Outcome> CallAsync(string name, JsonElement step, CancellationToken cancel)
        {
            var room = connection.GetRoom("board", Optional(step, "room")?.ToString() ?? "a");
            TimeSpan? timeout = Optional(step, "timeout") is { } time ? TimeSpan.FromMilliseconds(time.GetInt32()) : null;
            try
            {
                return new(await room.CallAsync<int?>(name, Optional(step, "input"), timeout, cancel).ConfigureAwait(false), _seen["views"].LastOrDefault());
            }
            catch (CommandException failure)
            {
                return new(Code: failure.Code, MayHaveHappened: failure.MayHaveHappened, Says: failure.Message);
            }
            catch (CommandCanceledException canceled)
            {
                return new(MayHaveHappened: canceled.MayHaveHappened);
            }
        }

        private async Task ReadAsync(string kind)
        {
            var room = connection.GetRoom("board", "a");
            var options = new LiveOptions
            {
                OnError = failure => _seen["errors"].Enqueue((failure as StreamException)?.Code ?? failure.Message),
                OnTrimmed = first => _seen["entries"].Enqueue($"trimmed to {first}"),
            };
            var values = kind switch
            {
                "watch" => room.WatchAsync<string>(options, end),
                "query" => room.WatchAsync<string>("Find", new { Text = "a" }, options, end),
                _ => room.FollowAsync<string>(options, end).Select(entry => entry.Value),
            };
            await foreach (var value in values.ConfigureAwait(false))
                _seen[kind == "follow" ? "entries" : "views"].Enqueue(value);
        }
    }

    // They run together, because most of their time is the delay before a repeat.
    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Each_history_has_its_outcomes()
    {
        var table = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "room-histories.json"));

        // What holds for the view holds for a query.
        var ofQueries = table.Replace("\"read\": \"watch\"", "\"read\": \"query\"", StringComparison.Ordinal)
            .Replace("\"opened\": \"Watch\"", "\"opened\": \"Query\"", StringComparison.Ordinal);
        History[] histories = [.. Read(table), .. Read(ofQueries).Where(history => history.Steps.Any(step => step.TryGetProperty("read", out _)))];

        var failures = await Task.WhenAll(histories.Select(PlayAsync));

        Assert.NotEmpty(histories);
        Assert.All(failures, failure => Assert.True(failure is null, failure));

        static History[] Read(string json) => JsonSerializer.Deserialize<History[]>(json, JsonSerializerOptions.Web)!;
    }

    /// <summary>Returns the step that has failed, with the reason.</summary>
    private static async Task<string?> PlayAsync(History history)
    {
        var hello = history.Hello ?? new();
        var server = new ScriptedServer { MaxCalls = hello.MaxCalls, MaxCallBytes = hello.MaxCallBytes };
        await using var connection = server.CreateConnection();
        using var end = new CancellationTokenSource(Eventually.Limit);
        await connection.StartAsync();

        // A room that nothing uses is forgotten, and then numbers its calls anew.
        var room = connection.GetRoom("board", "a");
        var player = new Player(server, connection, end.Token);
        foreach (var step in history.Steps)
        {
            if (await Record.ExceptionAsync(() => player.PlayAsync(step)) is { } failure)
                return $"{history.Name}, at {step}: {failure.Message}";
        }

        GC.KeepAlive(room);
        return await Record.ExceptionAsync(player.ExpectSilenceAsync) is null ? null : $"{history.Name}: a further call was sent.";
    }
}
