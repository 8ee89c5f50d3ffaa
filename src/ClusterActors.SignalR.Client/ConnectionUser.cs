using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Asks the server for the user of each connection, so that a command can name the one who has given it. Thread-safe.</summary>
/// <remarks>The server replies with a tag in a stream that lasts as long as the connection. One that does not know the stream has no tags.</remarks>
internal sealed class ConnectionUser
{
    private const string Method = "ClusterActors.User";

    private static readonly ConditionalWeakTable<HubConnection, Lazy<ConnectionUser>> Users = [];

    private readonly HubConnection _connection;
    private readonly Lock _gate = new();
    private TaskCompletionSource<string> _tag = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Completes with the connection that the tag belongs to. The events of a connection come late, so they only serve where there is no stream.
    private Task _ended = Task.CompletedTask;
    private TaskCompletionSource _lost = new();
    private bool _isAsking;

    private ConnectionUser(HubConnection connection)
    {
        _connection = connection;
        connection.Reconnecting += NoteLoss;
        connection.Closed += NoteLoss;
        connection.Reconnected += id =>
        {
            _ = GetTagAsync();
            return Task.CompletedTask;
        };
    }

    public static ConnectionUser Of(HubConnection connection) => Users.GetValue(connection, key => new(() => new ConnectionUser(key))).Value;

    /// <summary>Returns the tag of the user who would give a command now, or an empty one. It asks the server if that is due, and never fails.</summary>
    /// <remarks>During an automatic reconnect, that is the user of the lost connection. Before a start, it is the user of the next one.</remarks>
    public Task<string> GetTagAsync()
    {
        var state = _connection.State;
        TaskCompletionSource<string> tag;
        lock (_gate)
        {
            if (_tag.Task.IsCompleted && _ended.IsCompleted && state != HubConnectionState.Reconnecting)
                _tag = new(TaskCreationOptions.RunContinuationsAsynchronously);
            tag = _tag;
            if (tag.Task.IsCompleted || _isAsking || state != HubConnectionState.Connected)
                return tag.Task;
            _isAsking = true;
        }

        _ = AskAsync(tag);
        return tag.Task;
    }

    /// <summary>Returns a task that completes with the present connection; <see langword="null"/> until the server has named its user.</summary>
    public Task? GetLifetime()
    {
        var tag = GetTagAsync();
        lock (_gate)
            return tag == _tag.Task && tag.IsCompleted && !_ended.IsCompleted ? _ended : null;
    }

    private async Task AskAsync(TaskCompletionSource<string> tag)
    {
        string? answer;
        Task? ended = null;
        try
        {
            var stream = await _connection.StreamAsChannelCoreAsync(Method, typeof(string), []).ConfigureAwait(false);
            answer = await stream.WaitToReadAsync().ConfigureAwait(false) && stream.TryRead(out var item) ? item as string ?? "" : "";
            ended = answer == "" ? null : stream.Completion;
        }
        catch (Exception failure)
        {
            // After the loss of the connection, the next one is asked.
            answer = AttemptFailure.Of(failure) is AttemptFailure.Refusal ? "" : null;
        }

        lock (_gate)
        {
            _isAsking = false;
            _ended = ended ?? _lost.Task;
            if (answer is not null)
                tag.SetResult(answer);
        }
    }

    private Task NoteLoss(Exception? failure)
    {
        lock (_gate)
        {
            _lost.SetResult();
            _lost = new();
        }

        return Task.CompletedTask;
    }
}
