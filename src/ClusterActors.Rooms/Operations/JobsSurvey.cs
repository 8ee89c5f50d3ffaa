using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Rooms.Operations;

/// <summary>Has one worker carry out a request about jobs, because each can reach the whole store and every room.</summary>
/// <remarks>
/// The oldest worker is asked first. The next is asked only after a report that nothing was done, and never after silence, so an
/// order takes effect at most once.
/// </remarks>
internal sealed record JobsSurvey(JobsRequest Request, IReadOnlyList<SurveyedWorker> Workers) : Survey
{
    public override IEnumerable<SurveyQuery> Open => Report is null or { Failure.Code: FailureCode.Unreachable }
        ? Enumerable.Range(0, Workers.Count)
            .Where(worker => worker > Reporter && Workers[worker].IsReachable)
            .Take(1)
            .Select(worker => new SurveyQuery(worker, ReadsStore: true))
        : [];

    public override TimeSpan Timeout => WriteTimeout;

    /// <summary>The newest report.</summary>
    private JobsView? Report { get; init; }

    /// <summary>The index of the worker that has sent it.</summary>
    private int Reporter { get; init; } = -1;

    public override Survey With(int worker, string json) => JobsView.Parse(json) is { } view ? this with { Report = view, Reporter = worker } : this;

    public override Reply ToReply() => Conclude().ToReply();

    private JobsView Conclude()
    {
        if (Open.Select(query => Workers[query.Worker].Node).FirstOrDefault() is { } silent)
        {
            return Request.Order is not null ? JobsView.Failed(FailureCode.Timeout, $"The worker {silent} did not reply. {JobOperations.MayStillHappen}")
                : Report ?? JobsView.Failed(FailureCode.Unreachable, $"The worker {silent} did not reply. Try again.");
        }

        if (Report is { } report)
            return report;
        if (Workers.Count == 0)
            return JobsView.WithoutRooms(Request);
        var unreachable = string.Join(", ", Workers.Select(worker => worker.Node));
        return JobsView.Failed(FailureCode.Unreachable, $"The workers that could do it cannot be reached: {unreachable}. Try again.");
    }
}
