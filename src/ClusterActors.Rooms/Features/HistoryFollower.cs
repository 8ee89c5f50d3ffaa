using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Features;

/// <summary>Begins to follow a room's history.</summary>
/// <remarks>The application's serializers read and write its entries, and may block. So a follower is no <see cref="IRoomStream"/>.</remarks>
internal static class HistoryFollower
{
    /// <summary>Gives each enumeration a follower of its own.</summary>
    private sealed class Followers<T>(RoomKey room, Func<string, IAsyncEnumerable<T>> follow) : IAsyncEnumerable<T>
    {
        public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
            follow(TagOf(room)).GetAsyncEnumerator(cancellationToken);
    }

    /// <inheritdoc cref="IRoomRef.WatchHistoryChangesAsync"/>
    public static IAsyncEnumerable<HistoryChange<T>> ChangesAsync<T>(
        RoomFeatures features, RoomType type, RoomKey room, CheckedReader? reader, long after, CancellationToken cancellation) =>
        new Followers<HistoryChange<T>>(room, tag => new HistoryFollower<T, HistoryChange<T>>(
                features, type, room, reader, (id, number, kind, value, hide) => new(number, kind, value) { HistoryId = id, RoomTag = tag, Hide = hide })
            .FollowAsync(after, withEdits: true, cancellation));

    /// <inheritdoc cref="IRoomRef.WatchHistoryAsync"/>
    public static IAsyncEnumerable<HistoryEntry<T>> EntriesAsync<T>(
        RoomFeatures features, RoomType type, RoomKey room, CheckedReader? reader, long after, CancellationToken cancellation) =>
        new Followers<HistoryEntry<T>>(room, tag => new HistoryFollower<T, HistoryEntry<T>>(
                features, type, room, reader, (id, number, _, value, hide) => new(number, value!) { HistoryId = id, RoomTag = tag, Hide = hide })
            .FollowAsync(after, withEdits: false, cancellation));

    // Clients compare the tags of different instances, so the hash must never change.
    private static string TagOf(RoomKey room) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{room.Type}/{room.Id}")), 0, 4);
}

