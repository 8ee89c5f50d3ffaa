using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.OneWay;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>How a loaded room treats each kind of request before its code runs. Called in the room's actor.</summary>
internal static class RequestAnswers
{
    /// <summary>Whether a request is answered ahead of the running and the queued calls.</summary>
    public static bool GoesAhead(LoadedRoom room, RequestBody body) => body switch
    {
        ForcedDeleteRequest or WatchRequest => true,
        StartRequest => !NeedsObject(room, body),
        ResumeRequest or ProjectRequest => room.Problem is null,
        _ => false,
    };

    /// <summary>Whether the user's object must start first, although the request runs none of its code.</summary>
    public static bool NeedsObject(LoadedRoom room, RequestBody body) => body switch
    {
        WakeRequest => room.MustStart,

        // A job is useless if the object cannot start.
        StartRequest or BeginJobRequest => room is { IsStarted: false, IsDeleted: false },
        _ => false,
    };

    /// <summary>Answers a request if that needs none of the room's code. Only a <see cref="TurnRequest"/> can remain unanswered.</summary>
    public static bool TryAnswer(RoomDispatcher room, RoomRequest request) =>
        request.Body is TurnRequest body ? TryAnswerWithoutTurn(room, request, body) : AnswerFromRecord(room, request);

    /// <summary>Returns the key for the <see cref="CrashGuard"/> if the fleet repeats a request by itself, and a run may have killed a process.</summary>
    public static string? SuspectKey(LoadedRoom room, RoomRequest request) => request.Body switch
    {
        OneWayRequest call when request.IsResend || (!room.Unfinished.IsEmpty && room.Unfinished.ContainsKey(KeyOf(call))) => KeyOf(call),
        JobGivenUpRequest givenUp => string.Create(CultureInfo.InvariantCulture, $"job:{givenUp.Run:x}"),
        _ => null,
    };

    /// <summary>Answers a suspect without running it, because its runs have killed too many processes.</summary>
    public static void GiveUp(RoomDispatcher room, RoomRequest request)
    {
        if (request.Body is JobGivenUpRequest givenUp)
        {
            JobAnswers.SetAside(room, request, givenUp.Run);
            return;
        }

        FailedCalls.KeepAttempt(room.Loaded, request);
        var reply = RoomReply.Of(request, RoomStatus.Failed, UnfinishedTurn.Problem) with { ErrorType = RoomReply.CrashType };
        room.Outbox.Answer(request, reply, changesRecord: true);
    }

    private static bool TryAnswerWithoutTurn(RoomDispatcher room, RoomRequest request, TurnRequest body) => body switch
    {
        CallRequest call => TryAnswerByKey(room, request) || (call.MustExist && TryRefuseIfMissing(room, request)),
        OneWayRequest call => TryAnswerRepetition(room, request, call.Position),
        JobCallRequest call => JobAnswers.TryRefuse(room, request, call.Attempt) || TryAnswerByKey(room, request),
        SubscribeRequest subscribe => TryAnswerSubscribed(room, request, subscribe.Subscription),
        UnsubscribeRequest unsubscribe => TryAnswerUnsubscribed(room, request, unsubscribe.Subscription),
        JobGivenUpRequest givenUp => JobAnswers.TryRefuseUnlessGivenUp(room, request, givenUp.Run),
        UserDeleteRequest delete => TryAnswerDeletion(room, request, delete.Sender),
        CheckReaderRequest => false,
    };

    private static bool TryAnswerByKey(RoomDispatcher room, RoomRequest request)
    {
        if (room.Loaded.HasKeys)
            KeyAliases.Resolve(request, room.Loaded.Keys.Table, room.Context.Node.Now);
        return KeyAnswers.TryAnswer(room, request);
    }

    private static bool TryAnswerDeletion(RoomDispatcher room, RoomRequest request, JobAttempt? sender) =>
        (sender is { } attempt && JobAnswers.TryRefuse(room, request, attempt)) || TryAnswerByKey(room, request);

    // Like a denial by access rules, it stores nothing, and the object does not start.
    private static bool TryRefuseIfMissing(RoomDispatcher room, RoomRequest request)
    {
        if (!room.Loaded.Record.IsEmpty)
            return false;
        var refusal = ExistingRooms.Missing(room.Loaded.Type, request.Body);
        var reply = RoomReply.Of(request, RoomStatus.Failed, refusal.Message) with { ErrorType = RoomReply.RefusalType + refusal.Code, IsDenial = true };
        room.Outbox.Hold(new HeldReply(request, FailedCalls.Describe(room.Context, room.Loaded, request, reply)));
        return true;
    }

    private static string KeyOf(OneWayRequest call) => string.Create(CultureInfo.InvariantCulture, $"call:{call.Position.Stream:x}:{call.Position.Sequence}");

