namespace ClusterActors.Rooms.Keys;

/// <summary>Says that other calls have started or got their replies while a call was in flight. Both numbers count such events of its run.</summary>
/// <param name="Started">The events up to and including its start.</param>
/// <param name="Ended">The events before its reply.</param>
internal sealed record JournalOverlap(int Started, int Ended);

/// <summary>Lets a recorded reply arrive after as many starts and replies as it first did (R20). Not thread-safe.</summary>
/// <remarks>
/// Equal calls get their keys in the order of their starts. With immediate replies, one branch of a handler would run ahead and take those of another.
/// </remarks>
internal sealed class ReplyOrder
{
    private readonly HashSet<UInt128> _started = [];
    private readonly PriorityQueue<TaskCompletionSource, int> _waiting = new();
    private int _events;
    private bool _hasGivenUp;

    /// <summary>Counts the start of a call, and returns its <see cref="JournalOverlap.Started"/>.</summary>
    /// <param name="id">That of its entry. A further try with the same one does not count, because a retry may not need it.</param>
    public int Start(UInt128 id)
    {
        var started = _started.Add(id) ? ++_events : _events;
        Release();
        return started;
    }

    /// <summary>Counts a result or a refusal that has arrived.</summary>
    /// <returns><see langword="null"/> if nothing has happened since the start of its call.</returns>
    public JournalOverlap? End(int started)
    {
        var overlap = _events > started ? new JournalOverlap(started, _events) : null;
        _events++;
        Release();
        return overlap;
    }

    /// <summary>Returns when a recorded reply may arrive.</summary>
    public Task Replay(int started, JournalOverlap? recorded)
    {
        if (recorded is null)
        {
            End(started);
            return Task.CompletedTask;
        }

        // This run may have left out earlier queries.
        var turn = new TaskCompletionSource();
        _waiting.Enqueue(turn, recorded.Ended - Math.Max(recorded.Started - started, 0));
        Release();
        return turn.Task;
    }

    /// <summary>Lets all replies arrive from now on.</summary>
    public void GiveUp()
    {
        _hasGivenUp = true;
        Release();
    }

    // The shared queue keeps their order, as it does for the replies of a first run.
    private void Release()
    {
        for (; _waiting.TryPeek(out _, out var needed) && (needed <= _events || _hasGivenUp); _events++)
            ThreadPool.UnsafeQueueUserWorkItem(static turn => turn.SetResult(), _waiting.Dequeue(), preferLocal: false);
    }
}
