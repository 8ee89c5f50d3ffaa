using ClusterActors.Gateway.Links;

namespace ClusterActors.Gateway.Tests.Links;

public class PendingRequestsSpecs
{
    private static readonly PendingRequests<string> Two = new PendingRequests<string>(2).Add(1, "first", Seconds(1)).Add(2, "second", Seconds(2));

    private static TimeSpan Seconds(int count) => TimeSpan.FromSeconds(count);

    [Fact]
    public void A_reply_completes_its_request_once()
    {
        var (rest, first) = Two.Complete(1);

        Assert.Equal("first", first);
        Assert.Null(rest.Complete(1).Request);
        Assert.Null(rest.Complete(3).Request);
        Assert.Equal("second", rest.Complete(2).Request);
    }

    [Fact]
    public void Completing_a_request_frees_capacity()
    {
        Assert.True(Two.IsFull);
        Assert.False(Two.Complete(2).Others.IsFull);
    }

    [Fact]
    public void Overdue_requests_expire_and_the_others_stay_pending()
    {
        Assert.Equal(Seconds(1), Two.NextDue);
        Assert.Empty(Two.Expire(Seconds(1) - TimeSpan.FromTicks(1)).Late);

        var (rest, late) = Two.Expire(Seconds(1));

        Assert.Equal("first", Assert.Single(late));
        Assert.Equal(Seconds(2), rest.NextDue);
        Assert.True(rest.Expire(TimeSpan.MaxValue).Others.IsEmpty);
    }
}
