using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Types;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Projections;

/// <summary>What one worker has yet to deliver to a projection.</summary>
/// <param name="Pending">The rooms that wait.</param>
/// <param name="Lag">The age of the oldest change among them.</param>
/// <param name="Failing">How many of them have failed alone.</param>
/// <param name="Examples">The oldest few of those.</param>
internal sealed record Backlog(int Pending, TimeSpan Lag, int Failing, FailingRoom[] Examples);

/// <summary>Delivers rooms to one projection on one worker. Thread-safe.</summary>
/// <remarks>
/// <list type="number">
/// <item>A save gets a version, and is written after a marker of its room (<see cref="ProjectedRoom"/>).</item>
/// <item>The durable state goes into the <see cref="DeliveryQueue"/>, and from there to the user's class. The room may stop or move meanwhile.</item>
/// <item>The <see cref="MarkerLedger"/> tells the <see cref="ProjectionKeeper"/> when to remove the marker.</item>
/// <item>The leading worker takes over the markers that others have left. It delivers the stored state, and has the room save again.</item>
/// <item>That worker also runs a <see cref="ProjectionPass"/> over all rooms, for the changes that have no marker.</item>
/// </list>
/// </remarks>
internal sealed class Projection : IDisposable
{
    private const int MaxErrorLength = 500;

    private readonly RoomContext _context;
    private readonly RoomType _type;
    private readonly Lock _lock = new();
    private readonly DeliveryQueue _queue;
    private readonly MarkerLedger _ledger;
    private readonly CancellationTokenSource _stop = new();
    private readonly ITimer _timer;
    private long _timerAt = DeliveryQueue.Never;
    private long _delivered;
    private long _lastFailedStart;

    public Projection(RoomContext context, ProjectionClass projection, ProjectionTiming timing)
    {
        _context = context;
        _type = context.Types.Find(projection.RoomType)!;
        _queue = new DeliveryQueue((long)timing.Gather.TotalMilliseconds);
        _ledger = new MarkerLedger((long)timing.MarkerLifetime.TotalMilliseconds);
        Class = projection;
        Name = projection.Name;
        Index = new ProjectionIndex(projection);
        Keeper = new ProjectionKeeper(context, this, timing);

        // The user's code must not inherit the context of the request that has first used rooms.
        using (ExecutionContext.SuppressFlow())
            _timer = _context.Clock.NewTimer(BeginDeliveries);
    }

    public ProjectionClass Class { get; }

    public string Name { get; }

    public ProjectionIndex Index { get; }

    public ProjectionKeeper Keeper { get; }

    /// <summary>Is cancelled when the worker has stopped.</summary>
    public CancellationToken Stopped => _stop.Token;

    /// <summary>How many rooms this worker has delivered.</summary>
    public long Delivered => Volatile.Read(ref _delivered);

    /// <summary>When the last batch began that has failed, as in <see cref="RoomClock.Uptime"/>.</summary>
    public long LastFailedStart => Volatile.Read(ref _lastFailedStart);

    /// <inheritdoc cref="MarkerLedger.Floor"/>
    public long Floor => _ledger.Floor;

    /// <inheritdoc cref="MarkerLedger.Highest"/>
    public long Highest => _ledger.Highest;

    public Backlog Backlog => With((queue, _) =>
    {
        var now = Now;
        var examples = queue.Failing
            .OrderBy(room => room.Since)
            .Take(ProjectionsView.MaxFailingRooms)
            .Select(room => new FailingRoom(room.Id, now - room.Since, room.Error));
        return new Backlog(queue.Count, TimeSpan.FromMilliseconds(now - (queue.OldestSince ?? now)), queue.Failing.Count(), [.. examples]);
    });

    private long Now => _context.Clock.Uptime;

    /// <summary>Describes a failure for an operator by its innermost cause, because Entity Framework and others wrap the database's message.</summary>
    public static string Describe(Exception failure)
    {
        var cause = failure.GetBaseException();
        var text = $"{cause.GetType().Name}: {cause.Message}";
        return Wording.WithoutControls(string.Concat(text[..Math.Min(text.Length, MaxErrorLength)].EnumerateRunes()));
    }

    /// <summary>Reads or changes the queue and the ledger, and then begins the deliveries that are due.</summary>
    public T With<T>(Func<DeliveryQueue, MarkerLedger, T> use)
    {
        lock (_lock)
        {
            var result = use(_queue, _ledger);
            Schedule();
            return result;
        }
    }

