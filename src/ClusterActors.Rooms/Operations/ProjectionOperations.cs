using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Projections;

namespace ClusterActors.Rooms.Operations;

/// <summary>Carries out an operator's request about projections on one worker.</summary>
internal static class ProjectionOperations
{
    // Shorter than the survey waits, so that an outage of the store does not hide what waits here.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>Reports this worker's projections, or rebuilds them. It never throws.</summary>
    public static async Task<ProjectionsView> RunAsync(RoomContext context, RoomProjections projections, ProjectionsRequest request)
    {
        var all = projections.All.OrderBy(projection => projection.Name, StringComparer.Ordinal).ToList();
        var selected = all.FindAll(projection => (request.Name ?? projection.Name) == projection.Name);
        if (all.Count == 0)
            return ProjectionsView.None(request);
        if (selected.Count == 0)
        {
            return ProjectionsView.Failed(
                FailureCode.Refused,
                $"No projection is named {Wording.Quote(request.Name!)}. The names are {string.Join(", ", all.Select(projection => projection.Name))}.");
        }

        using var timeout = context.Clock.NewTimeout(Timeout);
        try
        {
            var statuses = request.Rebuilds ? selected.Select(RebuildAsync) : selected.Select(ShowAsync);
            return new ProjectionsView(await Task.WhenAll(statuses).ConfigureAwait(false));
        }
        catch (Exception failure)
        {
            return ProjectionsView.Failed(FailureCode.Unreachable, $"The rebuild may not have begun. {ReasonOf(failure)} You can safely order it again.");
        }

        async Task<ProjectionStatus> RebuildAsync(Projection projection)
        {
            if (context.Hosting.State.Problem is { } problem)
                throw new InvalidOperationException(problem);
            var pass = await projection.RebuildAsync(timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
            context.Monitor.Rebuilds(projection.Name, request.By);
            return Describe(context, projection, pass);
        }

        async Task<ProjectionStatus> ShowAsync(Projection projection)
        {
            try
            {
                var pass = await ProjectionPass.ReadAsync(context.Node.Store, projection.Name, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
                return Describe(context, projection, pass);
            }
            catch (Exception failure)
            {
                return Describe(context, projection, pass: null) with { Problem = ReasonOf(failure) };
            }
        }

        string ReasonOf(Exception failure) => timeout.IsCancellationRequested
            ? $"The room store did not reply within {Timeout.TotalSeconds} s."
            : $"The room store cannot be used: {failure.Message.TrimEnd('.')}.";
    }

    private static ProjectionStatus Describe(RoomContext context, Projection projection, ProjectionPass? pass)
    {
        var backlog = projection.Backlog;
        var rebuild = pass is null
            ? null
            : new ProjectionRebuild(
                pass.Version, pass.StartedAt, pass.Delivered, pass.Failed, pass.HasOutsiders, pass.After, pass.EndedAt, RemovalOf(projection, pass));
        var problem = context.Node.Gate.WhyHeld is { } reason ? $"A worker holds its deliveries, because {reason}."
            : pass is { EndedAt: null } or { AwaitsFailedRooms: true } ? projection.Keeper.PassProblem
            : null;
        return new ProjectionStatus(projection.Name, backlog.Pending, (long)backlog.Lag.TotalMilliseconds, backlog.Failing, backlog.Examples, rebuild, problem);
    }

    private static string? RemovalOf(Projection projection, ProjectionPass pass) => pass switch
    {
        _ when !projection.Class.RemovesMissing => null,
        { OwesRemoval: true } => ProjectionRebuild.RemovalWaits,
        { Removal: RowRemoval.Done } => ProjectionRebuild.RemovalIsDone,
        { Removal: RowRemoval.Forbidden or RowRemoval.Skipped } => ProjectionRebuild.RemovalIsSkipped,
        { Removal: RowRemoval.EmptyStore } => ProjectionRebuild.StoreIsEmpty,
        _ => null,
    };
}
