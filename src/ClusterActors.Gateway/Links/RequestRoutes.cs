using System.Buffers;
using Akka.Actor;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// Maps requests to the actors that serve them. Accepted links and a node's link to itself use the same table. Features fill it
/// before the gateway listens, and from then on any thread may read it.
/// </summary>
internal sealed class RequestRoutes
{
    private readonly List<Func<Message, RequestSource, Route?>> _routes = [];
    private readonly List<Func<Connection, RequestContext, ILinkHandler>> _handlers = [];
    private readonly Dictionary<int, AccessScope> _scopes = [];

    /// <summary>The actions that are read as <see cref="FeatureRequest"/>.</summary>
    public ICollection<int> FeatureActions => _scopes.Keys;

    /// <summary>Routes a type of request. A link reads nothing more until it has sent the reply.</summary>
    /// <param name="route">Returns null if the request is not served here.</param>
    public void Add<TRequest>(Func<TRequest, RequestSource, Route?> route)
        where TRequest : Message => _routes.Add((message, source) => message is TRequest request ? route(request, source) : null);

    /// <summary>Routes an action that the protocol library does not read.</summary>
    /// <param name="action">The number of the action.</param>
    /// <param name="scope">What a caller must have proven.</param>
    /// <param name="route">Returns null if the request is not served here.</param>
    public void Add(int action, AccessScope scope, Func<FeatureRequest, RequestSource, Route?> route)
    {
        _scopes.Add(action, scope);
        Add<FeatureRequest>((request, source) => request.Action == action ? route(request, source) : null);
    }

    /// <summary>Gives each accepted link a handler, for requests that run concurrently or need state per link.</summary>
    public void AddHandler(Func<Connection, RequestContext, ILinkHandler> create) => _handlers.Add(create);

    /// <summary>Returns the route of a request. An unknown request is refused.</summary>
    public Route Find(Message request, RequestSource source)
    {
        foreach (var find in _routes)
        {
            if (find(request, source) is { } route)
                return route;
        }

        return Route.Refuse(Reply.Failed(FailureCode.UnknownAction, "this request is not served here"));
    }

    /// <summary>Returns the scope with which a request's action was registered.</summary>
    public AccessScope ScopeOf(FeatureRequest request) => _scopes[request.Action];

    public ILinkHandler[] CreateHandlers(Connection connection, RequestContext context) => [.. _handlers.Select(create => create(connection, context))];
}

/// <summary>Where a request comes from.</summary>
/// <param name="Address">The caller's IP address.</param>
/// <param name="IsClusterPort">False for the client port of a manager-only server.</param>
/// <param name="Link">The actor that waits for the answer.</param>
internal sealed record RequestSource(string Address, bool IsClusterPort, IActorRef Link);

/// <summary>How one request is served: <c>Target</c> receives <c>Question</c>, and its answer becomes the reply.</summary>
internal record Route(IActorRef Target, object Question)
{
    /// <summary>The time limit of a request that does not wait for a worker.</summary>
    public static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>If set, this is the reply, and nothing is sent to the target.</summary>
    public Reply? Refusal { get; private init; }

    /// <summary>The time limit on an accepted link; null for that of a command.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Names the target in the reply to a timeout.</summary>
    public string Service { get; init; } = "the manager";

    /// <summary>Converts an answer to a reply without <c>seq</c>. Returns null if the message is not the answer.</summary>
    public Func<object, Reply?> ToReply { get; init; } = static answer => answer as Reply;

    public static Route Refuse(Reply refusal) => new(ActorRefs.Nobody, refusal) { Refusal = refusal };

    /// <summary>Serves a request whose reply needs no actor.</summary>
    public static Route Answer(Reply reply) => Refuse(reply);

    /// <summary>Passes the request on, if the target has answered that another actor must serve it.</summary>
    public virtual bool TryForward(object answer) => false;

    /// <summary>Writes the reply. Returns false if the message is not the answer.</summary>
    public virtual bool TryWrite(object answer, Message request, IBufferWriter<byte> output)
    {
        if (ToReply(answer) is not { } reply)
            return false;
        output.WriteMessage(reply with { Seq = request.Seq });
        return true;
    }

    /// <summary>Whether the reply must reach the socket in the step that writes it.</summary>
    public virtual bool MustFlush(object answer) => false;
}

/// <summary>Serves one kind of request on one accepted link. The link's actor makes all calls.</summary>
internal interface ILinkHandler
{
    /// <summary>Whether replies are pending, so that the link must stay open.</summary>
    bool IsBusy => false;

    /// <summary>Handles a message from the peer. Returns false if it is of another kind.</summary>
    bool TryReceive(Message message, IActorRef link);

    /// <summary>Handles a message to the link's actor. Returns false if it is of another kind.</summary>
    bool TryAnswer(object message) => false;
}
