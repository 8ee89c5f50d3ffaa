using ClusterActors.Client.Tests;
using ClusterActors.Node.Operator.Jobs;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Tests.Operator;

public sealed class JobsCommandSpecs
{
    private static readonly ListedJob Failing = new(
        "invoice", "7", "job", "00000000000000a1", "charge", "failing", 3, 2, 1, "Charge", StartedAt: 0, Next: 3_660_000, Problem: "No bank\u001b[2J\n.");

    [Fact]
    public void A_job_is_shown_with_its_age_its_attempts_and_its_next_time() => Assert.Equal(
        [
            "job invoice 7 00000000000000a1: charge (Charge)",
            "  failing, age 1 h, attempt 3, failures 2, crashes 1, next attempt 1970-01-01 01:01:00 UTC",
        ],
        JobLines.Of(Failing with { Problem = null }, DateTimeOffset.UnixEpoch.AddHours(1)));

    [Fact]
    public void A_late_schedule_is_shown_with_its_last_success_and_its_last_error()
    {
        var schedule = new RoomSchedule(
            "Billing", "0 * * * *", "UTC", IsRunning: true, HasFailed: false, Next: 3_600_000, State: "overrunning", LateMs: 120_000, RunningSince: 0,
            LastSuccess: -3_600_000, LastFailure: -7_200_000, Problem: "No bank.");

        Assert.Equal(
            [
                "schedule Billing: 0 * * * * (UTC)",
                "  overrunning for 1 h, late by 2 min, next run 1970-01-01 01:00:00 UTC, last success 1969-12-31 23:00:00 UTC",
                "  last error at 1969-12-31 22:00:00 UTC: No bank.",
            ],
            JobLines.Of(schedule, DateTimeOffset.UnixEpoch.AddMinutes(62)));
    }

    [Fact]
    public async Task A_list_goes_on_after_an_empty_page_and_prints_no_control_characters()
    {
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(
            connection, Wire(new JobsView([], Next: "1-1")), Wire(new JobsView([Failing], Next: "1-2"))));
        var console = new CapturedConsole();

        Assert.Equal(0, await console.RunAsync("jobs", "--count", "1", "--manager", manager.Address.ToString()));

        Assert.Equal(["  last error: No bank?[2J?.", "More jobs may follow. Continue with --after 1-2"], console.Lines.Skip(2).Take(2));
    }

    [Fact]
    public async Task An_order_whose_reply_is_lost_is_not_sent_to_the_next_manager()
    {
        await using var manager = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            Assert.Equal("action=81&seq=1&order=run&schedule=Billing&by=alice@ops-1", await connection.ReadTextAsync());
            connection.Dispose();
        });
        var next = ScriptedServer.Nobody();
        var console = new CapturedConsole();

        Assert.Equal(1, await console.RunAsync("jobs", "run", "Billing", "--manager", manager.Address.ToString(), "--manager", next.ToString()));

        Assert.Contains("The order may have been carried out", console.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain(next.ToString(), console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("jobs --state done", 2, "must be running, waiting, failing or set-aside")]
    [InlineData("jobs list --type a/b", 2, "only ASCII letters")]
    [InlineData("jobs cancel invoice 7", 2, "Name either one job")]
    [InlineData("jobs retry invoice 7 print --all", 2, "Name either one job")]
    [InlineData("jobs --json pause Billing", 2, "Put --json after 'pause'")]
    [InlineData("jobs drop invoice 7 --all", 1, "use --yes")]
    public async Task A_command_that_is_incomplete_or_unconfirmed_sends_nothing(string call, int exitCode, string words)
    {
        var console = new CapturedConsole();

        Assert.Equal(exitCode, await console.RunAsync([.. call.Split(' '), "--manager", ScriptedServer.Nobody().ToString()]));

        Assert.Contains(words, console.Errors, StringComparison.Ordinal);
    }

    private static string Wire(JobsView view) => $"action=1000&jobs={Uri.EscapeDataString(view.ToJson())}";
}