/// <summary>Follows a room's history for one reader. It waits through an outage of any length, and goes past entries that it cannot read.</summary>
/// <typeparam name="T">The type of the entries' values.</typeparam>
/// <typeparam name="TItem">What the reader gets for an entry.</typeparam>
internal sealed class HistoryFollower<T, TItem> : HistoryReader
    where TItem : class
{
    private const int ShortIdLength = 8;

    private static readonly TimeSpan AskPause = TimeSpan.FromSeconds(1);

    private readonly RoomFeeds _feeds;
    private readonly RoomType _type;
    private readonly CheckedReader? _reader;
    private readonly Func<string, long, HistoryChangeKind, T?, Action<JsonNode?>?, TItem> _toItem;

    // The history that is followed; empty until it has an entry. Each item carries the first digits.
    private string _id = "";
    private string _shortId = "";

    // The last entry that the reader has; 0 for none. Erased and unreadable entries can lie between it and the last one that was looked at.
    private long _given;
    private long _passed;

    // The time of the last entry that was looked at, which tells it from another one with its number; 0 if it is not known.
    private long _passedTime;

    // The edits up to this revision have been told.
    private long _revision;

    public HistoryFollower(
        RoomFeatures features, RoomType type, RoomKey room, CheckedReader? reader, Func<string, long, HistoryChangeKind, T?, Action<JsonNode?>?, TItem> toItem)
        : base(features.Context, features.Segments, room, reader)
    {
        _feeds = features.Feeds;
        _type = type;
        _reader = reader;
        _toItem = toItem;
    }

    /// <summary>Watches the heads of the history, and gives what is new to the reader.</summary>
    public IAsyncEnumerable<TItem> FollowAsync(long after, bool withEdits, CancellationToken cancellation)
    {
        var right = _reader is not null && _type.MustCheck(_reader.Caller) ? new ReadRight(_reader.Caller.User) : null;
        var heads = _feeds.WatchHeadsAsync(Room, right, new Watcher(resumesInline: false), CancellationToken.None);
        return FollowAsync(heads, right, after, withEdits, cancellation);
    }

    /// <summary>Gives what is new to the reader with each head. The first head decides where a negative position begins.</summary>
    public async IAsyncEnumerable<TItem> FollowAsync(
        IAsyncEnumerable<TopicVersion> heads, ReadRight? right, long after, bool withEdits, [EnumeratorCancellation] CancellationToken cancellation)
    {
        long? generation = null;
        await foreach (var version in heads.WithCancellation(cancellation).ConfigureAwait(false))
        {
            await UseAsync(version.History, after, cancellation).ConfigureAwait(false);
            if (version.Generation != (generation ?? version.Generation))
                await CheckRestoreAsync(cancellation).ConfigureAwait(false);
            generation = version.Generation;

            // If the history was empty, all its entries are new ones, however many the next head has.
            after = Math.Max(after, 0);
            while (true)
            {
                right?.Check();
                CheckPosition();
                if (withEdits && _revision < Log.Revision)
                {
                    await foreach (var edit in ReadEditsAsync(cancellation).ConfigureAwait(false))
                        yield return edit;
                    continue;
                }

                if (_passed >= Log.Last)
                    break;
                foreach (var item in await ReadFromAsync(_passed + 1, cancellation).ConfigureAwait(false))
                {
                    _passedTime = item.Time;
                    if (await ChangeOfAsync(++_passed, item, cancellation).ConfigureAwait(false) is { } entry)
                        yield return entry;
                }
            }
        }
    }

    protected override void OnLost(string problem) => Report($"{problem} Followers continue without it.");

    protected override async Task<TResult> RetryAsync<TResult>(Func<CancellationToken, Task<TResult>> read, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await base.RetryAsync(read, cancellation).ConfigureAwait(false);
            }
            catch (RoomException failure) when (failure.Error == RoomError.Timeout)
            {
                Context.MonitorOrNull?.Failed(_type, Room.Id, "watch", $"{failure.Message} The watch waits.");
            }
        }
    }

    protected override async Task<HistoryExtent> AskAsync(CheckedReader user, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await user.AskAsync(cancellation).ConfigureAwait(false);
            }
            catch (RoomException failure) when (RoomFeed.EndsByItself(failure))
            {
                Context.MonitorOrNull?.Failed(_type, Room.Id, "watch", $"{failure.Message} The watch waits.");
                await Context.Clock.DelayAsync(AskPause, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Takes the log from a head. With the first one that has entries, it finds where the reader begins.</summary>
    private async ValueTask UseAsync(HistoryHead head, long after, CancellationToken cancellation)
    {
        Allowed = HistoryExtent.Of(head.Log);

        // A returning reader may come from an instance that is ahead of this one, and must not get an older edit than it has.
        var isReturning = _id.Length == 0 && after > 0;
        var mayBeBehind = isReturning && (after > head.Log.Last || head.Log.Edits?.RevisionKnownWith(after) < head.Log.Revision);
        Log = head.IsPartial || mayBeBehind ? await ReadLogAsync(cancellation).ConfigureAwait(false) : head.Log;
        if (_id.Length > 0)
            return;
        _given = Math.Max(after, 0);
        _passed = _given;
        if (after > Log.Last)
            throw Deleted();
        if (after < 0 && await FindOldestOfNewestAsync<T>((int)-after, cancellation).ConfigureAwait(false) is > 0 and var oldest)
            _passed = oldest - 1;
        _revision = isReturning ? Log.Edits?.RevisionKnownWith(after) ?? 0 : Log.Revision;
        _id = Log.Id;
        _shortId = _id[..Math.Min(_id.Length, ShortIdLength)];
    }

    /// <summary>Throws if an import has taken back entries or edits that the reader has. An import begins a new generation of the feed.</summary>
    private async ValueTask CheckRestoreAsync(CancellationToken cancellation)
    {
        // A head can lack the newest entries.
        if (IsBehind())
            Log = await ReadLogAsync(cancellation).ConfigureAwait(false);
        if (_id != Log.Id)
            return;
        var isRestored = IsBehind() || (_passedTime != 0 && _passed >= Log.First
            && await ReadFromAsync(_passed, cancellation).ConfigureAwait(false) is [{ Time: not 0 } last, ..] && last.Time != _passedTime);
        if (isRestored)
            throw Refusal($"The history of {Room} was restored from a backup after the reader has seen entry {_given}. It now begins at entry {Log.First}.");

        bool IsBehind() => _id == Log.Id && (Log.Last < _passed || Log.Revision < _revision);
    }

    /// <summary>Throws if the entries that the reader needs next are gone. A reader that has none yet continues with the oldest.</summary>
    private void CheckPosition()
    {
        if (_id != Log.Id)
            throw Deleted();
        if (_passed + 1 < Log.First)
        {
            _passed = _given == 0 ? Log.First - 1 : throw Trimmed();
            _passedTime = 0;
        }
    }

    /// <summary>Reads the entries that were passed, and have been edited since.</summary>
    private async IAsyncEnumerable<TItem> ReadEditsAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var edits = Log.Edits!;
        var number = 0L;
        foreach (var mark in edits.MarksAfter(_revision))
        {
            var last = Math.Min(mark.To, _passed);
            while ((number = Math.Max(number, Math.Max(mark.From, Log.First))) <= Math.Min(last, Log.Last))
            {
                var items = await ReadFromAsync(number, cancellation).ConfigureAwait(false);
                CheckPosition();
                foreach (var item in items.Take((int)(last - number + 1)))
                {
                    // A segment can be ahead of the log. Such an edit is told with a later head.
                    if (item.Revision > _revision && item.Revision <= edits.Revision
                        && await ChangeOfAsync(number, item, cancellation).ConfigureAwait(false) is { } change)
                    {
                        yield return change;
                    }

                    number++;
                }
            }
        }

        _revision = edits.Revision;
    }

    /// <summary>Returns what to tell the reader about an entry. Clients rely on it that an edit is never for a number beyond their last.</summary>
    private async ValueTask<TItem?> ChangeOfAsync(long number, HistoryItem item, CancellationToken cancellation)
    {
        var isNew = number > _given;
        var isForReader = IsFor<T>(item);
        var (value, failure) = isForReader ? await ValueOfAsync<T>(number, item, cancellation).ConfigureAwait(false) : default;
        if (failure is not null)
            Report($"{failure.Message} Followers continue without it. Replace or erase the entry, or read it as another type.");
        if (!isForReader || failure is not null)
            return isNew ? null : _toItem(_shortId, number, HistoryChangeKind.Erased, default, null);
        _given = Math.Max(_given, number);
        return _toItem(_shortId, number, isNew ? HistoryChangeKind.Appended : HistoryChangeKind.Replaced, value, FilterOf<T>(item));
    }

    private void Report(string problem) => Context.MonitorOrNull?.Failed(_type, Room.Id, "entry", problem);

    private RoomException Deleted() =>
        Refusal($"The history of {Room} was deleted, or the reader has entry {_given} from another one. It now begins at entry {Log.First}.");
}