    /// <inheritdoc cref="With{T}"/>
    public void With(Action<DeliveryQueue, MarkerLedger> use) => With((queue, ledger) =>
    {
        use(queue, ledger);
        return true;
    });

    /// <summary>Returns the marker for a room's next save: that of its last one, or a new one that is yet to be stored.</summary>
    public Marker BeginSave(string id, Marker? last)
    {
        lock (_lock)
            return last is not null && MarkerLedger.TryBeginSave(last) ? last : _ledger.BeginSave(Index.NewMarker(id, _context.Clock.Now), Now);
    }

    /// <summary>Ends a save.</summary>
    /// <param name="marker">Its marker.</param>
    /// <param name="saved">What is durable; <see langword="null"/> if the write has failed.</param>
    public void EndSave(Marker marker, RoomCopy? saved)
    {
        lock (_lock)
        {
            if (saved is null)
                MarkerLedger.FailSave(marker);
            else
                _ledger.EndSave(marker, saved.Version, _queue.TryAdd(saved, Now));
            Schedule();
        }
    }

    /// <summary>Reads a room from the store. See <see cref="RoomCopy.Read"/>.</summary>
    public async Task<RoomCopy?> ReadAsync(string id)
    {
        var floor = Floor;
        using var timeout = NewTimeout();
        return RoomCopy.Read(id, await _context.Node.Store.ReadAsync(new RoomKey(_type.Name, id), timeout.Token).ConfigureAwait(false), floor);
    }

    /// <summary>Reads the <see cref="HighestVersion"/>, and raises it if this worker knows a higher one.</summary>
    public async Task SyncHighestAsync(CancellationToken cancellation)
    {
        var (stored, expected) = await HighestVersion.ReadAsync(_context.Node.Store, Name, cancellation).ConfigureAwait(false);
        With((_, ledger) => ledger.NoteStored(stored));
        var highest = Highest;
        if (highest > stored && await HighestVersion.TryWriteAsync(_context.Node.Store, Name, highest, expected, cancellation).ConfigureAwait(false))
            With((_, ledger) => ledger.NoteStored(highest));
    }

