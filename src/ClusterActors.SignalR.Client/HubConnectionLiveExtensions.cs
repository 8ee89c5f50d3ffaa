using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Extension methods that read the view and the history of a room through any reconnect.</summary>
/// <remarks>
/// You can begin to read before the connection has started. Reading pauses while it is reconnecting or stopped, and a failed stream is
/// opened again. It ends when you cancel it or leave the loop, or with <see cref="ObjectDisposedException"/> when the connection is disposed.
/// Each method lowers the connection's <see cref="HubConnection.ServerTimeout"/> to 20 seconds, unless you have changed it.
/// </remarks>
public static class HubConnectionLiveExtensions
{
    /// <summary>Starts a connection, and retries with the delays of <see cref="RetryForever"/> until it is connected.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="options">Receives the failures.</param>
    /// <param name="cancel">Ends the attempts.</param>
    /// <exception cref="HttpRequestException">The negotiation got the status 401 or 403.</exception>
    public static async Task StartWithRetryAsync(this HubConnection connection, LiveOptions? options = null, CancellationToken cancel = default)
    {
        var monitor = ConnectionMonitor.Of(connection);
        monitor.Reset();
        for (var failures = 0L; connection.State != HubConnectionState.Connected; failures++)
        {
            try
            {
                if (connection.State == HubConnectionState.Disconnected)
                {
                    await connection.StartAsync(cancel).ConfigureAwait(false);
                    break;
                }
            }
            catch (Exception failure)
            {
                monitor.RecordFailure(failure);
                if (ConnectionMonitor.IsDenial(failure))
                    throw;
                cancel.ThrowIfCancellationRequested();
                monitor.ThrowIfDisposed();
                (options ?? new()).OnError(failure);
            }

            await Task.Delay(RetryForever.DelayAfter(failures), cancel).ConfigureAwait(false);
        }

        // The first command then knows its user, even if the connection is dead by that time.
        _ = ConnectionUser.Of(connection).GetTagAsync();
    }

    /// <summary>Returns the status of a connection and of all its watches and follows, and then each change. A slow reader skips to the newest.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="cancel">Ends the reading.</param>
    public static IAsyncEnumerable<LiveStatus> WatchStatusAsync(this HubConnection connection, CancellationToken cancel = default) =>
        ConnectionMonitor.Of(connection).WatchAsync(cancel);

    /// <summary>Returns the view of a room, and a new object after each change. A slow reader skips to the newest view.</summary>
    /// <typeparam name="TView">The type into which the view is deserialized.</typeparam>
    /// <param name="connection">The connection.</param>
    /// <param name="method">A hub method that returns the result of <c>WatchChangesAsync</c>.</param>
    /// <param name="args">Its arguments.</param>
    /// <param name="options">Receives the failures, and deserializes the view.</param>
    /// <param name="cancel">Ends the watch.</param>
    /// <exception cref="JsonException">The view does not fit <typeparamref name="TView"/>.</exception>
    public static async IAsyncEnumerable<TView> WatchAsync<TView>(
        this HubConnection connection, string method, object?[] args, LiveOptions? options = null, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        var stream = new ViewStream<TView>(StreamSource.Named(connection, method, args), options ?? new());
        await foreach (var view in stream.ReadAsync(cancel).ConfigureAwait(false))
            yield return view;
    }

    /// <summary>Returns each entry of a room's history once and in order, and then waits for new ones.</summary>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <param name="connection">The connection.</param>
    /// <param name="method">A hub method that returns the result of <c>WatchHistoryAsync</c>. Its last argument is the last number seen.</param>
    /// <param name="args">Its other arguments.</param>
    /// <param name="options">Sets where to begin, receives the failures, and learns of trimmed entries.</param>
    /// <param name="cancel">Ends the reading.</param>
    /// <remarks>
    /// An entry that does not fit <typeparamref name="T"/> is reported and skipped. With MessagePack or Newtonsoft.Json, SignalR may only log it.
    /// </remarks>
    public static IAsyncEnumerable<FollowedEntry<T>> FollowAsync<T>(
        this HubConnection connection, string method, object?[] args, LiveOptions? options = null, CancellationToken cancel = default) =>
        HistoryStream<T>.EntriesOf(connection.FollowChangesAsync<T>(method, args, options, cancel));

    /// <summary>Works like <see cref="FollowAsync"/>, and also returns the entries that the room replaces or erases.</summary>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <param name="connection">The connection.</param>
    /// <param name="method">A hub method that returns the result of <c>WatchHistoryChangesAsync</c>. Its last argument is the last number seen.</param>
    /// <param name="args">Its other arguments.</param>
    /// <param name="options">Sets where to begin, receives the failures, and learns of trimmed entries.</param>
    /// <param name="cancel">Ends the reading.</param>
    /// <remarks>An edit can arrive again after a reconnect, and can name an entry from before your first one.</remarks>
    public static async IAsyncEnumerable<FollowedChange<T>> FollowChangesAsync<T>(
        this HubConnection connection, string method, object?[] args, LiveOptions? options = null, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        var stream = new HistoryStream<T>(StreamSource.Named(connection, method, args), options ?? new());
        await foreach (var change in stream.ReadAsync(cancel).ConfigureAwait(false))
            yield return change;
    }
}
