using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using ClusterActors.Rooms.Json;

namespace ClusterActors.SignalR.Client;

/// <summary>A room that a server offers with <c>MapRoomHub</c>. You get it from <see cref="HubConnectionRoomExtensions.GetRoom"/>. Thread-safe.</summary>
/// <remarks>
/// Calls and streams wait for the connection, and continue after each reconnect. A stream ends when you cancel it or leave its loop, or with
/// <see cref="ObjectDisposedException"/> when the connection is disposed.
/// </remarks>
public sealed class RemoteRoom
{
    private static readonly JsonElement NoInput = JsonElement.Parse("{}");
    private static readonly ConditionalWeakTable<JsonSerializerOptions, ConcurrentDictionary<Type, ValueWriter>> Writers = [];

    private readonly RoomClient _client;
    private readonly SharedRoom _shared;
    private readonly string _type;
    private readonly string? _id;
    private readonly JsonSerializerOptions _json;

    internal RemoteRoom(RoomClient client, string type, string? id, JsonSerializerOptions json) =>
        (_client, _shared, _type, _id, _json) = (client, client.GetRoom(type, id), type, id, json);

    /// <summary>Makes a call that takes effect once, and returns its reply. It is repeated until it has an outcome.</summary>
    /// <remarks>
    /// The calls of a connection to one room take effect in the order in which you make them, also if you do not await each one. A failed call
    /// does not stop the later ones. If the connection's user changes meanwhile, the call ends with the code <c>user-changed</c>.
    /// <para>
    /// It returns when each loop over the view or a query of this room has handled a view with its save. It waits at most 10 seconds for
    /// that view, and one more for a busy loop. A loop can make a call itself, and then gets the save with its next view.
    /// </para>
    /// </remarks>
    /// <typeparam name="TResult">The type into which the reply is deserialized.</typeparam>
    /// <param name="name">The name of the offered call, which is that of its type on the server unless it has <c>[RoomCall]</c>.</param>
    /// <param name="input">An object with the members of the call. It is serialized immediately.</param>
    /// <param name="timeout">When to give up, at most 12 hours. The default is 2 minutes. Keep it below half of <c>RoomOptions.KeyLifetime</c>.</param>
    /// <param name="cancel">Stops waiting and repeating. The call may still take effect.</param>
    /// <exception cref="CommandException">The call is refused, its input cannot be serialized, or the outcome is unknown.</exception>
    /// <exception cref="CommandCanceledException">The token was canceled before the reply.</exception>
    /// <exception cref="JsonException">The call has succeeded, but its reply does not fit <typeparamref name="TResult"/>.</exception>
    public async Task<TResult> CallAsync<TResult>(string name, object? input = null, TimeSpan? timeout = null, CancellationToken cancel = default)
    {
        var reply = await RunAsync(name, input, timeout, cancel).ConfigureAwait(false);
        try
        {
            return ValueReader.Of<TResult>(_json).Read<TResult>(JsonMarshal.GetRawUtf8Value(reply.GetProperty("value")));
        }
        catch (Exception failure)
        {
            throw new JsonException($"{_type}.{name} has succeeded, but its reply does not fit {typeof(TResult).Name}. {failure.Message}", failure);
        }
    }

    /// <summary>Makes a call that takes effect once, and ignores its reply. It is repeated until it has an outcome.</summary>
    /// <inheritdoc cref="CallAsync{TResult}" path="/remarks|/param|/exception[position() &lt; 3]"/>
    public Task CallAsync(string name, object? input = null, TimeSpan? timeout = null, CancellationToken cancel = default) =>
        RunAsync(name, input, timeout, cancel);

    /// <summary>Returns the room's view, and a new object after each change. A slow reader skips to the newest view, and a view never goes back.</summary>
    /// <typeparam name="TView">The type into which the view is deserialized.</typeparam>
    /// <param name="options">Receives the failures.</param>
    /// <param name="cancel">Ends the watch.</param>
    /// <exception cref="JsonException">The view does not fit <typeparamref name="TView"/>.</exception>
    public IAsyncEnumerable<TView> WatchAsync<TView>(LiveOptions? options = null, CancellationToken cancel = default) =>
        ReadViewsAsync<TView>(SourceOf(RoomWire.Watch, "watch"), options, cancel);

