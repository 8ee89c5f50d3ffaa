using ClusterActors.Protocol;

namespace ClusterActors.Rooms.Projections;

/// <summary>What is known against a room that waits for its delivery. Each lane has its own batches and pauses, so none holds up another.</summary>
internal enum Lane
{
    Fresh,

    /// <summary>It was in a batch that has failed.</summary>
    Suspect,

    /// <summary>It has failed alone.</summary>
    Failing,
}

/// <summary>One batch for a projection, ordered by id, so that the transactions of two workers lock their rows in the same order.</summary>
internal sealed record Delivery(Lane Lane, IReadOnlyList<RoomCopy> Rooms, long StartedAt)
{
    /// <summary>How long the projection may take, if that is less than usual.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.MaxValue;
}

/// <summary>Decides which rooms a projection gets next. It keeps the newest state of each, and does no I/O. Times are monotonic milliseconds.</summary>
/// <remarks>
/// A failure does not tell whether the target is down or one room is at fault. A lane therefore halves its batches after a failure, which
/// isolates a room, and doubles them after a success, which ends the backlog of an outage quickly. A room can also make its batches hang, so
/// suspects get only a few times as long as the last batch that has succeeded. A room that has failed alone has the full time again.
/// </remarks>
/// <param name="gather">The <see cref="ProjectionTiming.Gather"/>.</param>
internal sealed class DeliveryQueue(long gather)
{
    private sealed class PendingRoom(RoomCopy copy, long since)
    {
        public RoomCopy Copy { get; set; } = copy;

        /// <summary>The lowest version that has been added and is not delivered.</summary>
        public long FirstVersion { get; set; } = copy.Version;

        public long Since { get; set; } = since;

        public Lane Lane { get; set; }

        public string? Error { get; set; }
    }

    private sealed class LaneState
    {
        public Queue<PendingRoom> Waiting { get; } = new();

        public int Width { get; set; } = MaxBatch;

        public int Running { get; set; }

        /// <summary>How many batches have failed in a row.</summary>
        public int Failures { get; set; }

        public long PausedUntil { get; set; }
    }

    public const int MaxBatch = 256;
    public const int MaxRooms = 100_000;
    public const long MaxBytes = 64 * 1024 * 1024;
    public const long Never = long.MaxValue;

    private const int MaxBatchBytes = 1024 * 1024;
    private const int MaxFreshBatches = 4;

    // As many failures as it takes to isolate one room of a full batch.
    private const int FailuresWithoutPause = 9;

    private const int SuspectTimeoutFactor = 4;
    private const long MinSuspectTimeout = 2000;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ProbePause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxFreshPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FailingRound = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, PendingRoom> _items = new(StringComparer.Ordinal);
    private readonly LaneState[] _lanes = [new(), new(), new()];
    private long _bytes;
    private long _gatherUntil;
    private TimeSpan _suspectTimeout = TimeSpan.FromMilliseconds(MinSuspectTimeout);

    public int Count => _items.Count;

    /// <summary>Whether it is less than half full, so that rooms from the store leave space for the saves of this worker.</summary>
    public bool HasSpace => _items.Count < MaxRooms / 2 && _bytes < MaxBytes / 2;

    /// <summary>Whether rooms wait that have not failed, and the last of them have got through.</summary>
    public bool IsFlowing => this[Lane.Fresh] is { Failures: 0 } fresh && fresh.Waiting.Count + fresh.Running > 0;

    /// <summary>When the oldest change was made that is not delivered; <see langword="null"/> if there is none.</summary>
    public long? OldestSince => _items.Values.Min(item => (long?)item.Since);

    /// <summary>The rooms that have failed alone.</summary>
    public IEnumerable<(string Id, long Since, string Error)> Failing =>
        _items.Values.Where(item => item.Lane == Lane.Failing).Select(item => (item.Copy.Id, item.Since, item.Error!));

    /// <summary>When <see cref="Take"/> returns the next batch.</summary>
    public long NextAt => Math.Min(StartOf(Lane.Fresh), Math.Min(StartOf(Lane.Suspect), StartOf(Lane.Failing)));

    private LaneState this[Lane lane] => _lanes[(int)lane];

    /// <summary>Returns the lane of a room of which a version up to this one is not delivered; otherwise <see langword="null"/>.</summary>
    public Lane? LaneOf(string id, long version = long.MaxValue) => _items.TryGetValue(id, out var item) && item.FirstVersion <= version ? item.Lane : null;

    /// <summary>Has a state delivered, or a newer one in its place.</summary>
    /// <param name="copy">The state.</param>
    /// <param name="since">When it was saved.</param>
    /// <returns>False if the queue is full.</returns>
    public bool TryAdd(RoomCopy copy, long since)
    {
        if (!_items.TryGetValue(copy.Id, out var item))
        {
            if (_items.Count >= MaxRooms || _bytes + copy.Bytes > MaxBytes)
                return false;
            item = new PendingRoom(copy, since);
            _items.Add(copy.Id, item);
            _bytes += copy.Bytes;
            this[Lane.Fresh].Waiting.Enqueue(item);
            return true;
        }

        if (copy.Version > item.Copy.Version)
        {
            var merged = copy.After(item.Copy);
            if (_bytes + merged.Bytes - item.Copy.Bytes > MaxBytes)
                return false;
            Replace(item, merged);
        }

        item.FirstVersion = Math.Min(item.FirstVersion, copy.Version);
        item.Since = Math.Min(item.Since, since);
        return true;
    }

