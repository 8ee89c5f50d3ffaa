using System.Net;
using ClusterActors.ActorTestKit;
using ClusterActors.Membership.Remote;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Membership.Tests.Remote;

public class RefusalsSpecs : ActorKit
{
    private readonly FakeTimeProvider _time = new();
    private readonly Refusals _refusals;

    public RefusalsSpecs()
        : base("akka.loggers = [\"Akka.TestKit.TestEventListener, Akka.TestKit\"]") => _refusals = new Refusals(Sys.Log, _time);

    [Fact]
    public async Task A_refused_address_is_logged_once_a_minute()
    {
        await Names(1, () => Add("10.0.0.1", times: 3));
        _time.Advance(Refusals.Silence);
        await Names(1, () => Add("10.0.0.1", times: 3));
    }

    [Fact]
    public async Task Many_addresses_do_not_fill_the_log() => await Names(Refusals.MaxLines, () =>
    {
        for (var i = 0; i < 2 * Refusals.MaxLines; i++)
            Add($"10.0.1.{i}", times: 1);
    });

    private async Task Names(int lines, Action add) =>
        await EventFilter.Warning(contains: "on the port of Akka.Remote: it has knocked").ExpectAsync(lines, () =>
        {
            add();
            return Task.CompletedTask;
        });

    private void Add(string address, int times)
    {
        for (var i = 0; i < times; i++)
            _refusals.Add(IPAddress.Parse(address), "has knocked");
    }
}
