namespace ClusterActors.Transport.Connections;

/// <summary>The timeouts of one connection, in timestamps of its loop's clock.</summary>
internal struct ConnectionClock(long now)
{
    private const long Never = long.MaxValue;

    private long _quietSince = now;
    private long _stuckSince = Never;
    private long _deadline = Never;
    private long _idleLimit = Never;
    private bool _idleReported;
    private long _sentAt = now;
    private long _quietLimit = Never;

    /// <summary>When bytes last arrived or reading last resumed.</summary>
    public readonly long QuietSince => _quietSince;

    public void SetDeadline(long at) => _deadline = at;

    public void SetIdleLimit(long limit)
    {
        _idleLimit = limit;
        _idleReported = false;
    }

    public void ResetIdleTimer(long now)
    {
        _quietSince = now;
        _idleReported = false;
    }

    /// <summary>Records that output is blocked.</summary>
    public void Stuck(long now)
    {
        if (_stuckSince == Never)
            _stuckSince = now;
    }

    /// <summary>Records that some output was sent.</summary>
    public void Progressed(long now)
    {
        _stuckSince = Never;
        _sentAt = now;
    }

    public void SetQuietLimit(long limit) => _quietLimit = limit;

    /// <summary>Returns true each time the quiet limit passes without output.</summary>
    public bool TryConsumeQuietTimeout(long now)
    {
        if (_quietLimit == Never || now - _sentAt < _quietLimit)
            return false;
        _sentAt = now;
        return true;
    }

    /// <summary>Whether output is blocked because the peer is not reading.</summary>
    public readonly bool IsStuck => _stuckSince != Never;

    public readonly bool IsStuckLongerThan(long limit, long now) => _stuckSince != Never && now - _stuckSince > limit;

    /// <summary>Returns true once after the deadline has passed.</summary>
    public bool TakeDeadline(long now)
    {
        if (now < _deadline)
            return false;
        _deadline = Never;
        return true;
    }

    /// <summary>Returns true once for each period without input that reaches the idle limit.</summary>
    public bool TakeIdle(long now)
    {
        if (_idleReported || _idleLimit == Never || now - _quietSince < _idleLimit)
            return false;
        _idleReported = true;
        return true;
    }
}
