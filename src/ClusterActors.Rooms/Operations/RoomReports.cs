using System.Text;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Rooms.Operations;

/// <summary>Describes the rooms of this worker for operators.</summary>
internal static class RoomReports
{
    private const int PageSize = 50;

    // Less than the time for which a survey waits.
    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns this worker's part of the reply. It starts no room.</summary>
    /// <param name="operations">The worker's rooms.</param>
    /// <param name="node">The worker's node id.</param>
    /// <param name="hasLease">Whether it may run rooms now.</param>
    /// <param name="request">What to report.</param>
    /// <param name="readsStore">Whether this worker is the one that reads, lists or deletes in the store.</param>
    public static async Task<RoomsView> OfAsync(RoomOperations operations, string node, bool hasLease, RoomsRequest request, bool readsStore)
    {
        var types = operations.Counts()
            .Where(counts => request.Type is null || counts.Type == request.Type)
            .Select(counts => new RoomTypeFigures(counts.Type, counts.Live, counts.Calls, counts.Failures, counts.Duration.TotalMilliseconds));
        var worker = new RoomWorker(node, hasLease, operations.Features.Overdue.Count, [.. types])
        {
            Problem = operations.Context.Hosting.State.Problem,
            Held = operations.Context.MonitorOrNull is null ? null : operations.Context.Node.Gate.WhyHeld,
        };
        if (request.Deletes)
            return new RoomsView([worker], [], []) { Deleted = readsStore ? await DeleteAsync(operations, request).ConfigureAwait(false) : null };
        if (request.Resolve is not null)
        {
            var resolved = readsStore ? await SetAsideCalls.ResolveAsync(operations, request).ConfigureAwait(false) : null;
            return new RoomsView([worker], [], []) { Resolved = resolved };
        }

        if (request is { Type: { } type, Id: { } id })
        {
            var key = new RoomKey(type, id);
            worker.Watchers = operations.Features.Feeds.Watchers.TryGetValue(key, out var watchers) ? watchers : null;
            var view = new RoomsView([worker], [], operations.Context.Types.IsLive(key) ? [new RunningRoom(type, id, node)] : []);
            if (!readsStore)
                return view;
            if (request.Table is not null)
                return view with { Rows = await RowsAsync(operations, key, request).ConfigureAwait(false) };
            var subscribers = SubscribersAsync(operations, key);
            return view with { Stored = await ReadAsync(operations, key).ConfigureAwait(false), Subscribers = await subscribers.ConfigureAwait(false) };
        }

        using var timeout = operations.Context.Clock.NewTimeout(StoreTimeout);
        var running = (request.Count == 0 ? [] : operations.Context.Types.LiveRooms)
            .Where(room => (request.Type is null || room.Type == request.Type) && room.Id.StartsWith(request.Prefix ?? "", StringComparison.Ordinal))
            .OrderBy(room => room.Type, StringComparer.Ordinal)
            .ThenBy(room => room.Id, StringComparer.Ordinal)
            .Take(request.Count);
        return new RoomsView([worker], [], [.. running.Select(room => new RunningRoom(room.Type, room.Id, node))])
        {
            Saved = readsStore && request.Prefix is { } prefix
                ? await ListAsync(operations, new(request.Type!, prefix, request.After, PageSize)).ConfigureAwait(false)
                : null,
            Schedules = readsStore && request.Type is null
                ? await JobReports.SchedulesForViewersAsync(operations.Features.Schedules, timeout.Token).ConfigureAwait(false)
                : null,
            SetAside = readsStore && request.Type is null ? await operations.SetAside.ReadAsync(timeout.Token).ConfigureAwait(false) : null,
            UnregisteredTypes = readsStore && request.Type is null ? await operations.Unregistered.ReadAsync(timeout.Token).ConfigureAwait(false) : null,
            Failing = readsStore && request.Type is null ? await operations.Failing.ReadAsync(timeout.Token).ConfigureAwait(false) : null,
        };
    }

