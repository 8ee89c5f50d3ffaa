using System.Diagnostics;
using ClusterActors.Core.Telemetry;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Watching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Gives the client of a room hub each outcome as data, and runs its calls to each room in order.</summary>
/// <remarks>It is outside the application's filters, so those run in that order too, and see plain replies and exceptions.</remarks>
internal sealed class PageOutcomes : IHubFilter
{
    /// <summary>Ends a stream with its error, or a read with its end.</summary>
    /// <param name="call">The invocation.</param>
    /// <param name="counted">Its place among the connection's open streams.</param>
    private sealed class PageStream(HubInvocationContext call, RefusableStream? counted) : ObservedStream
    {
        private PageError? _error;

        protected override object? LastItem =>
            _error is not null ? PageWire.ItemOf(_error) : call.HubMethodName == nameof(RoomHub.ReadOlderEntriesOfRoomAsync) ? PageWire.End : null;

        public void Fail(Exception failure, RoomException? cause) => _error = Report(PageError.OfStream(failure, cause), failure, call);

        protected override bool OnFailure(Exception failure, bool isCanceled)
        {
            if (isCanceled && failure is OperationCanceledException)
                return false;
            Fail(failure, failure.InnerException as RoomException);
            return true;
        }

        protected override void OnEnd(bool isCanceled) => counted?.Close();
    }

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        if (invocationContext.Hub is not RoomHub hub)
            return next(invocationContext);
        var (page, isOffer) = (hub.Page, invocationContext.HubMethod.DeclaringType == typeof(RoomHub));

        // A filter that allows only the methods that it knows would otherwise lock all pages out.
        if (isOffer && invocationContext.HubMethodName == nameof(RoomHub.GreetClientOfRooms))
            return new(hub.GreetClientOfRooms());
        if (isOffer && page.HasGreeted)
            hub.HasOutcomes = hub.HasVersions = true;
        return !hub.HasOutcomes ? page.Own.RunAsync(hub, invocationContext, next)
            : invocationContext.HubMethodName == nameof(RoomHub.CallRoomAsync) ? CallInOrderAsync(page, invocationContext, next)
            : StreamAsync(invocationContext, next);
    }

    public async Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next)
    {
        if (context.Hub is RoomHub hub)
            await hub.Page.Own.WhenAllStarted.ConfigureAwait(false);
        await next(context, exception).ConfigureAwait(false);
    }

    private static async ValueTask<object?> CallInOrderAsync(
        PageConnection page, HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var key = call.HubMethodArguments[^1] as string;
        var end = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var arrival = ((RoomHub)call.Hub).Place;
        if (arrival is not null)
            await arrival.Turn.ConfigureAwait(false);
        var turn = page.Lanes.TryEnter(key, end.Task);
        arrival?.Leave();
        if (turn is null)
            return CallOutcome.Of(PageError.Unavailable);
        var calls = CommandScope.Current ?? CommandScope.Enter();
        var hasOutcome = false;
        try
        {
            if (!await turn.ConfigureAwait(false))
                return CallOutcome.Of(PageError.Unavailable);
            CommandUsers.Check(key ?? "", CommandUsers.UserOf(call.Context), page.User);
            var value = await next(call).ConfigureAwait(false);
            hasOutcome = true;
            if (calls.Saved is not var (room, version))
                return new CallOutcome(value, Version: null);
            page.Watches.Await(room, version);
            return new CallOutcome(value, version);
        }
        catch (Exception failure)
        {
            var error = PageError.OfCall(failure, RewordedFailure.CauseOf(call, failure), calls);
            hasOutcome = error.Kind == PageErrorKind.Refused;
            return CallOutcome.Of(Report(error, failure, call));
        }
        finally
        {
            page.Lanes.Leave();
            end.SetResult(hasOutcome);
        }
    }

    private static async ValueTask<object?> StreamAsync(HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var counted = RefusableStream.Current;
        var stream = new PageStream(call, counted);
        object? items = null;
        try
        {
            counted?.Open();
            items = await next(call).ConfigureAwait(false) ?? throw new InvalidOperationException("A hub filter has returned null instead of a stream.");

            // No filter has wrapped such a result, so it runs no code that could block.
            (items as IRoomStream)?.ResumeInline();
        }
        catch (Exception failure)
        {
            counted?.Close();
            stream.Fail(failure, RewordedFailure.CauseOf(call, failure));
        }

        return ObservedStream.WrapperOf(call.HubMethod)!(stream, items);
    }

    /// <summary>Logs and traces an exception that is no refusal, as SignalR would have. Returns the error for the client.</summary>
    private static PageError Report(PageError error, Exception failure, HubInvocationContext call)
    {
        var isCanceled = failure is OperationCanceledException && (call.Context.ConnectionAborted.IsCancellationRequested
            || call.HubMethodArguments[^1] is CancellationToken { IsCancellationRequested: true });
        if (isCanceled || error is { Kind: PageErrorKind.Refused } or { Code: ClientRefusal.OverloadedCode })
            return error;
        var hub = (RoomHub)call.Hub;
        var level = error.Kind == PageErrorKind.Failed ? LogLevel.Error : LogLevel.Warning;
        var log = GuardedLogger.Of<RoomHub>(call.ServiceProvider);
        var offer = hub.Find(call.HubMethodName, call.HubMethodArguments)?.Name ?? call.HubMethodName;
        if (log.IsEnabled(level))
            log.Log(level, failure, "{Offer} of {Hub} has failed", offer, hub.GetType().Name);
        RoomHub.CurrentSpan?.SetTag("error.type", failure.GetType().FullName).SetStatus(ActivityStatusCode.Error);
        return hub.Page.Options.HasDetailedErrors ? error with { Message = $"{error.Message} {failure.GetType().Name}: {failure.Message}" } : error;
    }
}
