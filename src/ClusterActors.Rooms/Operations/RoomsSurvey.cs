using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Rooms.Operations;

/// <summary>Asks all workers about their rooms, and one of them about the store. A deletion goes only to the worker that it names.</summary>
internal sealed record RoomsSurvey(RoomsRequest Request, IReadOnlyList<SurveyedWorker> Workers) : Survey
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

    public override IEnumerable<SurveyQuery> Open =>
        Unanswered.Where(worker => Workers[worker].IsReachable).Select(worker => new SurveyQuery(worker, ReadsStore: worker == StoreReader));

    public override TimeSpan Timeout => Request.Deletes || Request.Resolve is not null ? WriteTimeout : ReadTimeout;

    private ImmutableSortedDictionary<int, RoomsView> Views { get; init; } = ImmutableSortedDictionary<int, RoomsView>.Empty;

    private IEnumerable<int> Unanswered =>
        Enumerable.Range(0, Workers.Count).Where(worker => !Views.ContainsKey(worker) && (!Request.Deletes || Workers[worker].Node == Request.Node));

    /// <summary>The index of the worker that the request names, or else of the oldest; -1 if none can be reached.</summary>
    private int StoreReader => Enumerable.Range(0, Workers.Count)
        .FirstOrDefault(worker => Workers[worker].IsReachable && (Request.Node is null || Workers[worker].Node == Request.Node), -1);

    public override Survey With(int worker, string json) => RoomsView.Parse(json) is { } view ? this with { Views = Views.SetItem(worker, view) } : this;

    public override Reply ToReply()
    {
        string[] silent = [.. Unanswered.Select(worker => Workers[worker].Node)];
        if (!Request.Deletes && (Request.Id ?? Request.Prefix) is not null && silent.Length > 0 && !Views.ContainsKey(StoreReader))
            return Reply.Failed(FailureCode.Unreachable, $"the room's state cannot be read, because {string.Join(", ", silent)} did not reply; try again");

        // The coordinator is a singleton, which runs on the oldest member.
        return (RoomsView.Merge([.. Views.Values], silent, Request) with { Coordinator = Workers is [var oldest, ..] ? oldest.Node : null }).ToReply();
    }
}
