using System.Text.Json;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Dispatch;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Operations;

/// <summary>Carries out an operator's request about the jobs and schedules of the whole fleet.</summary>
internal static class JobOperations
{
    public const string MayStillHappen = "The order may still take effect. Check with 'clusteractors jobs list' before you repeat it.";

    /// <summary>Lists or changes, and writes the audit line of an order. It never throws.</summary>
    /// <returns>A failure with <see cref="FailureCode.Unreachable"/> only if nothing was changed.</returns>
    public static async Task<JobsView> RunAsync(RoomOperations operations, JobsRequest request)
    {
        using var timeout = operations.Context.Clock.NewTimeout(RoomDeletion.Timeout);
        if (request.Order is not { } order)
            return await ListAsync(operations, request, timeout.Token).ConfigureAwait(false);
        var view = await ObeyAsync(operations, order, request, timeout.Token).ConfigureAwait(false);
        operations.SetAside.Expire();
        operations.Failing.Expire();
        operations.Context.MonitorOrNull?.Ordered(request, view);
        return view;
    }

    /// <summary>Has the room's own actor carry out a decision.</summary>
    /// <exception cref="RoomException">The room cannot be reached, or no worker has its type.</exception>
    public static async Task<WorkResult> SendAsync(this WorkDecision decision, RoomCaller caller, RoomKey room, CancellationToken cancellation)
    {
        var reply = await caller.AskAsync<RoomReply>(room, new DecideRequest(decision), cancellation).ConfigureAwait(false);
        return JsonSerializer.Deserialize<WorkResult>(reply.Json, RoomRelations.Format)!;
    }

    private static async Task<JobsView> ListAsync(RoomOperations operations, JobsRequest request, CancellationToken timeout)
    {
        if (operations.Context.Hosting.State.Problem is { } problem)
            return Unlisted(problem);
        try
        {
            var listing = new WorkListing(request.State is { } state ? JobReports.PhaseOf(state) : null, request.Type, request.After, request.Count);
            var page = request.Count > 0 ? await listing.ReadAsync(operations.Context, timeout).WaitAsync(timeout).ConfigureAwait(false) : null;
            var schedules = request.ListsSchedules ? await operations.Features.Schedules.ListAsync(timeout).WaitAsync(timeout).ConfigureAwait(false) : null;
            return new JobsView(page?.Items.Select(JobReports.Describe).ToArray(), page?.Next, schedules?.Select(JobReports.Describe).ToArray());
        }
        catch (FormatException failure) when (request.After is not null)
        {
            return JobsView.Failed(FailureCode.BadRequest, failure.Message);
        }
        catch (Exception failure)
        {
            return Unlisted(timeout.IsCancellationRequested ? $"The room store did not reply within {RoomDeletion.Timeout.TotalSeconds} s." : failure.Message);
        }

        static JobsView Unlisted(string reason) => JobsView.Failed(FailureCode.Unreachable, $"The jobs cannot be listed: {reason.TrimEnd('.')}.");
    }

    private static async Task<JobsView> ObeyAsync(RoomOperations operations, JobsOrder order, JobsRequest request, CancellationToken timeout)
    {
        try
        {
            return await (order switch
            {
                JobsOrder.Cancel => DecideAsync(WorkAction.Cancel, "is running, waiting or failing"),
                JobsOrder.Retry => DecideAsync(WorkAction.Retry, "is set aside or failing"),
                JobsOrder.Drop => DecideAsync(WorkAction.Drop, "is set aside"),
                JobsOrder.Run => ShowAsync(operations.Features.Schedules.RunNowAsync(request.Schedule!, request.Once, timeout)),
                JobsOrder.Pause => ShowAsync(operations.Features.Schedules.PauseAsync(request.Schedule!, timeout)),
                _ => ShowAsync(operations.Features.Schedules.ResumeAsync(request.Schedule!, timeout)),
            }).ConfigureAwait(false);
        }
        catch (RoomException failure) when (!failure.MayHaveHappened)
        {
            return failure.Error switch
            {
                RoomError.Unknown when failure.Message.Contains(RoomMailbox.NotRegistered, StringComparison.Ordinal) => JobsView.Failed(
                    FailureCode.Refused, $"The worker of the room {request.Type}/{request.Id} has no room type {request.Type}. Check it with 'rooms list'."),
                RoomError.Timeout or RoomError.Overloaded or RoomError.Unavailable => JobsView.Failed(FailureCode.Unreachable, failure.Message),
                _ => JobsView.Failed(FailureCode.Refused, failure.Message),
            };
        }
        catch (Exception failure)
        {
            var reason = timeout.IsCancellationRequested ? $"The room did not reply within {RoomDeletion.Timeout.TotalSeconds} s." : failure.Message;
            return JobsView.Failed(FailureCode.Timeout, $"{reason} {MayStillHappen}");
        }

        async Task<JobsView> DecideAsync(WorkAction action, string condition)
        {
            var room = new RoomKey(request.Type!, request.Id!);
            var result = await new WorkDecision(action, request.Key).SendAsync(operations.Context.Caller, room, timeout).ConfigureAwait(false);
            var problem = result.Problem ?? (result.Count == 0 && request.Key is { } key ? $"The room {room} has no job {key} that {condition}." : null);
            return new JobsView(Count: result.Count, Failure: problem is null ? null : new JobsFailure(FailureCode.Refused, problem));
        }

        static async Task<JobsView> ShowAsync(Task<ScheduleStatus> change) => new(Schedules: [JobReports.Describe(await change.ConfigureAwait(false))]);
    }
}