    /// <summary>Replaces a state that has failed with what was read from the store afterwards, unless a newer one has been added meanwhile.</summary>
    public void Refresh(RoomCopy failed, RoomCopy stored)
    {
        if (_items.TryGetValue(failed.Id, out var item) && ReferenceEquals(item.Copy, failed))
            Replace(item, stored.After(failed) with { Version = Math.Max(stored.Version, failed.Version) });
    }

    /// <summary>Begins the next batch; <see langword="null"/> if none is due.</summary>
    public Delivery? Take(long now)
    {
        for (var lane = Lane.Fresh; lane <= Lane.Failing; lane++)
        {
            if (StartOf(lane) > now)
                continue;
            var state = this[lane];
            List<RoomCopy> rooms = [];
            for (var bytes = 0; rooms.Count < state.Width && bytes < MaxBatchBytes && state.Waiting.TryDequeue(out var item); bytes += item.Copy.Bytes)
                rooms.Add(item.Copy);
            rooms.Sort((left, right) => string.CompareOrdinal(left.Id, right.Id));
            state.Running++;
            if (lane == Lane.Fresh)
                _gatherUntil = state.Waiting.Count > 0 ? now : now + gather;
            return new Delivery(lane, rooms, now) { Timeout = lane == Lane.Suspect ? _suspectTimeout : TimeSpan.MaxValue };
        }

        return null;
    }

    /// <summary>Ends a batch.</summary>
    /// <param name="delivery">The batch.</param>
    /// <param name="unreadable">The errors of its rooms that the projection has not got, by id.</param>
    /// <param name="error">Why the projection has failed for the others; <see langword="null"/> if they are delivered.</param>
    /// <param name="now">The current time.</param>
    public void End(Delivery delivery, IReadOnlyDictionary<string, string> unreadable, string? error, long now)
    {
        var tried = delivery.Rooms.Count - unreadable.Count;
        foreach (var copy in delivery.Rooms)
        {
            var item = _items[copy.Id];
            item.Error = unreadable.GetValueOrDefault(copy.Id) ?? error;
            if (item.Error is null)
                Complete(item, copy, delivery.StartedAt);
            else
                Enqueue(item, tried == 1 || delivery.Lane == Lane.Failing || unreadable.ContainsKey(copy.Id) ? Lane.Failing : Lane.Suspect);
        }

        if (error is null && tried > 0)
            _suspectTimeout = TimeSpan.FromMilliseconds(Math.Max(SuspectTimeoutFactor * (now - delivery.StartedAt), MinSuspectTimeout));
        var state = this[delivery.Lane];
        var hasFailed = error is not null || (tried == 0 && delivery.Lane == Lane.Failing);
        state.Running--;
        state.PausedUntil = hasFailed ? now + (long)PauseOf(delivery.Lane).TotalMilliseconds : 0;
        state.Failures = hasFailed ? state.Failures + 1 : 0;
        if (delivery.Lane != Lane.Fresh)
            state.Width = state.Waiting.Count == 0 ? MaxBatch : error is not null ? Math.Max(tried / 2, 1) : Math.Min(state.Width * 2, MaxBatch);
    }

    private long StartOf(Lane lane) => this[lane] switch
    {
        { Waiting.Count: 0 } => Never,
        var state when state.Running >= (lane == Lane.Fresh && state.Failures == 0 ? MaxFreshBatches : 1) => Never,
        var state => lane == Lane.Fresh && state.Waiting.Count < MaxBatch ? Math.Max(state.PausedUntil, _gatherUntil) : state.PausedUntil,
    };

    private TimeSpan PauseOf(Lane lane)
    {
        var state = this[lane];
        if (lane == Lane.Suspect)
            return state.Failures < FailuresWithoutPause ? TimeSpan.Zero : ProbePause;
        var share = FailingRound / Math.Max(state.Waiting.Count, 1);
        return Backoff.Pause(FirstPause, lane == Lane.Fresh ? MaxFreshPause : share > ProbePause ? share : ProbePause, state.Failures);
    }

    private void Complete(PendingRoom item, RoomCopy delivered, long startedAt)
    {
        if (item.Copy.Version <= delivered.Version)
        {
            _items.Remove(delivered.Id);
            _bytes -= item.Copy.Bytes;
            return;
        }

        Replace(item, item.Copy.Without(delivered));
        item.FirstVersion = delivered.Version + 1;
        item.Since = startedAt;
        Enqueue(item, Lane.Fresh);
    }

    private void Enqueue(PendingRoom item, Lane lane)
    {
        item.Lane = lane;
        this[lane].Waiting.Enqueue(item);
    }

    private void Replace(PendingRoom item, RoomCopy copy)
    {
        _bytes += copy.Bytes - item.Copy.Bytes;
        item.Copy = copy;
    }
}
