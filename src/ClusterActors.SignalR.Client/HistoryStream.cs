using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterActors.Rooms.Json;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Follows a history. Each stream continues after the last entry that has found room in the backlog.</summary>
internal sealed partial class HistoryStream<T>(StreamSource source, LiveOptions options) : LiveStream(source, options)
{
    private sealed record JsonItem(long Number, JsonElement Kind, JsonElement Value, string? HistoryId, string? RoomTag);

    // The value is deserialized by the reader, so that the stream is read quickly.
    private sealed record Change(long Number, FollowedChangeKind Kind, string? HistoryId, string? RoomTag, Func<T?> ReadValue);

    private sealed record EditNotice(ConcurrentDictionary<long, Change> Edits, long Number);

    private sealed class OtherHistoryException(string method, bool isSameRoom) : HubException(isSameRoom
        ? $"The history of {method} was deleted, and begins again. Set OnTrimmed to clear the old entries."
        : $"{method} gives another history than before, as after a change of the login. Follow it again, or set OnTrimmed to continue.")
    {
        public bool IsSameRoom => isSameRoom;
    }

    private static readonly Lazy<bool> NeedsSystemJson = new(() =>
        new ValueWriter(JsonSerializerOptions.Web, ValueReader.ContractsOf(typeof(T)), whole: typeof(T)).NeedsSystemJson(typeof(T)));

    // Edits do not count against the backlog, because the next stream would send them all again. Only the newest of each entry waits.
    private ConcurrentDictionary<long, Change> _edits = new();
    private int _waitingEntries;

    // The last argument of the hub method: the last number seen, 0 for the oldest entry, or the negative count of the newest ones.
    private long _after = options.After == 0 && options.Last is { } last ? -last : options.After;
    private bool _isJson = true;

    // The history that the reader has entries of, and its room.
    private string? _historyId;
    private string? _roomTag;

    protected override bool MayBeSilent => true;

    public static IAsyncEnumerable<FollowedEntry<T>> EntriesOf(IAsyncEnumerable<FollowedChange<T>> changes) =>
        changes.Where(change => change.Kind == FollowedChangeKind.Appended).Select(change => new FollowedEntry<T>(change.Number, change.Value!));

