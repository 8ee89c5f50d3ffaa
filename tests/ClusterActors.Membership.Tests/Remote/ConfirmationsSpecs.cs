using ClusterActors.Membership.Remote;

namespace ClusterActors.Membership.Tests.Remote;

/// <summary>Both ends of a connection for calls, with a network between them that passes some bytes in each tick.</summary>
public class ConfirmationsSpecs
{
    private Confirmations.Sender _sender;
    private Confirmations.Receiver _receiver;
    private TimeSpan _now;
    private long _sent;
    private long _received;
    private long _confirmed;
    private int _confirmations;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_backlog_that_moves_is_never_a_loss(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 2000; round++)
        {
            _sent += random.Next(10) == 0 ? random.Next(1_000_000) : 0;
            for (var stalled = random.Next(Confirmations.LossTicks - 1); stalled > 0; stalled--)
                Assert.False(Tick(bytes: 0));
            Assert.False(Tick(bytes: 1 + random.Next(150_000)));
        }
    }

    [Fact]
    public void An_idle_connection_stays_with_one_confirmation_in_25_seconds()
    {
        for (var tick = 0; tick < TimeSpan.FromSeconds(1000) / Confirmations.Interval; tick++)
            Assert.False(Tick(bytes: 0));

        Assert.Equal(40, _confirmations);
    }

    [Fact]
    public void Repeated_pauses_of_an_idle_receiver_are_no_loss()
    {
        for (var tick = 0; tick < 2000; tick++)
            Assert.False(Tick(bytes: 0, isReceiverPaused: tick % Confirmations.LossTicks > 1));
    }

    [Fact]
    public void A_message_that_is_lost_behind_a_confirmed_one_is_noticed_after_10_seconds()
    {
        _sent = 200;
        Tick(bytes: 100);

        Assert.Equal(10, SecondsUntilLost());
    }

    [Fact]
    public void The_loss_of_an_idle_connection_is_noticed_after_35_seconds() => Assert.Equal(35, SecondsUntilLost());

    private double SecondsUntilLost() =>
        Enumerable.Range(1, 1000).First(_ => Tick(bytes: 0, isBroken: true)) * Confirmations.Interval.TotalSeconds;

    /// <returns>Whether the sender gives the connection up.</returns>
    private bool Tick(int bytes, bool isBroken = false, bool isReceiverPaused = false)
    {
        _received = Math.Min(_received + bytes, _sent);
        _now += Confirmations.Interval;
        var confirms = !isReceiverPaused && _receiver.IsOutdated(_received, _now);
        if (confirms)
            _receiver = new(_received, _now);
        var arrives = confirms && !isBroken;
        if (arrives)
            (_confirmed, _confirmations) = (_receiver.Bytes, _confirmations + 1);
        _sender = _sender.Tick(arrives, _sent > _confirmed);
        return _sender.IsLost;
    }
}
