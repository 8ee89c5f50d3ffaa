using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Access;

/// <summary>Keeps requests from going around the rules of a room with <see cref="IRoomAccess"/>.</summary>
/// <remarks>
/// The rules themselves run in turns; see <see cref="Turns.TurnAccess"/>. During a deployment, other workers may not have them:
/// <list type="bullet">
/// <item>As a caller, such a worker may name no caller, and does not check its watchers. <see cref="RefusalOf"/> refuses those requests.</item>
/// <item>As a forwarder, it must pass the envelope on whole, and as a host it must refuse it. <see cref="Envelope.ForRules"/> ensures both.</item>
/// <item>A client that it adds to the room's group receives nothing, because each message goes to the checked subscribers by name.</item>
/// </list>
/// </remarks>
internal static class AccessRules
{
    public static RoomException Forbidden(RoomAccess access) =>
        new(RoomError.Refused, $"You are not allowed to {(access == RoomAccess.Read ? "read" : "call")} this room.")
        {
            Code = RoomException.ForbiddenCode,
            IsDenial = true,
        };

    /// <summary>Returns the caller for whom a turn acts when it passes its caller on.</summary>
    /// <remarks>
    /// A call from outside that names no caller may be any user's, so it does not get the rights of the server. A room names none only during
    /// a user's call, so that call has no caller to pass on. A room of version 0.16 names the server instead.
    /// </remarks>
    public static Caller CallerOf(RoomRequest? request) => request switch
    {
        { Body.Caller: { Kind: CallerKind.User } user } => user,
        { Body: CallRequest or SubscribeRequest, Body.Caller.Kind: CallerKind.None } => request.Callers is [] ? Caller.Of(null) : Caller.None,
        _ => Caller.Server,
    };

    /// <summary>Returns the reply to a request that the rules cannot judge; <see langword="null"/> if the room can accept it.</summary>
    public static RoomReply? RefusalOf(RoomRequest request, RoomType type)
    {
        var senderHasRules = request.Body.Envelope is { NeedsRules: true };
        if (!type.HasRules)
            return senderHasRules ? OtherVersion(request, $"The room's worker has a version of {type.Class.Name} without access rules.") : null;

        // A request from a room or a job shows where it comes from, even if it names no caller.
        var hasCaller = request.Body.Caller.Kind != CallerKind.None || request.Callers.Length > 0;
        return request.Body switch
        {
            DeleteRequest { Caller.Kind: CallerKind.User } => OtherVersion(request, $"This worker has a version of {type.Class.Name} without access rules."),
            OneWayRequest or JobCallRequest or DeleteRequest { IsFromJob: true } => null,
            HandlerRequest or DeleteRequest when !hasCaller => Refusal(request, type.NoCaller()),
            WatchRequest or SubscribeRequest when !senderHasRules => Refusal(request, type.NoCaller()),
            _ => null,
        };
    }

    private static RoomReply OtherVersion(RoomRequest request, string problem) =>
        RoomReply.Of(request, RoomStatus.Unknown, $"{problem} Try again when the deployment is complete.");

    private static RoomReply Refusal(RoomRequest request, RoomException refusal) =>
        RoomReply.Of(request, RoomStatus.Failed, refusal.Message) with { ErrorType = RoomReply.RefusalType + refusal.Code };
}
