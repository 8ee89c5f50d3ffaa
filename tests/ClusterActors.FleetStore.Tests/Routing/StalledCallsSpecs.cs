using ClusterActors.FleetStore.Routing;
using ClusterActors.Protocol.Partitions;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.FleetStore.Tests.Routing;

public sealed class StalledCallsSpecs
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private readonly FakeTimeProvider _time = new();
    private readonly List<AwaitedCall> _ended = [];
    private readonly StalledCalls _calls;

    public StalledCallsSpecs() => _calls = new StalledCalls(_time, _ended.Add);

    [Fact]
    public void Each_call_ends_once_at_its_own_limit()
    {
        var (late, early) = (Add(2 * Limit), Add(Limit));

        Advance(Limit - StalledCalls.MinSweepInterval);
        Assert.Empty(_ended);
        Advance(StalledCalls.MinSweepInterval);
        Assert.Equal([early], _ended);
        Advance(2 * Limit);
        Assert.Equal([early, late], _ended);
    }

    [Fact]
    public void A_completed_call_does_not_end_and_a_call_after_a_pause_does()
    {
        _calls.Remove(Add(Limit));
        Advance(2 * Limit);

        var stalled = Add(Limit);
        Advance(Limit);

        Assert.Equal([stalled], _ended);
    }

    private AwaitedCall Add(TimeSpan limit)
    {
        var call = new AwaitedCall(new StoreRequest(0, StoreOperation.Get, 0, "key"u8.ToArray()));
        _calls.Add(call, limit);
        return call;
    }

    private void Advance(TimeSpan time)
    {
        for (; time > TimeSpan.Zero; time -= StalledCalls.MinSweepInterval)
            _time.Advance(StalledCalls.MinSweepInterval);
    }
}
