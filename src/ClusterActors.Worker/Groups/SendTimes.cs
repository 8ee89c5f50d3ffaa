using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

/// <summary>When the last of some messages was sent to each group, in bounded memory. Used by one actor.</summary>
internal sealed class SendTimes
{
    // Groups that share a slot can cause a gap notice too many, never one too few.
    private const int Slots = 2048;

    private TimeSpan[]? _times;

    /// <summary>The time of the last message to any group; <see langword="null"/> if there was none.</summary>
    public TimeSpan? Last => _times?.Max();

    /// <summary>Returns the time of a group's last message; <see langword="null"/> if there was none.</summary>
    public TimeSpan? LastOf(ulong group) => _times?[group % Slots] is { } at && at != TimeSpan.MinValue ? at : null;

    public void Add(ulong group, TimeSpan now)
    {
        if (_times is null)
            Array.Fill(_times = new TimeSpan[Slots], TimeSpan.MinValue);
        _times[group % Slots] = now;
    }

    /// <summary>Adds the times of another table.</summary>
    public void Add(SendTimes other)
    {
        for (var slot = 0UL; other._times is not null && slot < Slots; slot++)
        {
            if (other._times[slot] > (LastOf(slot) ?? TimeSpan.MinValue))
                Add(slot, other._times[slot]);
        }
    }
}

/// <summary>Remembers which messages a worker has missed if it is discovered now. Used by one actor.</summary>
internal sealed class UndiscoveredSends
{
    private readonly SendTimes _missed = new();

    // These are not missed while their queue lasts, because a discovered worker gets a copy of it.
    private SendTimes _queued = new();
    private ExchangeQueue? _queue;

    /// <summary>Records a message, and the queue for undiscovered workers that has it, if there is one.</summary>
    public void Add(ulong group, ExchangeQueue? queue, TimeSpan now)
    {
        Follow(queue);
        (queue is null ? _missed : _queued).Add(group, now);
    }

    /// <summary>Returns the messages that a worker has missed if it begins with a copy of this queue.</summary>
    public SendTimes MissedWith(ExchangeQueue? queue)
    {
        Follow(queue);
        var missed = new SendTimes();
        missed.Add(_missed);
        return missed;
    }

    private void Follow(ExchangeQueue? queue)
    {
        if (queue == _queue)
            return;
        _missed.Add(_queued);
        (_queued, _queue) = (new SendTimes(), queue);
    }
}
