using ClusterActors.Rooms.Time;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public class SharedTimeoutsSpecs
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private readonly FakeTimeProvider _time = new();
    private readonly SharedTimeouts _timeouts;

    public SharedTimeoutsSpecs() => _timeouts = new(new RoomClock(_time));

    [Fact]
    public void Operations_share_tokens_that_are_never_early_and_at_most_one_percent_late()
    {
        List<(DateTimeOffset Began, CancellationToken Token)> operations = [];

        for (var step = 0; step < 2000; step++)
        {
            if (step < 100)
                operations.Add((_time.GetUtcNow(), _timeouts.After(Limit)));
            _time.Advance(TimeSpan.FromMilliseconds(7));
            Assert.DoesNotContain(operations, each => each.Token.IsCancellationRequested && _time.GetUtcNow() - each.Began < Limit);
            Assert.DoesNotContain(operations, each => !each.Token.IsCancellationRequested && _time.GetUtcNow() - each.Began > 1.01 * Limit);
        }

        Assert.Equal(7, operations.DistinctBy(each => each.Token).Count());
    }

    [Fact]
    public void Another_limit_gets_another_token()
    {
        var (first, second) = (_timeouts.After(Limit), _timeouts.After(3 * Limit));

        _time.Advance(2 * Limit);

        Assert.Equal((true, false), (first.IsCancellationRequested, second.IsCancellationRequested));
    }
}