    private static async Task<DeletedRooms> DeleteAsync(RoomOperations operations, RoomsRequest request) =>
        operations.Context.Hosting.State.WhyNotReady is { } problem
            ? new DeletedRooms(0, Problem: problem)
            : await RoomDeletion.RunAsync(operations, request).ConfigureAwait(false);

    private static async Task<SavedRoom?> ReadAsync(RoomOperations operations, RoomKey key)
    {
        if (operations.Context.Hosting.State.Conflict is { } conflict)
            return Unreadable(conflict);
        using var timeout = operations.Context.Clock.NewTimeout(StoreTimeout);
        try
        {
            if (await operations.InspectAsync(key, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false) is not { } stored)
                return null;
            return new SavedRoom(Encoding.UTF8.GetBytes(stored.State ?? ""), stored.Alarms, stored.Problem)
            {
                Calls = SetAsideCalls.Describe(operations.Context, stored.Relations),
                Jobs = JobReports.JobsOf(key, stored.Record, operations.Context.Node.Now),
                SetAsideAlarms = [.. stored.Record.Alarms.Where(alarm => alarm.Value.IsSetAside).Select(alarm => alarm.Key).Order(StringComparer.Ordinal)],
                Tables = TableReports.TablesOf(stored.Record.Tables),
                History = await HistoryReports.HistoryOfAsync(operations.Features, key, stored.Record.History, timeout.Token).ConfigureAwait(false),
            };
        }
        catch (Exception failure)
        {
            return Unreadable(ReasonOf(failure, timeout));
        }

        static SavedRoom Unreadable(string reason) => new(default, new Dictionary<string, DateTimeOffset>(), $"The room store cannot be read: {reason}");
    }

    private static async Task<SavedRows> RowsAsync(RoomOperations operations, RoomKey key, RoomsRequest request)
    {
        if (operations.Context.Hosting.State.Conflict is { } conflict)
            return Unreadable(conflict);
        using var timeout = operations.Context.Clock.NewTimeout(StoreTimeout);
        try
        {
            return await TableReports.RowsOfAsync(operations.Context, key, request, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            return Unreadable(ReasonOf(failure, timeout));
        }

        static SavedRows Unreadable(string reason) => new([], Problem: $"The rows cannot be read: {reason}");
    }

    private static async Task<RoomSubscribers?> SubscribersAsync(RoomOperations operations, RoomKey key)
    {
        // The node has not started.
        if (operations.Context.MonitorOrNull is null)
            return null;
        var members = await operations.Context.Node.Audience.MembersAsync(key, isCountOnly: false).ConfigureAwait(false);
        return new RoomSubscribers(
            [.. members.Connections.Take(RoomsView.MaxItems).Select(member => new RoomSubscriber(member.ConnectionId, member.User))],
            members.Unanswered.Count == 0 ? members.Count : null);
    }

    private static async Task<SavedRooms> ListAsync(RoomOperations operations, RoomListing listing)
    {
        using var timeout = operations.Context.Clock.NewTimeout(StoreTimeout);
        try
        {
            var reading = listing.ReadAsync(operations.Context, room => !room.IsEmpty, timeout.Token);
            var (rooms, next) = await reading.WaitAsync(timeout.Token).ConfigureAwait(false);
            return new()
            {
                Ids = [.. rooms.Select(room => room.Id)],
                Unreadable = [.. rooms.Where(room => room.Problem is not null).Select(room => room.Id)],
                Next = next,
            };
        }
        catch (Exception failure)
        {
            return new() { Ids = [], Unreadable = [], Problem = $"The room store cannot be listed: {ReasonOf(failure, timeout)}" };
        }
    }

    private static string ReasonOf(Exception failure, CancellationTokenSource timeout) =>
        timeout.IsCancellationRequested ? $"no reply within {StoreTimeout.TotalSeconds} s" : failure.Message;
}
