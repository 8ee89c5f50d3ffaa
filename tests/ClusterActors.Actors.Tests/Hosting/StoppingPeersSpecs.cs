using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

public sealed class StoppingPeersSpecs
{
    private static readonly StoppingPeers Asked = StoppingPeers.None.Add("a");

    [Theory]
    [InlineData(0, 0, false, false)] // no clients
    [InlineData(1, 999, true, true)] // its signal may still come
    [InlineData(1, 1000, false, false)] // it stays
    [InlineData(2, 5000, true, true)] // last calls
    [InlineData(3, 5000, false, true)] // last flush
    [InlineData(4, 5000, false, false)] // done
    public void A_reply_decides_what_the_node_keeps_up(int step, int askedAtMs, bool keepsLeadership, bool keepsStores)
    {
        var peers = Asked.Apply("a", (StopStep)step, TimeSpan.FromMilliseconds(askedAtMs)).RemoveSilent();

        Assert.Equal((keepsLeadership, keepsStores), (!peers.Before(StopStep.Flushing).IsEmpty, !peers.Before(StopStep.Flushed).IsEmpty));
    }

    [Fact]
    public void A_silent_worker_is_awaited_until_it_is_given_up_and_a_late_reply_changes_nothing()
    {
        Assert.Single(Asked.Before(StopStep.Flushing));
        Assert.Empty(Asked.RemoveSilent().Apply("a", StopStep.Calling, TimeSpan.Zero).Before(StopStep.Flushing));
    }
}
