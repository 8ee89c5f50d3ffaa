using System.Globalization;
using ClusterActors.Rooms.Jobs;

namespace ClusterActors.Rooms.Tests;

public class ScheduleStateSpecs
{
    private static readonly TimeZoneInfo Berlin = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");

    [Theory]
    [InlineData("30 2 * * *", "2026-03-28T12:00Z", "2026-03-29T06:00Z", "2026-03-29T01:00Z")] // 02:30 does not exist
    [InlineData("30 2 * * *", "2026-03-26T12:00Z", "2026-03-29T06:00Z", "2026-03-29T01:00Z")]
    [InlineData("30 2 * * *", "2026-10-22T12:00Z", "2026-10-25T06:00Z", "2026-10-25T00:30Z")] // 02:30 comes twice
    [InlineData("* * * * * *", "2000-01-01T00:00Z", "2026-10-25T01:00Z", "2026-10-25T01:00Z")]
    public void An_outage_across_a_change_of_the_clocks_leads_to_one_run(string cron, string from, string to, string due) =>
        Assert.Equal([Parse(due)], RunsAt(cron, Parse(from), Parse(to), Parse(to), Parse(to)));

    [Fact]
    public void The_last_time_that_has_come_is_the_one_that_stepping_forward_finds()
    {
        var random = new Random(5);
        foreach (var cron in new[] { "30 2 * * *", "*/20 1-3 * * *", "0 * * * *", "15 30 2 * * 0" })
        {
            var schedule = Schedule.Of("a", typeof(Cleanup), cron, Berlin);
            for (var round = 0; round < 200; round++)
            {
                var first = schedule.NextAfter(Parse(round % 2 == 0 ? "2026-03-26T00:00Z" : "2026-10-22T00:00Z").AddMinutes(random.Next(5000)))!.Value;
                var now = first.AddMilliseconds(random.Next(300_000_000));
                var last = first;
                while (schedule.NextAfter(last) is { } next && next <= now)
                    last = next;

                Assert.Equal(last, schedule.LastBetween(first, now));
            }
        }
    }

    [Theory]
    [InlineData("01T00:00 +365 01T01:00 01T03:00 02T03:00", "+365 01T03:00 02T03:00")] // a year ahead
    [InlineData("01T00:00 01T03:00 -365 01T05:00 02T03:00", "01T03:00 02T03:00")] // a year behind
    [InlineData("01T00:00 01T03:00 01T01:00 01T03:00 02T03:00", "01T03:00 02T03:00")] // two hours ahead at the run
    [InlineData("+365 01T01:00 01T03:00", "01T03:00")] // wrong at its creation
    public void A_schedule_recovers_from_a_wrong_clock_and_does_not_repeat_its_last_run(string clock, string runs)
    {
        Assert.Equal(TimesOf(runs), RunsAt("0 4 * * *", TimesOf(clock)));

        static DateTimeOffset[] TimesOf(string text) =>
        [
            .. text.Split(' ').Select(time => time[0] is '+' or '-'
                ? Parse("2026-01-01T03:00Z").AddDays(int.Parse(time, CultureInfo.InvariantCulture))
                : Parse($"2026-01-{time}Z")),
        ];
    }

    [Fact]
    public void A_clock_that_is_a_few_seconds_behind_repeats_no_run()
    {
        var start = Parse("2026-01-01T00:00Z");
        int[] seconds = [0, 1, 2, 3, 0, 1, 2, 3, 4];

        var runs = RunsAt("* * * * * *", [.. seconds.Select(second => start.AddSeconds(second))]);

        Assert.Equal([1, 2, 3, 4], runs.Select(run => run.Second));
    }

    [Fact]
    public void Among_guests_that_differ_one_expression_counts_until_it_is_no_longer_offered()
    {
        var first = Schedule.Of("a", typeof(Cleanup), "0 3 * * *", Berlin);
        var second = Schedule.Of("a", typeof(Cleanup), "0 4 * * *", Berlin);
        var guests = new ScheduleGuests(new ScheduleTiming(), TimeSpan.Zero).WithOffer(first, TimeSpan.Zero);

        Assert.Same(first, guests.WithOffer(second, TimeSpan.FromSeconds(29)).Offered(TimeSpan.FromSeconds(29)));
        Assert.Same(second, guests.WithOffer(second, TimeSpan.FromSeconds(30)).Offered(TimeSpan.FromSeconds(30)));
    }

    private static DateTimeOffset Parse(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);

    private static List<DateTimeOffset> RunsAt(string cron, params DateTimeOffset[] clock)
    {
        var schedule = Schedule.Of("a", typeof(Cleanup), cron, Berlin);
        var state = ScheduleState.None;
        var runs = new List<DateTimeOffset>();
        foreach (var now in clock)
        {
            var (next, due) = state.Settled(schedule, now, isRunning: false).TakeDue(schedule, now);
            state = next;
            if (due is { } time)
                runs.Add(time);
        }

        return runs;
    }
}
