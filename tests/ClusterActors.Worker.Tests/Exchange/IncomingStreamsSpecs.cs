using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Tests.Exchange;

public class IncomingStreamsSpecs
{
    private readonly IncomingStreams _streams = new();

    private Arrival Receive(long number, long stream = 7, ExchangeUse use = ExchangeUse.Groups, int age = 0, int seq = 1) => _streams.Receive(
        new ExchangeRequest(true, default) { Stream = stream, Number = number, Use = use, Age = age, Seq = $"{seq}" }, TimeSpan.FromSeconds(10));

    [Fact]
    public void An_old_request_is_never_delivered_after_a_newer_one()
    {
        Assert.Equal([Arrival.Deliver, Arrival.Deliver], [Receive(1), Receive(2)]);
        Assert.Equal([Arrival.Discard, Arrival.Discard], [Receive(1), Receive(2)]);
        Assert.Equal(Arrival.Deliver, Receive(1, stream: 8));
        Assert.Equal([Arrival.Deliver, Arrival.Overtaken], [Receive(0, seq: 9), Receive(0, seq: 8)]);
        Assert.Equal([Arrival.Deliver, Arrival.Deliver], [Receive(0, stream: 0, seq: 9), Receive(0, stream: 0, seq: 8)]);
    }

    [Fact]
    public void A_missing_number_is_a_gap_unless_the_requests_had_arrived()
    {
        Receive(1);

        Assert.Equal(Arrival.DeliverAfterGap, Receive(3));
        Assert.Equal(Arrival.Discard, Receive(3, use: ExchangeUse.Gap));
        Assert.Equal([Arrival.Deliver, Arrival.Deliver], [Receive(9, use: ExchangeUse.Gap), Receive(10)]);
    }

    [Fact]
    public void A_restarted_worker_discards_requests_sent_before_its_start()
    {
        Assert.Equal([Arrival.Discard, Arrival.Discard], [Receive(40, use: ExchangeUse.Gap, age: 30_000), Receive(41, age: 10_001)]);
        Assert.Equal(Arrival.Deliver, Receive(42, age: 9_000));
    }
}
