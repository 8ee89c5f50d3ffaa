using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;

namespace ClusterActors.FleetTests.Life;

/// <summary>A client of the life test's handler or hub. It runs one command at a time, and answers a close frame as a browser does.</summary>
/// <param name="isHub">Whether to speak SignalR's JSON protocol.</param>
/// <param name="cancel">Ends the connection.</param>
internal sealed class LifeClient(bool isHub, CancellationToken cancel) : IAsyncDisposable
{
    private const char Separator = '\u001e';
    private const string HubClose = "{\"type\":7";

    private readonly ClientWebSocket _socket = new() { Options = { Proxy = null } };
    private readonly Channel<string> _replies = Channel.CreateUnbounded<string>();
    private Task _receiving = Task.CompletedTask;

    /// <summary>Raised with the sender and the number of each group message.</summary>
    public event Action<string, long>? Heard;

    public bool IsOpen => !_receiving.IsCompleted;

    public async Task<bool> TryConnectAsync(LifeRun node)
    {
        try
        {
            await _socket.ConnectAsync(new Uri($"ws://{node.Host}:{node.ClientPort}/life"), cancel);
            if (isHub)
                await SendAsync("""{"protocol":"json","version":1}""" + Separator);
            _receiving = ReceiveAsync();
            return true;
        }
        catch (Exception failure) when (IsEnd(failure))
        {
            return false;
        }
    }

    /// <summary>Returns the words of the reply. They start with <c>unknown</c> if the connection has ended.</summary>
    public async Task<string[]> RunAsync(string command)
    {
        try
        {
            await SendAsync(isHub ? $$"""{"type":1,"invocationId":"1","target":"Run","arguments":["{{command}}"]}{{Separator}}""" : command);
            return (await _replies.Reader.ReadAsync(cancel)).Split(' ');
        }
        catch (Exception failure) when (IsEnd(failure))
        {
            _socket.Abort();
            return ["unknown", failure.Message];
        }
    }

    public async ValueTask DisposeAsync()
    {
        _socket.Dispose();
        await _receiving;
    }

    private static bool IsEnd(Exception failure) =>
        failure is WebSocketException or OperationCanceledException or ObjectDisposedException or ChannelClosedException or IOException;

    private Task SendAsync(string text) => _socket.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, true, cancel);

    private async Task ReceiveAsync()
    {
        var (buffer, text) = (new byte[4096], "");
        try
        {
            while (await _socket.ReceiveAsync(buffer, cancel) is { MessageType: not WebSocketMessageType.Close } part)
            {
                text += Encoding.UTF8.GetString(buffer, 0, part.Count);
                var messages = (!isHub && part.EndOfMessage ? text + Separator : text).Split(Separator);
                text = messages[^1];
                foreach (var message in messages[..^1])
                    Handle(isHub ? Unwrap(JsonElement.Parse(message)) : message);
                if (messages.Any(message => message.StartsWith(HubClose, StringComparison.Ordinal)))
                    break;
            }

            await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancel);
        }
        catch (Exception failure) when (IsEnd(failure))
        {
            // Nodes are killed on purpose.
        }
        finally
        {
            _replies.Writer.Complete();
        }
    }

    private static string? Unwrap(JsonElement message) => message.TryGetProperty("arguments", out var arguments) ? arguments[0].GetString()
        : message.TryGetProperty("error", out var error) ? $"unknown {error}"
        : null;

    private void Handle(string? text)
    {
        if (text?.Split(' ') is ["said", var sender, var number])
            Heard?.Invoke(sender, long.Parse(number, null));
        else if (text is not null)
            _replies.Writer.TryWrite(text);
    }
}
