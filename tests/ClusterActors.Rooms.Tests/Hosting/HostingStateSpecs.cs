using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

public class HostingStateSpecs
{
    // The workers from the oldest to the youngest. * is this one, + is accepted, - is not, and ? has not replied.
    [Theory]
    [InlineData("*-a", "accepted")]
    [InlineData("*-", "waits")]
    [InlineData("+a *-a", "accepted")]
    [InlineData("+a *-b", "refused")]
    [InlineData("*-b +a", "refused")]
    [InlineData("-b *+a", "accepted")]
    [InlineData("-b +a *-a", "accepted")]
    [InlineData("? *-a", "waits")]
    [InlineData("*-a ?", "waits")]
    [InlineData("? *-a +a", "accepted")]
    [InlineData("- *-a -b", "accepted")]
    [InlineData("-b *-a", "refused")]
    [InlineData("+b *+a", "refused")]
    [InlineData("*+a +b", "accepted")]
    public void The_oldest_worker_that_runs_rooms_determines_the_store_of_the_fleet(string workers, string expected)
    {
        var all = workers.Split(' ');
        var self = Array.FindIndex(all, worker => worker[0] == '*');
        var own = Parse(all[self][1..]).Claim!;

        var state = new HostingState(own.StoreId, own.IsAccepted).Compare(all[..self].Select(Parse), all[(self + 1)..].Select(Parse));

        Assert.Equal(expected, state.IsAccepted ? "accepted" : state.Conflict is null ? "waits" : "refused");
        Assert.Equal(state.IsAccepted, state.WhyNotReady is null);

        static (string Node, StoreClaim? Claim) Parse(string text) => (text, text == "?" ? null : new StoreClaim(text.Length > 1 ? text[1..] : null, text[0] == '+'));
    }

    [Fact]
    public void An_outage_keeps_a_worker_ready_and_a_replaced_store_must_be_compared_again()
    {
        var outage = new HostingState("a", IsAccepted: true, Outage: "down");

        Assert.Equal(("down", null), (outage.Problem, outage.WhyNotReady));
        Assert.Equal(new HostingState("a", IsAccepted: true), outage.Reached("a", isAlone: false));
        Assert.False(outage.Reached("b", isAlone: false).IsAccepted);
    }
}