    /// <summary>Begins a pass that an operator or an import has ordered.</summary>
    public async Task<ProjectionPass?> RebuildAsync(CancellationToken cancellation)
    {
        await SyncHighestAsync(cancellation).ConfigureAwait(false);
        return await ProjectionPass
            .ChangeAsync(_context.Node.Store, Name, last => ProjectionPass.Restarted(last, Highest, _context.Clock.Now), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Runs the user's code in a scope of its own. It gives up waiting after <see cref="RoomOptions.CallTimeout"/>, or a shorter limit.</summary>
    public async Task RunAsync(Func<IServiceProvider, CancellationToken, Task> code, TimeSpan? limit = null)
    {
        using var timeout = NewTimeout();
        var isShortened = limit < _context.Options.CurrentCallTimeout;
        if (isShortened)
            timeout.Restart(limit!.Value);
        var cancel = timeout.Token;
        try
        {
            await Task.Run(RunInScopeAsync, cancel).WaitAsync(cancel).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested && !Stopped.IsCancellationRequested)
        {
            throw new TimeoutException(isShortened
                ? $"It has not returned within {limit!.Value.TotalSeconds} s, which is the limit while a batch that has failed is split."
                : $"It has not returned within {_context.Options.CallTimeout.TotalSeconds} s (RoomOptions.CallTimeout).");
        }
        catch (Exception thrown) when (ThrownExceptions.Readable(thrown, "The projection") is var substitute && substitute != thrown)
        {
            throw substitute;
        }

        async Task RunInScopeAsync()
        {
            var scope = _context.Services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
                await code(scope.ServiceProvider, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the limit for one operation of the store or of the user's code.</summary>
    public ClockTimeout NewTimeout() => _context.Clock.NewTimeout(_context.Options.CurrentCallTimeout, Stopped);

    /// <summary>Counts and logs a failure, which is tried again.</summary>
    /// <param name="id">A room that it concerns, or <c>*</c>.</param>
    /// <param name="purpose">Continues the word "cannot".</param>
    /// <param name="failure">The cause.</param>
    public void Report(string id, string purpose, Exception failure)
    {
        if (!Stopped.IsCancellationRequested)
            _context.Monitor.ProjectionFailed(_type, id, $"The projection {Name} cannot {purpose}, and tries again.", failure);
    }

    public void Dispose()
    {
        _timer.Dispose();
        _ = _stop.CancelAsync();
    }

    // Call it under the lock.
    private void Schedule()
    {
        var next = _queue.NextAt;
        if (next >= _timerAt || !_context.Node.Gate.IsOpen)
            return;
        _timerAt = next;
        _timer.Change(TimeSpan.FromMilliseconds(Math.Max(next - Now, 0)), Timeout.InfiniteTimeSpan);
    }

    private void BeginDeliveries()
    {
        lock (_lock)
        {
            _timerAt = DeliveryQueue.Never;
            while (_queue.Take(Now) is { } delivery)
                _ = Task.Run(() => DeliverAsync(delivery));
            Schedule();
        }
    }

    private async Task DeliverAsync(Delivery delivery)
    {
        Dictionary<string, string> unreadable = [];
        var rooms = await ReadStatesAsync(delivery, unreadable).ConfigureAwait(false);
        var error = rooms.Count == 0 ? null : await TryApplyAsync(delivery, rooms).ConfigureAwait(false);
        _context.Monitor.Health.NoteDelivery(Name, rooms.Select(room => new RoomKey(_type.Name, room.Copy.Id)), error, delivery.StartedAt);
        if (delivery.Lane == Lane.Failing)
            await Task.WhenAll(delivery.Rooms.Where(copy => error is not null || unreadable.ContainsKey(copy.Id)).Select(RefreshAsync)).ConfigureAwait(false);
        With((queue, ledger) =>
        {
            queue.End(delivery, unreadable, error, Now);
            if (error is not null || unreadable.Count > 0)
                _lastFailedStart = Math.Max(_lastFailedStart, delivery.StartedAt);
            if (error is not null)
                return;
            _delivered += rooms.Count;
            foreach (var (copy, _) in rooms)
                ledger.NoteDelivered(copy.Id, copy.Version);
        });
    }

    private async Task<List<(RoomCopy Copy, object? State)>> ReadStatesAsync(Delivery delivery, Dictionary<string, string> unreadable)
    {
        var shapes = _context.Node.Shapes;
        using var timeout = shapes is null ? null : NewTimeout();
        List<(RoomCopy, object?)> rooms = new(delivery.Rooms.Count);
        foreach (var copy in delivery.Rooms)
        {
            try
            {
                var state = copy.ReadState(_type.State!);
                if (shapes is not null && state is { Lacks: [_, ..] lacks })
                    await shapes.RequireExplainedAsync(_type.Name, ShapeRecord.State, lacks, timeout!.Token).ConfigureAwait(false);
                rooms.Add((copy, state?.Value));
            }
            catch (Exception failure)
            {
                unreadable[copy.Id] = $"The stored state cannot be read. {Describe(failure)}";
                Report(copy.Id, "read the room's state", failure);
            }
        }

        return rooms;
    }

    /// <returns>Why it has failed, or <see langword="null"/>.</returns>
    private async Task<string?> TryApplyAsync(Delivery delivery, List<(RoomCopy Copy, object? State)> rooms)
    {
        var origins = delivery.Rooms.SelectMany(room => room.Traces);
        using var activity = _context.Monitor.Traces.StartBatch(Class, delivery.Rooms.Count, origins, isRetry: delivery.Lane != Lane.Fresh);
        try
        {
            var states = rooms.Select(room => (room.Copy.Id, room.Copy.Version, room.State));
            await RunAsync((scope, cancel) => Class.ApplyAsync(scope, states, cancel), delivery.Timeout).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            if (!Stopped.IsCancellationRequested)
                activity?.Fail(failure);
            Report(rooms.Count == 1 ? rooms[0].Copy.Id : "*", rooms.Count == 1 ? "write the room" : $"write a batch of {rooms.Count} rooms", failure);
            return Describe(failure);
        }
    }

    /// <summary>Looks whether a failing room has been corrected or deleted on another worker.</summary>
    private async Task RefreshAsync(RoomCopy failed)
    {
        try
        {
            var stored = await ReadAsync(failed.Id).ConfigureAwait(false) ?? new RoomCopy(failed.Id, failed.Version, State: null);
            With((queue, _) => queue.Refresh(failed, stored));
        }
        catch (Exception failure)
        {
            Report(failed.Id, "read the room", failure);
        }
    }
}
