using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>What goes wrong with one operation of the store.</summary>
internal enum StoreFault
{
    None,
    Unavailable,
    TimeoutWithoutEffect,
    TimeoutWithEffect,
    TimeoutWithLateEffect,
    LateEffect,
    LateReply,
}

/// <summary>Decides the delays and the losses in the network and in the store. Each run has its own rates.</summary>
internal sealed class Weather(Dice dice, Scheduler scheduler)
{
    private readonly int _maxLatency = dice.Pick(2, 5, 30, 150);
    private readonly double _storeFaults = dice.Rate(0.15);
    private readonly double _losses = dice.Rate(0.2);
    private readonly double _delays = dice.Rate(0.15);
    private readonly double _repeats = dice.Rate(0.15);
    private long _storeDownUntil;

    /// <summary>Whether faults happen.</summary>
    public bool IsStormy { get; set; }

    /// <summary>When the last delay or outage ends.</summary>
    public long CalmAt { get; private set; }

    public bool IsStoreDown => scheduler.Now < _storeDownUntil;

    public int Latency() => dice.Between(1, IsStormy ? _maxLatency : 2);

    /// <summary>Returns a delay that can outlast a lease and a call.</summary>
    public int LongDelay() => Lasting(dice.Spread(50, 12_000));

    public int MessageDelay() => IsStormy && dice.Chance(_delays) ? LongDelay() : Latency();

    public bool LosesMessage() => IsStormy && dice.Chance(_losses);

    public bool RepeatsMessage() => IsStormy && dice.Chance(_repeats);

    public StoreFault NextStoreFault() => IsStoreDown ? StoreFault.Unavailable
        : IsStormy && dice.Chance(_storeFaults) ? (StoreFault)dice.Between((int)StoreFault.Unavailable, (int)StoreFault.LateReply)
        : StoreFault.None;

    public void TakeStoreDown(int duration) => _storeDownUntil = scheduler.Now + Lasting(duration);

    /// <summary>Notes a fault that begins now, and returns its duration.</summary>
    public int Lasting(int duration)
    {
        CalmAt = Math.Max(CalmAt, scheduler.Now + duration);
        return duration;
    }
}
