using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Rooms.Operations;

/// <summary>Asks each worker with a projection what waits there, and adds the reports up. A rebuild goes only to the oldest.</summary>
internal sealed record ProjectionsSurvey(ProjectionsRequest Request, IReadOnlyList<SurveyedWorker> Workers) : Survey
{
    /// <summary>The Akka.Cluster role of the workers that have a projection.</summary>
    public const string Role = "fleet:room-projections";

    public override IEnumerable<SurveyQuery> Open => Hosts
        .Where(worker => Workers[worker].IsReachable)
        .Take(Request.Rebuilds ? 1 : Workers.Count)
        .Where(worker => !Reports.ContainsKey(worker))
        .Select(worker => new SurveyQuery(worker, ReadsStore: true));

    public override TimeSpan Timeout => WriteTimeout;

    private IEnumerable<int> Hosts => Enumerable.Range(0, Workers.Count).Where(worker => Workers[worker].HasProjections);

    private ImmutableSortedDictionary<int, ProjectionsView> Reports { get; init; } = ImmutableSortedDictionary<int, ProjectionsView>.Empty;

    public override Survey With(int worker, string json) =>
        ProjectionsView.Parse(json) is { } view ? this with { Reports = Reports.SetItem(worker, view) } : this;

    public override Reply ToReply() => Conclude().ToReply();

    private static ProjectionStatus Sum(IGrouping<string, ProjectionStatus> reports) => new(
        reports.Key,
        reports.Sum(report => report.Pending),
        reports.Max(report => report.LagMs),
        reports.Sum(report => report.Failing),
        [
            .. reports.SelectMany(report => report.FailingRooms)
                .OrderByDescending(room => room.LagMs)
                .DistinctBy(room => room.Id)
                .Take(ProjectionsView.MaxFailingRooms),
        ],
        reports.Select(report => report.Rebuild).MaxBy(rebuild => rebuild?.Version),
        reports.Select(report => report.Problem).FirstOrDefault(problem => problem is not null));

    private ProjectionsView Conclude()
    {
        if (!Hosts.Any())
            return ProjectionsView.None(Request);
        string[] silent = [.. Hosts.Where(worker => !Reports.ContainsKey(worker)).Select(worker => Workers[worker].Node).Order(StringComparer.Ordinal)];
        if (Reports.IsEmpty)
            return ProjectionsView.Failed(FailureCode.Unreachable, $"No worker with a projection has replied ({string.Join(", ", silent)}). Try again.");
        if (Request.Rebuilds)
            return Reports.Values.First();
        var byName = Reports.Values.SelectMany(report => report.Projections).GroupBy(status => status.Name);
        return new ProjectionsView([.. byName.Select(Sum).OrderBy(status => status.Name, StringComparer.Ordinal)], silent is [] ? null : silent);
    }
}
