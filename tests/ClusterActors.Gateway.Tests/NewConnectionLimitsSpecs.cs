using System.Net;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Gateway.Tests;

public class NewConnectionLimitsSpecs
{
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.1", true)]
    [InlineData("10.0.0.1", "10.0.0.2", false)]
    [InlineData("10.0.0.1", "::ffff:10.0.0.1", true)]
    [InlineData("2001:db8:1:2::1", "2001:db8:1:2:ffff::9", true)]
    [InlineData("2001:db8:1:2::1", "2001:db8:1:3::1", false)]
    [InlineData("::1", "0.0.0.0", false)]
    public void IPv6_addresses_are_grouped_by_their_64_bit_prefix(string one, string other, bool isSame) =>
        Assert.Equal(isSame, Of(one) == Of(other));

    [Fact]
    public void Each_address_has_its_own_connection_limit()
    {
        var limits = new NewConnectionLimits(2, 0, _time);

        Assert.Equal([true, true, false, true], [In(limits, "10.0.0.1"), In(limits, "10.0.0.1"), In(limits, "10.0.0.1"), In(limits, "10.0.0.2")]);
        limits.Leave(Of("10.0.0.1"));
        Assert.Equal([true, false], [In(limits, "10.0.0.1"), In(limits, "10.0.0.1")]);
    }

    [Fact]
    public void Refused_and_withdrawn_connections_do_not_consume_the_limits()
    {
        var limits = new NewConnectionLimits(5, 2, _time);
        Assert.True(In(limits, "10.0.0.1"));
        for (var i = 0; i < 10; i++)
        {
            Assert.True(In(limits, "10.0.0.2"));
            limits.Withdraw(Of("10.0.0.2"));
        }

        Assert.True(In(limits, "10.0.0.3"));
        for (var i = 0; i < 10; i++)
            Assert.False(In(limits, "10.0.0.4"));
        _time.Advance(TimeSpan.FromSeconds(0.5));
        Assert.Equal([true, false], [In(limits, "10.0.0.4"), In(limits, "10.0.0.4")]);
    }

    [Fact]
    public void Concurrent_admissions_never_exceed_the_limit_or_lose_a_slot()
    {
        var limits = new NewConnectionLimits(3, 0, _time);
        var (inside, tooMany) = (0, false);
        Parallel.For(0, 4, _ =>
        {
            for (var i = 0; i < 20_000; i++)
            {
                if (!In(limits, "10.0.0.1"))
                    continue;
                tooMany |= Interlocked.Increment(ref inside) > 3;
                Interlocked.Decrement(ref inside);
                limits.Leave(Of("10.0.0.1"));
            }
        });

        Assert.False(tooMany);
        Assert.Equal([true, true, true, false], Enumerable.Range(0, 4).Select(_ => In(limits, "10.0.0.1")).ToList());
    }

    private static ClientNetwork Of(string address) => ClientNetwork.Of(IPAddress.Parse(address));

    private static bool In(NewConnectionLimits limits, string address) => limits.TryAdmit(Of(address), out _);
}
