using System.Collections.Immutable;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Rooms.Operations;

/// <summary>Asks each worker what its hubs and rooms have done, and adds the reports up.</summary>
internal sealed record ActivitySurvey(IReadOnlyList<SurveyedWorker> Workers) : Survey
{
    public override IEnumerable<SurveyQuery> Open =>
        Unanswered.Where(worker => Workers[worker].IsReachable).Select(worker => new SurveyQuery(worker, ReadsStore: false));

    // A worker reports from its memory, so one that takes longer is unlikely to reply at all.
    public override TimeSpan Timeout => TimeSpan.FromSeconds(2);

    private ImmutableSortedDictionary<int, ActivityView> Reports { get; init; } = ImmutableSortedDictionary<int, ActivityView>.Empty;

    private IEnumerable<int> Unanswered => Enumerable.Range(0, Workers.Count).Where(worker => !Reports.ContainsKey(worker));

    public override Survey With(int worker, string json) => ActivityView.Parse(json) is { } view ? this with { Reports = Reports.SetItem(worker, view) } : this;

    public override Reply ToReply() => ActivityView.Merge([.. Reports.Values], Unanswered.Select(worker => Workers[worker].Node)).ToReply();
}
