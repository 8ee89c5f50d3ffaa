using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>A server that a test plays for the .NET client, as scripted-hub.js is for the page's. Each of its connections has another user.</summary>
internal sealed class ScriptedServer : IConnectionFactory
{
    /// <summary>A call or a stream of the client.</summary>
    public sealed record Invocation(string Target, string? Id, JsonElement[] Arguments, PipeWriter Output)
    {
        public void Complete(object? result) => Send(Output, new { type = 3, InvocationId = Id, result });

        public void Fail(string error) => Send(Output, new { type = 3, InvocationId = Id, error });

        public void Give(object item) => Send(Output, new { type = 2, InvocationId = Id, item });

        public void End() => Send(Output, new { type = 3, InvocationId = Id });
    }

    private sealed record Message(string? Protocol, int Type, string? Target, string? InvocationId, JsonElement[]? Arguments);

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>A method that only replies. Its reply arrives after all that the server has sent before.</summary>
    public const string Ping = "Ping";

    private const char Separator = '\x1e';
    private const int StreamInvocation = 4;

    private readonly Channel<Invocation> _calls = Channel.CreateUnbounded<Invocation>();
    private readonly Channel<Invocation> _streams = Channel.CreateUnbounded<Invocation>();
    private volatile PipeWriter? _output;
    private int _users;

    public bool HasNoTags { get; init; }

    /// <summary>Whether it refuses the hello, as an instance of version 0.17 does.</summary>
    public bool HasNoHello { get; set; }

    public int MaxCalls { get; init; } = 64;

    public int? MaxCallBytes { get; init; }

    public ChannelReader<Invocation> Calls => _calls.Reader;

    public ChannelReader<Invocation> Streams => _streams.Reader;

    public HubConnection CreateConnection()
    {
        var builder = new HubConnectionBuilder().WithAutomaticReconnect([TimeSpan.Zero]).WithServerTimeout(TimeSpan.FromHours(1));
        builder.Services.AddSingleton<IConnectionFactory>(this).AddSingleton<EndPoint>(new IPEndPoint(IPAddress.Loopback, 0));
        return builder.Build();
    }

    public void Lose()
    {
        var output = _output!;
        lock (output)
            output.Complete();
    }

    public void Close(string error) => Send(_output!, new { type = 7, error, allowReconnect = true });

    public ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var (up, down) = (new Pipe(), new Pipe());
        _ = ServeAsync(up.Reader, _output = down.Writer, $"tag{Interlocked.Increment(ref _users)}");
        return new(new DefaultConnectionContext { Transport = new DuplexPipe(down.Reader, up.Writer) });
    }

    private static void Send(PipeWriter output, object message)
    {
        lock (output)
            _ = output.WriteAsync(Encoding.UTF8.GetBytes(JsonSerializer.Serialize(message, JsonSerializerOptions.Web) + Separator)).AsTask();
    }

    private async Task ServeAsync(PipeReader input, PipeWriter output, string userTag)
    {
        while (await input.ReadAsync() is { IsCompleted: false, Buffer: var buffer })
        {
            for (; buffer.PositionOf((byte)Separator) is { } end; buffer = buffer.Slice(buffer.GetPosition(1, end)))
                Receive(JsonSerializer.Deserialize<Message>(buffer.Slice(0, end).ToArray(), JsonSerializerOptions.Web)!, output, userTag);
            input.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private void Receive(Message message, PipeWriter output, string userTag)
    {
        if (message.Protocol is not null)
            Send(output, new { });
        if (message.Target is null)
            return;
        var invocation = new Invocation(message.Target, message.InvocationId, message.Arguments!, output);
        switch (message.Target)
        {
            case CommandUsers.Method when HasNoTags:
            case "ClusterActors.Hello" when HasNoHello:
                invocation.Fail($"Failed to invoke '{message.Target}' due to an error on the server.");
                break;
            case CommandUsers.Method:
                invocation.Give(userTag);
                break;
            case "ClusterActors.Hello":
                invocation.Complete(new { userTag, MaxCalls, MaxCallBytes });
                break;
            case Ping:
                invocation.End();
                break;
            default:
                (message.Type == StreamInvocation ? _streams : _calls).Writer.TryWrite(invocation);
                break;
        }
    }
}
