using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>An entry of a room's history.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
/// <param name="Number">Its position in the history, from 1.</param>
/// <param name="Value">The value that the room has appended.</param>
public sealed record FollowedEntry<T>(long Number, T Value);

/// <summary>Extension methods that read the view and the history of a room through any reconnect.</summary>
/// <remarks>
/// You can begin to read before the connection has started. Reading pauses while it is reconnecting or stopped, and a failed stream is
/// opened again. It ends when you cancel it or leave the loop, or with <see cref="ObjectDisposedException"/> when the connection is disposed.
/// </remarks>
public static partial class HubConnectionLiveExtensions
{
    // A HubConnection has no event for StartAsync, so a stream without a connection checks its state at this interval.
    private static readonly TimeSpan StateInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Starts a connection, and retries with the delays of <see cref="RetryForever"/> until it is connected.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="options">Receives the failures.</param>
    /// <param name="cancel">Ends the attempts.</param>
    /// <exception cref="HttpRequestException">The negotiation got the status 401 or 403.</exception>
    public static async Task StartWithRetryAsync(this HubConnection connection, LiveOptions? options = null, CancellationToken cancel = default)
    {
        ArgumentNullException.ThrowIfNull(connection);
        for (var failures = 0L; connection.State != HubConnectionState.Connected; failures++)
        {
            try
            {
                if (connection.State == HubConnectionState.Disconnected)
                {
                    await connection.StartAsync(cancel).ConfigureAwait(false);
                    return;
                }
            }
            catch (Exception failure) when (failure is not HttpRequestException { StatusCode: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden })
            {
                cancel.ThrowIfCancellationRequested();
                ThrowIfDisposed(connection);
                (options ?? new()).OnError(failure);
            }

            await Task.Delay(RetryForever.DelayAfter(failures), cancel).ConfigureAwait(false);
        }
    }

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
        options ??= new();
        await foreach (var view in KeepStreamingAsync(connection, OpenAsync, options.OnError, cancel).ConfigureAwait(false))
            yield return view.Read<TView>(options.Json);

        async IAsyncEnumerable<ViewDocument> OpenAsync([EnumeratorCancellation] CancellationToken close)
        {
            var view = new ViewDocument();
            var patches = await connection.StreamAsChannelCoreAsync<object?>(method, args, close).ConfigureAwait(false);
            while (await patches.WaitToReadAsync(close).ConfigureAwait(false))
            {
                while (patches.TryRead(out var patch))
                    view.Apply(patch);
                yield return view;
            }
        }
    }

    /// <summary>Returns each entry of a room's history once and in order, and then waits for new ones.</summary>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <param name="connection">The connection.</param>
    /// <param name="method">A hub method that returns the result of <c>WatchHistoryAsync</c>. Its last argument is the last number seen.</param>
    /// <param name="args">Its other arguments.</param>
    /// <param name="options">Sets where to begin, receives the failures, and learns of trimmed entries.</param>
    /// <param name="cancel">Ends the reading.</param>
    /// <exception cref="JsonException">A value does not fit <typeparamref name="T"/>. With MessagePack, SignalR logs and skips it instead.</exception>
    public static async IAsyncEnumerable<FollowedEntry<T>> FollowAsync<T>(
        this HubConnection connection, string method, object?[] args, LiveOptions? options = null, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        options ??= new();
        var (after, isJson) = (options.After, true);
        await foreach (var item in KeepStreamingAsync(connection, OpenAsync, Fail, cancel).ConfigureAwait(false))
        {
            if ((item is JsonElement json ? json.Deserialize<FollowedEntry<T>>(options.Json) : item) is not FollowedEntry<T> { Number: > 0 } entry)
                throw new InvalidDataException($"An item has no number. {method} must return the result of WatchHistoryAsync.");
            if (entry.Number <= after)
                continue;
            after = entry.Number;
            yield return entry;
        }

        // SignalR skips an item that does not fit its type, so JSON is read without one. Another protocol needs a second stream with the type.
        async IAsyncEnumerable<object?> OpenAsync([EnumeratorCancellation] CancellationToken close)
        {
            var untyped = isJson ? connection.StreamAsyncCore<object?>(method, [.. args, after], close) : AsyncEnumerable.Empty<object?>();
            await foreach (var item in untyped.TakeWhile(each => isJson = each is JsonElement).ConfigureAwait(false))
                yield return item;
            if (isJson)
                yield break;
            await foreach (var entry in connection.StreamAsyncCore<FollowedEntry<T>>(method, [.. args, after], close).ConfigureAwait(false))
                yield return entry;
        }

        void Fail(Exception failure)
        {
            var isTrimmed = long.TryParse(FirstEntry().Match(failure.Message).Groups[1].ValueSpan, CultureInfo.InvariantCulture, out var first);
            if (isTrimmed)
                after = first - 1;
            if (isTrimmed && options.OnTrimmed is { } onTrimmed)
                onTrimmed(first);
            else
                options.OnError(failure);
        }
    }

    /// <summary>Keeps one stream open whenever there is a connection, and returns the items of all these streams.</summary>
    private static async IAsyncEnumerable<T> KeepStreamingAsync<T>(
        HubConnection connection, Func<CancellationToken, IAsyncEnumerable<T>> open, Action<Exception> fail, [EnumeratorCancellation] CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(connection);
        for (var failures = 0L; ; failures++)
        {
            for (; connection.State != HubConnectionState.Connected; failures = 0)
            {
                ThrowIfDisposed(connection);
                await Task.Delay(StateInterval, cancel).ConfigureAwait(false);
            }

            using var close = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            var items = open(close.Token).GetAsyncEnumerator(close.Token);
            try
            {
                for (; await TryMoveNextAsync(items, fail).ConfigureAwait(false); failures = 0)
                    yield return items.Current;
            }
            finally
            {
                // This ends the stream on the server too.
                await close.CancelAsync().ConfigureAwait(false);
                await items.DisposeAsync().ConfigureAwait(false);
            }

            await Task.Delay(RetryForever.DelayAfter(failures), cancel).ConfigureAwait(false);
        }
    }

    private static async ValueTask<bool> TryMoveNextAsync<T>(IAsyncEnumerator<T> items, Action<Exception> fail)
    {
        try
        {
            return await items.MoveNextAsync().ConfigureAwait(false) ? true : throw new HubException("The server ended the stream.");
        }
        catch (Exception failure)
        {
            // Without a failure, the caller has cancelled the stream or stopped the connection.
            if (failure is not OperationCanceledException)
                fail(failure);
            return false;
        }
    }

    // HubConnection has no property for this. Remove checks it, and has no other effect for a name without a handler.
    private static void ThrowIfDisposed(HubConnection connection) => connection.Remove(nameof(HubConnectionLiveExtensions));

    [GeneratedRegex(@"begins at entry (\d+)\D*$")]
    private static partial Regex FirstEntry();
}
