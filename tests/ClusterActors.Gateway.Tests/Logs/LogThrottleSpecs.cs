using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Logs;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Gateway.Tests.Logs;

public sealed class LogThrottleSpecs : ActorKit
{
    private readonly FakeTimeProvider _time = new();
    private readonly LogThrottle _throttle;

    public LogThrottleSpecs()
        : base("akka { loglevel = INFO, stdout-loglevel = OFF, loggers = [\"Akka.TestKit.TestEventListener, Akka.TestKit\"] }")
    {
        _throttle = new LogThrottle(_time);
        Sys.EventStream.Subscribe(TestActor, typeof(Info));
    }

    [Fact]
    public void The_first_message_of_a_kind_is_logged_immediately_and_repeats_are_summarized_each_minute()
    {
        Refuse("full", from: 1, to: 4);
        Assert.Equal("refused 1: full", Next());

        _time.Advance(LogThrottle.Interval);
        Assert.Equal("refused 4: full (the last of 3 like it within a minute)", Next());

        Refuse("full", from: 5, to: 6);
        _time.Advance(LogThrottle.Interval);
        Assert.Equal("refused 6: full (the last of 2 like it within a minute)", Next());

        // After a minute of quiet it is news again.
        _time.Advance(LogThrottle.Interval);
        Refuse("full", from: 7, to: 7);
        Assert.Equal("refused 7: full", Next());
        NothingMore();
    }

    [Fact]
    public void Each_kind_of_message_is_throttled_separately()
    {
        Refuse("full", from: 1, to: 2);
        Refuse("foreign", from: 3, to: 3);

        Assert.Equal(["refused 1: full", "refused 3: foreign"], [Next(), Next()]);
        _time.Advance(LogThrottle.Interval);
        Assert.Equal("refused 2: full (the last of 1 like it within a minute)", Next());
        NothingMore();
    }

    [Fact]
    public void Kinds_beyond_the_limit_are_throttled_together()
    {
        for (var i = 0; i < 10_000; i++)
            Refuse($"reason {i}", from: i, to: i);

        for (var i = 0; i <= LogThrottle.MaxKinds; i++)
            Assert.Equal($"refused {i}: reason {i}", Next());
        _time.Advance(LogThrottle.Interval);
        Assert.Equal("refused 9999: reason 9999 (the last of 9949 like it within a minute)", Next());
        NothingMore();
    }

    [Fact]
    public void Messages_from_concurrent_threads_are_counted_exactly_once()
    {
        Parallel.For(0, 4, _ => Refuse("full", from: 1, to: 5_000));

        Next();
        _time.Advance(LogThrottle.Interval);
        Assert.EndsWith("(the last of 19999 like it within a minute)", Next(), StringComparison.Ordinal);
        NothingMore();
    }

    private void Refuse(string reason, int from, int to)
    {
        for (var i = from; i <= to; i++)
            _throttle.Log(Sys.Log, LogLevel.InfoLevel, reason, "refused {Client}: {Reason}", i, reason);
    }

    private string Next() => ExpectMsg<Info>(Eventually.Limit).Message.ToString()!;

    private void NothingMore()
    {
        Sys.Log.Info("the end");
        Assert.Equal("the end", Next());
    }
}
