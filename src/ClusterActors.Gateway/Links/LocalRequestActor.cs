using Akka.Actor;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// Serves one request from this node to itself, and replies as a remote link would. It stops after the reply or the caller's
/// timeout.
/// </summary>
internal sealed class LocalRequestActor : UntypedActor
{
    private readonly LinkEvents.Ask _ask;
    private readonly Route _route;

    public LocalRequestActor(LinkEvents.Ask ask, string from, RequestRoutes routes)
    {
        _ask = ask;
        _route = routes.Find(ask.Request, new RequestSource(from, IsClusterPort: true, Self));
    }

    /// <param name="ask">The request and its caller.</param>
    /// <param name="from">The IP address of the server or client that the request is for.</param>
    /// <param name="routes">The node's route table.</param>
    public static Props Props(LinkEvents.Ask ask, string from, RequestRoutes routes) =>
        Akka.Actor.Props.Create(() => new LocalRequestActor(ask, from, routes));

    protected override void PreStart()
    {
        if (_route.Refusal is { } refusal)
        {
            Answer(refusal);
            return;
        }

        _route.Target.Tell(_route.Question);
        Context.SetReceiveTimeout(QuestionsActor.RequestTimeout);
    }

    protected override void OnReceive(object message)
    {
        if (message is ReceiveTimeout)
            Context.Stop(Self);
        else if (_route.ToReply(message) is { } reply)
            Answer(reply);
        else
            Unhandled(message);
    }

    private void Answer(Reply reply)
    {
        _ask.ReplyTo.Tell(new LinkEvents.Answered(_ask.Request.Seq!, reply with { Seq = _ask.Request.Seq }));
        Context.Stop(Self);
    }
}
