using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Access;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Turns;

/// <summary>Asks a room's <see cref="IRoomAccess"/> during one turn: about its caller, its watchers and its subscribers.</summary>
internal sealed class TurnAccess(RoomContext context, RoomType type, RoomTurn turn)
{
    private static readonly TopicValue Granted = new([]);

    /// <summary>Whether the rules are running, so that the room must not change.</summary>
    public bool IsAsking { get; private set; }

    /// <summary>Whether the turn has served the server or a user with access.</summary>
    public bool HasAdmitted { get; private set; } = turn.Kind == TurnKind.Alarm;

    /// <summary>Whether the turn has run no code of the room but its rules, so that nothing has changed.</summary>
    public bool HasOnlyAsked => turn.Kind == TurnKind.Call && (!HasAdmitted || turn.Request!.Body is CheckReaderRequest);

    /// <summary>Whether the turn is a query after which all its <see cref="RoomTurn.Readers"/> may still read.</summary>
    public bool HasKeptReaders { get; private set; }

    /// <summary>Throws unless the caller may make the turn's request, if it has one.</summary>
    public void CheckCaller()
    {
        if (turn.Request?.Body is not { } request)
            return;
        if (request.Caller is { Kind: CallerKind.User, User: var user } && WhyNot(user, request) is { } refusal)
            throw refusal;
        HasAdmitted = true;
    }

    /// <summary>Returns the denial of a watched topic or the value of a right; <see langword="null"/> for a view that may be computed.</summary>
    public TopicValue? Check(string topic)
    {
        if (Topics.IsChecked(topic) && WhyNotRead(Topics.ViewerOf(topic)) is { } denial)
            return TopicValue.Of(denial);
        HasAdmitted = true;
        return Topics.IsRight(topic) ? Granted : null;
    }

    /// <summary>Returns the denial of a watched query; <see langword="null"/> if its caller may read and call.</summary>
    public TopicValue? CheckQuery(Caller caller)
    {
        if (caller.Kind == CallerKind.User && (WhyNotRead(caller.User) ?? WhyNotRead(caller.User, RoomAccess.Call)) is { } denial)
            return TopicValue.Of(denial);
        HasAdmitted = true;
        return null;
    }

    /// <summary>Asks whether a right has ended outside the room. Only then does a query need a turn that computes the views.</summary>
    public void CheckReadersAfterQuery() => HasKeptReaders = turn.IsQuery && Array.TrueForAll(turn.Readers, user => WhyNotRead(user) is null);

    /// <summary>Ends the subscriptions that have lost their right, and addresses the turn's messages to the others.</summary>
    /// <remarks>
    /// The room's group cannot be trusted for that. A removal from it can be lost in a crash, and other workers add clients to it without asking.
    /// </remarks>
    public void CheckSubscribers()
    {
        if (turn.Kind == TurnKind.View || HasOnlyAsked || turn.IsQuery)
            return;
        var relations = turn.Change(turn.Record.Relations);
        if (relations.Subscriptions.IsEmpty && turn.Publications is null)
            return;
        HashSet<string> removedEarlier = [.. turn.Record.Relations.Removed ?? []];
        HashSet<string> removed = [.. relations.Removed ?? []];
        List<string> readers = [];
        Dictionary<string, RoomException> denied = [];
        foreach (var subscription in relations.Subscriptions.Where(each => !removedEarlier.Contains(each.ConnectionId)))
        {
            if (!subscription.IsServer && WhyNotRead(subscription.User) is { } denial)
                denied.Add(subscription.ConnectionId, denial);
            else
                readers.Add(subscription.ConnectionId);
        }

        foreach (var connection in denied.Keys.Where(connection => !removed.Contains(connection)))
            turn.RemoveSubscriber(connection);
        if (turn.Publications is { } publications)
            Address(publications, readers, denied);
    }

    // A query shows the state, and a deletion destroys it. A user who may only call the room must do neither.
    private RoomException? WhyNot(string? user, RequestBody request) =>
        request is SubscribeRequest or CheckReaderRequest ? Ask(user, RoomAccess.Read)
        : request is UserDeleteRequest || turn.IsQuery ? Ask(user, RoomAccess.Read) ?? Ask(user, RoomAccess.Call)
        : Ask(user, RoomAccess.Call);

    private void Address(List<Publication> publications, List<string> readers, Dictionary<string, RoomException> denied)
    {
        publications.RemoveAll(each => each is { Joins: null, Recipient: { } recipient } && denied.ContainsKey(recipient));
        for (var index = 0; index < publications.Count; index++)
        {
            if (publications[index].Recipient is null)
                publications[index] = publications[index] with { Readers = readers };
        }

        // A client receives the notice only while it is in the group.
        var afterJoin = publications is [{ Joins: true }, ..] ? 1 : 0;
        publications.InsertRange(afterJoin, denied.Select(each => RefusalNotice.For(turn.Key, each.Key, each.Value)));
    }

    /// <summary>Asks about one of many readers. An exception of the rules denies only that one, and does not fail the turn.</summary>
    private RoomException? WhyNotRead(string? user, RoomAccess access = RoomAccess.Read)
    {
        try
        {
            return Ask(user, access);
        }
        catch (Exception thrown)
        {
            var failure = ThrownExceptions.Readable(thrown, "The room");
            context.Monitor.Failed(type, turn.Key.Id, "access", failure);
            var error = OutOfMemory.HasCaused(thrown) ? RoomError.Overloaded : RoomError.Failed;
            return new RoomException(error, $"The access rules of {turn.Key} threw {failure.GetType().Name}: {failure.Message}");
        }
    }

    /// <returns>The refusal; <see langword="null"/> if the user has the right.</returns>
    private RoomException? Ask(string? user, RoomAccess access)
    {
        IsAsking = true;
        try
        {
            return ((IRoomAccess)turn.Room!).Allows(user, access) ? null : AccessRules.Forbidden(access);
        }
        catch (RoomException refusal) when (refusal.Error == RoomError.Refused)
        {
            return new RoomException(RoomError.Refused, refusal.Message) { Code = refusal.Code ?? RoomException.ForbiddenCode, IsDenial = true };
        }
        finally
        {
            IsAsking = false;
        }
    }
}
