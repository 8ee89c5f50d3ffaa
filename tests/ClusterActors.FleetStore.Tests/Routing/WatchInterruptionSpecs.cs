using ClusterActors.ActorTestKit;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Sessions;

namespace ClusterActors.FleetStore.Tests.Routing;

/// <summary>Watches of one partition, which answers only when the test lets it.</summary>
public sealed class WatchInterruptionSpecs
{
    private sealed class Watcher : IStoreWatcher
    {
        /// <summary>For each reset, whether it was an interruption.</summary>
        public List<bool> Resets { get; } = [];

        public void Changed(byte[] name, StoreResponse change) => Assert.Fail("nothing has changed");

        public void Reset(byte[] name, string? interruption) => Resets.Add(interruption is not null);

        public void Ended(string reason) => Assert.Fail(reason);
    }

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly SetClock _clock = new();
    private readonly List<StoreCall> _sent = [];
    private readonly StoreRouter _router;
    private readonly WatchRegistry _watches;

    public WatchInterruptionSpecs()
    {
        _router = new StoreRouter(new PartitionStores("self", _clock), Timeout, _clock);
        _watches = new WatchRegistry(_router, Send, notify: _ => { });
    }

    [Fact]
    public void A_long_outage_is_reported_once()
    {
        var watcher = Watch("a");

        Pass(5 * Timeout, isAnswering: false);

        Assert.Equal([true], watcher.Resets);
    }

    [Fact]
    public void A_watch_stays_active_after_a_late_answer_if_further_answers_follow()
    {
        var watcher = Watch("a");
        Pass(2 * Timeout, isAnswering: false);

        Answer();
        Pass(5 * Timeout, isAnswering: true);

        Assert.True(watcher.Resets[0]);
        Assert.Equal([false], watcher.Resets.Skip(1).Distinct());
    }

    [Fact]
    public void An_outage_that_follows_a_late_answer_is_reported_within_the_timeout()
    {
        var watcher = Watch("a");
        Pass(2 * Timeout, isAnswering: false);

        Answer();
        Pass(Timeout, isAnswering: false);

        Assert.Equal([true, false, true], watcher.Resets);
    }

    [Fact]
    public void A_watch_that_starts_between_two_outages_learns_of_the_second()
    {
        Watch("a");
        Pass(2 * Timeout, isAnswering: false);

        var watcher = Watch("b");
        Pass(Timeout, isAnswering: false);

        Assert.Equal([true], watcher.Resets);
    }

    private Watcher Watch(string key)
    {
        var call = new WatchCall(WatchTable.NameOf(System.Text.Encoding.UTF8.GetBytes(key), isPrefix: false), new Watcher());
        _watches.Add(call, partitions: 1);
        Answer();
        Assert.True(call.Response.IsCompleted);
        return (Watcher)call.Watcher;
    }

    private void Pass(TimeSpan time, bool isAnswering)
    {
        for (var end = _clock.Now + time; _clock.Now < end;)
        {
            _clock.Now += _watches.CheckInterval!.Value;
            _watches.Check();
            if (isAnswering)
                Answer();
        }
    }

    private void Send(StoreCall call)
    {
        call.SentAt = _router.Now;
        _sent.Add(call);
    }

    private void Answer()
    {
        _sent.ForEach(call => _router.Complete(call, new StoreResponse(0, StoreStatus.Done)));
        _sent.Clear();
    }
}
