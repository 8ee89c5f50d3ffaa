namespace ClusterActors.Rooms.Jobs;

/// <summary>Shares a worker's slots for jobs between their types. Thread-safe.</summary>
/// <remarks>
/// A free slot goes to the type that runs the fewest jobs. Long jobs may not free any, so a type that runs none may always start one.
/// </remarks>
/// <param name="slots">The value of <see cref="RoomOptions.MaxRunningJobs"/>.</param>
internal sealed class JobQueue(int slots)
{
    private sealed class Lane(int maxRunning)
    {
        public LinkedList<TaskCompletionSource> Waiting { get; } = new();

        public int MaxRunning => maxRunning;

        public int Running { get; set; }

        /// <summary>Orders the lanes by when each has last started a job.</summary>
        public long LastStart { get; set; }
    }

    private readonly Lock _lock = new();
    private readonly Dictionary<Type, Lane> _lanes = [];
    private int _running;
    private long _starts;

    /// <summary>Waits for a slot. Call <see cref="Leave"/> afterwards, unless it throws.</summary>
    /// <param name="type">The job's class.</param>
    /// <param name="maxRunning">The limit of that class.</param>
    /// <param name="isFirst">Whether it goes ahead of the waiting jobs of its class.</param>
    /// <param name="cancel">Leaves the queue.</param>
    public async Task EnterAsync(Type type, int maxRunning, bool isFirst, CancellationToken cancel)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkedListNode<TaskCompletionSource> place;
        lock (_lock)
        {
            if (!_lanes.TryGetValue(type, out var lane))
                _lanes[type] = lane = new Lane(maxRunning);
            place = isFirst ? lane.Waiting.AddFirst(turn) : lane.Waiting.AddLast(turn);
            StartNext();
        }

        using (cancel.UnsafeRegister((_, token) => Withdraw(place, token), null))
            await turn.Task.ConfigureAwait(false);
    }

    /// <summary>Whether a job of a class is waiting.</summary>
    public bool HasWaiting(Type type)
    {
        lock (_lock)
            return _lanes.TryGetValue(type, out var lane) && lane.Waiting.Count > 0;
    }

    public void Leave(Type type)
    {
        lock (_lock)
        {
            _lanes[type].Running--;
            _running--;
            StartNext();
        }
    }

    private void Withdraw(LinkedListNode<TaskCompletionSource> place, CancellationToken token)
    {
        lock (_lock)
        {
            if (place.Value.TrySetCanceled(token))
                place.List!.Remove(place);
        }
    }

    private void StartNext()
    {
        while (_lanes.Values.Where(MayStart).MinBy(each => (each.Running, each.LastStart)) is { } lane)
        {
            lane.Waiting.First!.Value.SetResult();
            lane.Waiting.RemoveFirst();
            lane.Running++;
            lane.LastStart = ++_starts;
            _running++;
        }
    }

    private bool MayStart(Lane lane) => lane.Waiting.Count > 0 && lane.Running < lane.MaxRunning && (_running < slots || lane.Running == 0);
}
