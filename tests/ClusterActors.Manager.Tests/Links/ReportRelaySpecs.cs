using ClusterActors.Manager.Links;
using ClusterActors.Protocol.Messages;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Manager.Tests.Links;

public class ReportRelaySpecs
{
    private readonly FakeTimeProvider _time = new();
    private readonly ReportRelay _relay;

    public ReportRelaySpecs() => _relay = new ReportRelay(_time);

    private static ServerReport Report(int clients, params string[] leases) => new() { ClientCount = clients, Leases = leases };

    [Fact]
    public void A_relay_without_reports_forwards_nothing()
    {
        Assert.Null(_relay.Next(out var wait));
        Assert.Null(wait);
        Assert.False(_relay.HasReported);
    }

    [Fact]
    public void The_first_report_is_forwarded_immediately()
    {
        _relay.Add(Report(1));

        Assert.Equal(1, _relay.Next(out _)?.ClientCount);
        Assert.True(_relay.HasReported);
    }

    [Fact]
    public void Events_of_a_superseded_report_are_preserved()
    {
        static ServerReport Telling(params string[] texts) =>
            Report(1) with { Events = [.. texts.Select(text => new FleetEvent(0, FleetEventKind.Command, "", text))] };

        _relay.Add(Telling("a", "b"));
        _relay.Add(Telling());
        _relay.Add(Telling("c"));

        Assert.Equal(["a", "b", "c"], _relay.Next(out _)!.Events.Select(happened => happened.Text));
    }

    [Fact]
    public void A_report_is_forwarded_once()
    {
        _relay.Add(Report(1));
        _ = _relay.Next(out _);
        _relay.Receipt();
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Null(_relay.Next(out _));
    }

    [Fact]
    public void The_next_report_waits_for_the_receipt_of_the_previous_report()
    {
        _relay.Add(Report(1));
        _ = _relay.Next(out _);
        _relay.Add(Report(2));
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Null(_relay.Next(out var wait));
        Assert.Null(wait);

        _relay.Receipt();
        Assert.Equal(2, _relay.Next(out _)?.ClientCount);
    }

    [Fact]
    public void After_the_receipt_a_report_waits_for_the_spacing_and_the_delay_is_returned_once()
    {
        _relay.Add(Report(1));
        _ = _relay.Next(out _);
        _relay.Receipt();
        _time.Advance(TimeSpan.FromMilliseconds(20));
        _relay.Add(Report(2));

        Assert.Null(_relay.Next(out var first));
        Assert.Null(_relay.Next(out var second));
        Assert.Equal((TimeSpan.FromMilliseconds(30), (TimeSpan?)null), (first, second));

        _time.Advance(TimeSpan.FromMilliseconds(30));
        _relay.IsDue();
        Assert.Equal(2, _relay.Next(out _)?.ClientCount);
    }

    [Fact]
    public void A_flood_of_reports_is_merged_into_the_newest_report_with_all_leases()
    {
        _relay.Add(Report(0));
        _ = _relay.Next(out _);
        for (var i = 1; i <= 1000; i++)
            _relay.Add(i % 2 == 0 ? Report(i, $"lease-{i}") : Report(i));
        _relay.Receipt();
        _time.Advance(ReportRelay.Spacing);

        var next = _relay.Next(out _);

        Assert.Equal(1000, next?.ClientCount);
        Assert.Equal(Enumerable.Range(1, 500).Select(i => $"lease-{i * 2}"), next?.Leases);
    }

    [Fact]
    public void Forwarded_leases_are_not_repeated()
    {
        _relay.Add(Report(1, "a"));
        _ = _relay.Next(out _);
        _relay.Add(Report(2, "b"));
        _relay.Receipt();
        _time.Advance(ReportRelay.Spacing);

        Assert.Equal(["b"], _relay.Next(out _)?.Leases);
    }

    [Fact]
    public void The_next_report_is_forwarded_when_the_receipt_times_out()
    {
        _relay.Add(Report(1));
        _ = _relay.Next(out _);
        _relay.Add(Report(2));
        _time.Advance(ReportRelay.ReceiptLimit - TimeSpan.FromTicks(1));
        Assert.Null(_relay.Next(out _));

        _time.Advance(TimeSpan.FromTicks(1));

        Assert.Equal(2, _relay.Next(out _)?.ClientCount);
    }
}
