namespace ClusterActors.Worker.Groups;

/// <summary>
/// The periods in which messages reached some worker late. Clients of different workers have seen the messages of such a
/// period in different orders, so the id of a client's last message does not say which of them it has. Used by one actor.
/// </summary>
internal sealed class DelayPeriods
{
    private const int MaxPeriods = 64;

    private readonly List<(TimeSpan From, TimeSpan To)> _periods = [];

    /// <summary>Records a delay that lasts until now.</summary>
    public void Add(TimeSpan from, TimeSpan now)
    {
        while (_periods.Count > 0 && _periods[^1].To + MessageHistory.Overlap >= from)
        {
            from = _periods[^1].From < from ? _periods[^1].From : from;
            _periods.RemoveAt(_periods.Count - 1);
        }

        _periods.Add((from, now));
        if (_periods.Count <= MaxPeriods)
            return;
        _periods[1] = (_periods[0].From, _periods[1].To);
        _periods.RemoveAt(0);
    }

    /// <summary>The start of the period that a time belongs to; the time itself if it belongs to none.</summary>
    public TimeSpan StartOf(TimeSpan time)
    {
        foreach (var (from, to) in _periods)
        {
            if (from <= time && time <= to + MessageHistory.Overlap)
                return from;
        }

        return time;
    }
}