    /// <summary>Returns the result of a query that the server offers with <c>Watch</c>, and each new one, with the guarantees of the view.</summary>
    /// <remarks>A connection watches at most 100 queries. A further one reports the code <c>overloaded</c>, and tries again.</remarks>
    /// <typeparam name="TResult">The type into which the result is deserialized.</typeparam>
    /// <param name="name">The name of the query, which is that of its type on the server unless it has <c>[RoomCall]</c>.</param>
    /// <param name="input">An object with the members of the query. It is serialized immediately.</param>
    /// <param name="options">Receives the failures.</param>
    /// <param name="cancel">Ends the watch.</param>
    /// <exception cref="CommandException">The input cannot be serialized.</exception>
    /// <exception cref="JsonException">The result does not fit <typeparamref name="TResult"/>.</exception>
    [OverloadResolutionPriority(-1)]
    public IAsyncEnumerable<TResult> WatchAsync<TResult>(string name, object? input = null, LiveOptions? options = null, CancellationToken cancel = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return ReadViewsAsync<TResult>(SourceOf(RoomWire.Query, name, name, Serialize($"{_type}.{name}", input)), options, cancel);
    }

    /// <summary>Returns each entry of the room's history once and in order, and then waits for new ones.</summary>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <param name="options">Sets where to begin, receives the failures, and learns of trimmed entries.</param>
    /// <param name="cancel">Ends the reading.</param>
    /// <remarks>An entry that does not fit <typeparamref name="T"/> is reported and skipped.</remarks>
    public IAsyncEnumerable<FollowedEntry<T>> FollowAsync<T>(LiveOptions? options = null, CancellationToken cancel = default) =>
        HistoryStream<T>.EntriesOf(FollowChangesAsync<T>(options, cancel));

    /// <summary>Works like <see cref="FollowAsync"/>, and also returns the entries that the room replaces or erases.</summary>
    /// <inheritdoc cref="FollowAsync" path="/typeparam|/param"/>
    /// <remarks>An edit can arrive again after a reconnect, and can name an entry from before your first one.</remarks>
    public async IAsyncEnumerable<FollowedChange<T>> FollowChangesAsync<T>(
        LiveOptions? options = null, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        await foreach (var change in new HistoryStream<T>(SourceOf(RoomWire.Follow, "follow"), options ?? new()).ReadAsync(cancel).ConfigureAwait(false))
            yield return change;
    }

    private StreamSource SourceOf(string method, string verb, params object?[] args) =>
        new(_client.Connection, method, [_type, _id, .. args]) { Name = $"{_type}.{verb}", Channel = _client.Channel, Json = _json };

    private async IAsyncEnumerable<TView> ReadViewsAsync<TView>(StreamSource source, LiveOptions? options, [EnumeratorCancellation] CancellationToken cancel)
    {
        // Each loop over a query needs a place of its own.
        var own = source with { };
        using var progress = new ViewProgress();
        _shared.Add(progress);
        try
        {
            await foreach (var view in new ViewStream<TView>(own, options ?? new(), progress).ReadAsync(cancel).ConfigureAwait(false))
                yield return view;
        }
        finally
        {
            _shared.Remove(progress);
            _client.Channel.Release(own);
        }
    }

    // The call has its place in the lane before the first await, which gives it its order.
    private async Task<JsonElement> RunAsync(string name, object? input, TimeSpan? timeout, CancellationToken cancel)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var subject = $"{_type}.{name}";
        object?[] args = [_type, _id, name, Serialize(subject, input)];
        var busyAtCall = _shared.GetWatches().ToDictionary(watch => watch, watch => watch.BusyWith);
        var reply = (JsonElement)(await _client.Calls.RunAsync(_shared.Lane, subject, args, typeof(JsonElement), timeout, cancel).ConfigureAwait(false))!;
        if (RoomWire.VersionOf(reply) is { } saved)
            await Task.WhenAll(_shared.GetWatches().Select(watch => watch.WaitAsync(saved, busyAtCall.GetValueOrDefault(watch), cancel))).ConfigureAwait(false);
        return reply;
    }

    private JsonElement Serialize(string subject, object? input)
    {
        if (input is null)
            return NoInput;
        try
        {
            var writer = Writers.GetOrCreateValue(_json).GetOrAdd(input.GetType(), static (type, json) => new(json, ValueReader.ContractsOf(type)), _json);
            return JsonElement.Parse(writer.Write(input, input.GetType()), new() { MaxDepth = ArgumentCheck.MaxDepth });
        }
        catch (Exception failure)
        {
            throw Command.Unserializable(subject, mayHaveHappened: false, failure);
        }
    }
}
