using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Rooms.Operations;

/// <summary>A member of the cluster that a survey asks.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="IsReachable">Whether the cluster can reach it.</param>
/// <param name="HasProjections">Whether it has registered a projection.</param>
internal sealed record SurveyedWorker(string Node, bool IsReachable = true, bool HasProjections = false);

/// <summary>A request for one worker.</summary>
/// <param name="Worker">Its index among the workers of the survey. Two members can have the same node id during a restart.</param>
/// <param name="ReadsStore">Whether it is the one that reads or writes in the store.</param>
internal readonly record struct SurveyQuery(int Worker, bool ReadsStore);

/// <summary>Decides which workers get an operator's request, and turns their reports into the reply. It sends nothing itself.</summary>
internal closed record Survey
{
    /// <summary>How long a survey waits for a worker that has a room change something.</summary>
    protected static readonly TimeSpan WriteTimeout = RoomDeletion.Timeout + TimeSpan.FromSeconds(1);

    /// <summary>The queries whose reports are missing. The survey has ended when there are none.</summary>
    public abstract IEnumerable<SurveyQuery> Open { get; }

    public abstract TimeSpan Timeout { get; }

    /// <param name="request">A request about rooms, jobs, projections or activity.</param>
    /// <param name="workers">The workers, beginning with the oldest.</param>
    public static Survey Of(Message request, IReadOnlyList<SurveyedWorker> workers) => request switch
    {
        JobsRequest jobs => new JobsSurvey(jobs, workers),
        ProjectionsRequest projections => new ProjectionsSurvey(projections, workers),
        ActivityRequest => new ActivitySurvey(workers),
        _ => new RoomsSurvey((RoomsRequest)request, workers),
    };

    /// <summary>Adds the report of a worker that has an open query. A malformed report changes nothing.</summary>
    public abstract Survey With(int worker, string json);

    /// <summary>Returns the reply. The workers with open queries count as silent.</summary>
    public abstract Reply ToReply();
}
