using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.SignalR.Client;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>Takes the .NET client through command-histories.json. live.specs.js does the same with the JavaScript client.</summary>
/// <remarks>A history lists how the server ends each attempt of one command, and the outcome that the application must then see.</remarks>
public class CommandHistorySpecs
{
    private sealed record History(string Name, bool HasNoTags, Attempt[] Attempts, Outcome Outcome);

    private sealed record Attempt(int? Result, string? Error, string? Close, bool Lose, bool Abort);

    private sealed record Outcome(int? Result = null, bool? MayHaveHappened = null, string? Code = null, string? Message = null);

    private sealed record Message(string? Protocol, string? Target, string? InvocationId, string[]? Arguments);

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>A server that the test plays. Each of its connections has another user.</summary>
    private sealed class ScriptedServer(bool hasNoTags) : IConnectionFactory
    {
        private const char Separator = '\x1e';

        private int _users;

        public Channel<(Message Call, PipeWriter Output)> Calls { get; } = Channel.CreateUnbounded<(Message, PipeWriter)>();

        public static void Send(PipeWriter output, object message)
        {
            lock (output)
                _ = output.WriteAsync(Encoding.UTF8.GetBytes(JsonSerializer.Serialize(message, JsonSerializerOptions.Web) + Separator)).AsTask();
        }

        public ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            var (up, down) = (new Pipe(), new Pipe());
            _ = ServeAsync(up.Reader, down.Writer);
            return new(new DefaultConnectionContext { Transport = new DuplexPipe(down.Reader, up.Writer) });
        }

        private async Task ServeAsync(PipeReader input, PipeWriter output)
        {
            while (await input.ReadAsync() is { IsCompleted: false, Buffer: var buffer })
            {
                for (; buffer.PositionOf((byte)Separator) is { } end; buffer = buffer.Slice(buffer.GetPosition(1, end)))
                    Receive(JsonSerializer.Deserialize<Message>(buffer.Slice(0, end).ToArray(), JsonSerializerOptions.Web)!, output);
                input.AdvanceTo(buffer.Start, buffer.End);
            }
        }

        private void Receive(Message message, PipeWriter output)
        {
            if (message.Protocol is not null)
                Send(output, new { });
            else if (message.Target == CommandUsers.Method && hasNoTags)
                Send(output, new { type = 3, message.InvocationId, error = $"Failed to invoke '{message.Target}' due to an error on the server." });
            else if (message.Target == CommandUsers.Method)
                Send(output, new { type = 2, message.InvocationId, item = $"tag{Interlocked.Increment(ref _users)}" });
            else if (message.Target is not null)
                Calls.Writer.TryWrite((message, output));
        }
    }

    // They run together, because most of their time is the delay before a repeat.
    [Fact]
    public async Task Each_history_has_its_outcome()
    {
        var table = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "command-histories.json"));
        var histories = JsonSerializer.Deserialize<History[]>(table, JsonSerializerOptions.Web)!;

        var outcomes = await Task.WhenAll(histories.Select(history => Record.ExceptionAsync(() => PlayAsync(history).WaitAsync(Eventually.Limit))));

        Assert.NotEmpty(histories);
        Assert.All(histories.Zip(outcomes), each => Assert.True(each.Second is null, $"{each.First.Name}: {each.Second}"));
    }

    private static async Task PlayAsync(History history)
    {
        var server = new ScriptedServer(history.HasNoTags);
        var builder = new HubConnectionBuilder().WithAutomaticReconnect([TimeSpan.Zero]);
        builder.Services.AddSingleton<IConnectionFactory>(server).AddSingleton<EndPoint>(new IPEndPoint(IPAddress.Loopback, 0));
        await using var connection = builder.Build();
        connection.ServerTimeout = TimeSpan.FromHours(1);
        using var cancel = new CancellationTokenSource();
        await connection.StartAsync();

        var command = connection.CommandAsync<int>("Pay", [], cancel: cancel.Token);
        HashSet<string> keys = [];
        foreach (var attempt in history.Attempts)
        {
            var (call, output) = await server.Calls.Reader.ReadAsync();
            keys.Add(call.Arguments![0]);
            if (attempt.Lose)
                await output.CompleteAsync();
            else if (attempt.Abort)
                await cancel.CancelAsync();
            else if (attempt.Close is not null)
                ScriptedServer.Send(output, new { type = 7, error = attempt.Close, allowReconnect = true });
            else if (attempt.Error is not null)
                ScriptedServer.Send(output, new { type = 3, call.InvocationId, attempt.Error });
            else
                ScriptedServer.Send(output, new { type = 3, call.InvocationId, attempt.Result });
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