    /// <returns>Always <see langword="true"/>.</returns>
    private static bool AnswerFromRecord(RoomDispatcher room, RoomRequest request)
    {
        switch (request.Body)
        {
            case WatchRequest watch:
                room.Watchers.Accept(request, watch.Poll);
                break;
            case WakeRequest wake:
                // The write proves that this is the room's current actor, so the scanner may remove the entry afterwards (R12).
                room.Loaded.ForgetIndexEntry(wake.Token, room.IsBusy);
                room.Outbox.RequestWrite();
                room.Acknowledge(request);
                break;
            case StartRequest:
                room.Acknowledge(request);
                break;
            case EndOfStreamRequest end:
                room.Loaded.Relations = room.Loaded.Relations.WithEnded(end.Last, request.SentAt);
                room.Outbox.Answer(request, RoomReply.Of(request, RoomStatus.Done), changesRecord: true);
                break;
            case DeleteRequest delete:
                if (!TryAnswerDeletion(room, request, delete.Sender))
                    room.Delete(request, isForced: false);
                break;
            case ForcedDeleteRequest:
                room.Delete(request, isForced: true);
                break;
            case BeginJobRequest begin:
                JobAnswers.Begin(room, request, begin.Run);
                break;
            case CompleteJobRequest complete:
                JobAnswers.Complete(room, request, complete.Attempt);
                break;
            case FailJobRequest fail:
                JobAnswers.Fail(room, request, fail.Attempt, fail.Error, isPermanent: false);
                break;
            case AttemptRequest note:
                JobAnswers.Note(room, request, note.Report);
                break;
            case ResumeRequest resume:
                Resume(room, request, resume.Token);
                break;
            case ProjectRequest project:
                Project(room, request, project.Token);
                break;
            case ResolveRequest resolve:
                Resolve(room, request, resolve.Resolution);
                break;
            case DecideRequest decide:
                Decide(room, request, decide.Decision);
                break;
            case UnusableRequest unusable:
                room.Refuse(request, RoomStatus.Failed, unusable.Problem);
                break;
            case KeepAliveRequest or UnknownRequest or TurnRequest:
                throw new UnreachableException($"The request {request.Body.Name} has no answer in the record.");
        }

        return true;
    }

    private static bool TryAnswerRepetition(RoomDispatcher room, RoomRequest request, CallPosition position)
    {
        var hasReceived = room.Loaded.Relations.HasReceived(position, request.SentAt);
        var reply = hasReceived switch
        {
            true => RoomReply.Of(request, RoomStatus.Done),
            false => FailedCalls.ReplyToCopy(room.Loaded, request, position) ?? ReplyIfTooLate(room, request, position),
            null => RoomReply.Of(request, RoomStatus.Failed, "The attempt is too old to tell whether it is a repetition."),
        };
        if (reply is not null)
            room.Outbox.Answer(request, reply, changesRecord: false);
        return reply is not null;
    }

    private static RoomReply? ReplyIfTooLate(RoomDispatcher room, RoomRequest request, CallPosition position)
    {
        if (room.Loaded.Relations.SafeUntil(position) is var time && (time == 0 || room.Context.Node.Now <= time))
            return null;
        var reply = RoomReply.Of(request, RoomStatus.Failed, "An earlier run has called other rooms, and the call has not completed within a day.");
        return reply with { ErrorType = RoomReply.DivergedType, MayHaveEffects = true };
    }

    private static bool TryAnswerSubscribed(RoomDispatcher room, RoomRequest request, Subscription subscription)
    {
        if (room.Loaded.Relations.FindSubscription(subscription.ConnectionId) is not { } existing)
            return false;
        if (existing.Ticket >= subscription.Ticket)
        {
            room.Outbox.Answer(request, RoomReply.Of(request, RoomStatus.Done), changesRecord: false);
            return true;
        }

        _ = room.Features.Subscriptions.EndAsync(request.Room, existing);
        room.Refuse(request, RoomStatus.Retry, "The client's previous subscription has not ended yet.");
        return true;
    }

    private static bool TryAnswerUnsubscribed(RoomDispatcher room, RoomRequest request, Subscription subscription)
    {
        if (room.Loaded.Relations.Subscriptions.Contains(subscription))
            return false;
        room.Outbox.Answer(request, RoomReply.Of(request, RoomStatus.Done), changesRecord: false);
        return true;
    }

    private static void Resume(RoomDispatcher room, RoomRequest request, long token)
    {
        // The write proves that this is the room's current actor, so the marker may be removed afterwards (R12).
        var isNamed = room.Loaded.Record.Marker?.Token == token;
        if (!isNamed && token != WakeRequest.NoEntry)
            room.Outbox.RequestWrite();
        room.Outbox.Hold(new HeldReply(request, RoomReply.WithNumber(request, isNamed ? 1 : 0) with { IsRecorded = true }));
    }

    private static void Project(RoomDispatcher room, RoomRequest request, long token)
    {
        if (room.Loaded.Projected is not { } projected)
        {
            room.Refuse(request, RoomStatus.Unknown, "The room's worker has no projection for it. Call AddRoomProjection on every worker.");
            return;
        }

        // The write proves that this is the room's current actor, and has a marker of its own. The other one may be removed afterwards (R16).
        var holds = projected.Holds(token);
        if (!holds)
        {
            projected.DeliverAgain(token);
            room.Outbox.RequestWrite();
        }

        room.Outbox.Hold(new HeldReply(request, RoomReply.WithNumber(request, holds ? 1 : 0) with { IsRecorded = true }));
    }

    private static void Resolve(RoomDispatcher room, RoomRequest request, Resolution resolution)
    {
        var (relations, count) = room.Loaded.Relations.Resolved(resolution, call => NestedEffects.WouldRepeat(room.Context, call));
        room.Loaded.Relations = relations;
        room.Outbox.Answer(request, RoomReply.WithNumber(request, count), changesRecord: count > 0);
    }

    private static void Decide(RoomDispatcher room, RoomRequest request, WorkDecision decision)
    {
        var (record, result) = decision.ApplyTo(room.Loaded.Record, room.Context.Node.Now, call => NestedEffects.WouldRepeat(room.Context, call));
        if (result.Count > 0)
            room.Change(record);
        var json = JsonSerializer.SerializeToUtf8Bytes(result, RoomRelations.Format);
        room.Outbox.Answer(request, new RoomReply(request.Id, RoomStatus.Done, json), changesRecord: result.Count > 0);
    }
}
