using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

public class JobLifeSpecs
{
    private const long Start = 1_000_000;

    private static readonly Job New = new("Work", "{}"u8.ToArray(), Run: 0xAB) { StartedAt = Start };
    private static readonly JobPolicy Default = JobPolicy.Of(new JobOptions(), new RoomOptions());

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 10)];

    /// <summary>Returns a record as version 0.9 would write it again.</summary>
    internal static byte[] RewrittenByVersion09(ReadOnlyMemory<byte> json)
    {
        string[] known = ["type", "input", "run", "attempt", "failures", "retryAt", "problem", "traceParent"];
        var record = JsonNode.Parse(json.Span)!.AsObject();
        record.Remove("marker");
        record.Remove("unfinished");
        foreach (var (_, job) in record["jobs"]?.AsObject() ?? [])
        {
            foreach (var member in job!.AsObject().Select(each => each.Key).Except(known).ToList())
                job.AsObject().Remove(member);
        }

        return JsonSerializer.SerializeToUtf8Bytes(record);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Whatever_happens_a_job_has_one_current_attempt_and_stays_given_up_until_it_is_retried(int seed)
    {
        var random = new Random(seed);
        var job = New;
        var now = Start;
        for (var step = 0; step < 1000; step++)
        {
            now += random.Next(3) == 0 ? random.Next(20_000) : 0;
            var before = job;
            var phase = job.PhaseAt(now);
            var choice = random.Next(10);
            job = (phase, choice) switch
            {
                (_, 0) => job.Released(now, job.Attempt - random.Next(3)),
                (_, 1) when random.Next(5) == 0 => Stored(job, isVersion09: true),
                (JobPhase.Waiting, _) => job.Begun(now),
                (JobPhase.Running, < 7) => job.Crashed(now),
                (JobPhase.Running, 7) => random.Next(2) == 0 ? job.Leaving(now + 20_000) : job.Cleared(),
                (JobPhase.Running or JobPhase.Leaving, _) => job.Failed(now, "Boom", Default, isPermanent: random.Next(10) == 0),
                (JobPhase.GivenUp, < 8) => job.SetAside(),
                (JobPhase.Pausing or JobPhase.GivenUp or JobPhase.SetAside, 9) => job.Retried(now),
                _ => job,
            };

            Assert.InRange(job.Attempt - before.Attempt, 0, phase == JobPhase.Waiting ? 1 : 0);
            Assert.False(job.IsCurrent(job.Attempt - 1));
            Assert.False(job.PhaseAt(now) is JobPhase.Pausing or JobPhase.GivenUp or JobPhase.SetAside && job.IsCurrent(job.Attempt));
            Assert.True(!before.IsGivenUp || job.IsGivenUp || choice == 9);
            Assert.True(job.IsGivenUp || (job.Crashes < Job.MaxCrashes && job.Failures < Default.MaxFailures));
            Assert.True(job.NextWake(now) > now);
            Assert.Equal(job with { FullProblem = null }, Stored(job, isVersion09: false) with { Input = job.Input });

            // Version 0.9 runs any job whose time has come.
            Assert.True(!job.IsGivenUp || job.RetryAt > DateTimeOffset.MaxValue.AddDays(-1).ToUnixTimeMilliseconds());
        }
    }

    [Fact]
    public void A_job_that_crashes_each_time_pauses_longer_gets_less_company_and_is_given_up()
    {
        List<(long Pause, int Company)> steps = [];
        var job = New.Begun(Start).Crashed(Start);
        for (; !job.IsGivenUp; job = job.Begun(Start).Crashed(Start))
            steps.Add((job.RetryAt - Start, job.MaxCompany));

        Assert.Equal([(0, int.MaxValue), (1000, int.MaxValue), (2000, 8), (4000, 1), (8000, 1)], steps);
        Assert.True(job.Retried(Start).Begun(Start).Crashed(Start).IsGivenUp);
    }

    [Fact]
    public void A_suspect_that_is_cleared_shows_its_own_last_error_again()
    {
        var suspect = New.Begun(Start).Failed(Start, "Boom", Default, isPermanent: false).Begun(Start).Crashed(Start).Begun(Start).Crashed(Start);

        Assert.Equal("Its process has ended during each of its last 2 attempts.", suspect.LastError);
        Assert.Equal("Boom", suspect.Begun(Start).Cleared().LastError);
    }

    [Fact]
    public void An_attempt_that_reports_its_cancellation_late_was_no_crash()
    {
        var job = New.Begun(Start).Crashed(Start).Begun(Start).Released(Start, attempt: 1);

        Assert.Equal((0, JobPhase.Running), (job.Crashes, job.PhaseAt(Start)));
    }

    [Fact]
    public void A_job_of_version_0_9_waits_for_its_next_attempt_and_accepts_its_last_one()
    {
        var json = """{"format":3,"jobs":{"a":{"type":"Work","input":{},"run":7,"attempt":2,"failures":1,"retryAt":0,"problem":null,"traceParent":null}}}""";

        var job = RoomRecordJson.Read(System.Text.Encoding.UTF8.GetBytes(json), out _).Jobs["a"];

        Assert.Equal((JobPhase.Waiting, true), (job.PhaseAt(Start), job.IsCurrent(2)));
    }

    private static Job Stored(Job job, bool isVersion09)
    {
        var json = RoomRecordJson.Write(RoomRecord.Empty with { Jobs = Job.None.Add("a", job) }, new CallReceipts());
        return RoomRecordJson.Read(isVersion09 ? RewrittenByVersion09(json) : json, out _).Jobs["a"];
    }
}