    public async IAsyncEnumerable<FollowedChange<T>> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        await foreach (var item in ReadBacklogAsync(cancel).ConfigureAwait(false))
        {
            if (Take(item) is not { } change)
                continue;
            T? value;
            try
            {
                value = change.Kind == FollowedChangeKind.Erased ? default : change.ReadValue();
            }
            catch (Exception failure)
            {
                var problem = $"Entry {change.Number} of {Source.Name} does not fit {typeof(T).Name}, and is skipped. {failure.Message}";
                Options.OnError(new JsonException(problem, failure));
                continue;
            }

            yield return new(change.Number, change.Kind, value);
        }
    }

    // SignalR skips an item that does not fit its type, so JSON is read without one. Another protocol needs a second stream with the type.
    protected override async IAsyncEnumerable<object?> Open([EnumeratorCancellation] CancellationToken close)
    {
        var untyped = _isJson ? Source.Open([_after], close) : AsyncEnumerable.Empty<object?>();
        await foreach (var item in untyped.Select(JsonOf).TakeWhile(json => _isJson = json is not null).ConfigureAwait(false))
            yield return item;
        if (_isJson)
            yield break;
        await foreach (var change in Source.Connection.StreamAsyncCore<FollowedChange<T>>(Source.Method, [.. Source.Args, _after], close).ConfigureAwait(false))
            yield return change;
    }

    protected override bool TryReceive(object? item)
    {
        var change = Parse(item);
        if (change?.HistoryId is { } id)
            EnterHistory(id, change.RoomTag);
        switch (change)
        {
            case { Kind: FollowedChangeKind.Appended } entry when entry.Number > _after:
                if (Volatile.Read(ref _waitingEntries) >= MaxBacklog)
                    return false;
                Interlocked.Increment(ref _waitingEntries);
                _after = entry.Number;
                Enqueue(entry);
                break;
            case { Kind: FollowedChangeKind.Replaced or FollowedChangeKind.Erased } edit:
                if (!_edits.TryGetValue(edit.Number, out var older) || !_edits.TryUpdate(edit.Number, edit, older))
                {
                    _edits[edit.Number] = edit;
                    Enqueue(new EditNotice(_edits, edit.Number));
                }

                break;
        }

        return true;
    }

    protected override Action? Recover(Exception failure)
    {
        if (failure is OtherHistoryException && Options.OnTrimmed is { } clear)
        {
            (_after, _historyId, _edits) = (-Options.Last ?? 0, null, new());
            return () => clear(1);
        }

        if (failure is OtherHistoryException { IsSameRoom: true })
        {
            (_after, _edits) = (-Options.Last ?? 0, new());
            return () => Options.OnError(failure);
        }

        if (FirstEntryOf(failure) is not { } first)
            return null;

        // The callback learns that the history has begun again.
        if (Options.OnTrimmed is not null && first <= _after)
            _historyId = null;

        // A busy history soon trims that entry too, so the server chooses the oldest one.
        _after = 0;
        _edits = new();
        return Options.OnTrimmed is { } onTrimmed ? () => onTrimmed(first) : () => Options.OnError(failure);
    }

    // A server with System.Text.Json cannot know that its client uses Newtonsoft.Json, which would skip an entry of a derived type.
    private static JsonElement? JsonOf(object? item) => StreamItems.JsonOf(item) ?? (NeedsSystemJson.Value ? StreamItems.JsonOfToken(item) : null);

    // A kind is missing, a name or a number. A later version may send one that is unknown here.
    private static FollowedChangeKind? KindOf(JsonElement kind) =>
        kind.ValueKind == JsonValueKind.Undefined ? FollowedChangeKind.Appended
        : Enum.TryParse<FollowedChangeKind>(kind.ToString(), ignoreCase: true, out var known) ? known
        : null;

    private static long? FirstEntryOf(Exception failure) =>
        failure is StreamException known ? known.FirstEntry
        : long.TryParse(FirstEntry().Match(failure.Message).Groups[1].ValueSpan, CultureInfo.InvariantCulture, out var first) ? first
        : null;

    [GeneratedRegex(@"(?:^| HubException: )The history .*begins at entry (\d+)\.(?: The earlier entries were trimmed\.)?(?: \(trimmed\))?$")]
    private static partial Regex FirstEntry();

    // A reader that cannot clear its entries continues only in the same room, and from the start of the new history.
    private void EnterHistory(string id, string? roomTag)
    {
        var isSameRoom = roomTag is not null && roomTag == _roomTag;
        var mayContinue = isSameRoom && _after <= 0 && Options.OnTrimmed is null;
        if (id != (_historyId ?? id) && !mayContinue)
            throw new OtherHistoryException(Source.Name, isSameRoom);
        (_historyId, _roomTag) = (id, roomTag ?? _roomTag);
    }

    private Change? Parse(object? item) => item switch
    {
        FollowedChange<T> { Number: > 0 } typed => new(typed.Number, typed.Kind, typed.HistoryId, typed.RoomTag, () => typed.Value),
        JsonElement { ValueKind: JsonValueKind.Object } json when json.Deserialize<JsonItem>(JsonSerializerOptions.Web) is { Number: > 0 } parsed =>
            KindOf(parsed.Kind) is { } kind ? new(parsed.Number, kind, parsed.HistoryId, parsed.RoomTag, () => ValueOf(parsed)) : null,
        _ => throw new InvalidDataException($"An item has no number. {Source.Name} must return the result of WatchHistoryAsync."),
    };

    private T? ValueOf(JsonItem item) =>
        item.Value.ValueKind == JsonValueKind.Undefined ? default : ValueReader.Of<T>(Json).Read<T>(JsonMarshal.GetRawUtf8Value(item.Value));

    private Change? Take(object item)
    {
        if (item is EditNotice notice)
            return notice.Edits.TryRemove(notice.Number, out var edit) ? edit : null;
        Interlocked.Decrement(ref _waitingEntries);
        return (Change)item;
    }
}
