using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>Refreshes this worker's <see cref="StoreCaches"/> at the end of an import, and then replies. It has no children and no state.</summary>
internal sealed class RefreshActor : UntypedActor
{
    private sealed record Ended(IActorRef Link, string? By, string? Problem) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // The reply must arrive before the link and the caller give up.
    private static readonly TimeSpan Timeout = RefreshRequest.Timeout * 0.9;

    private readonly ILoggingAdapter _log = Context.GetLogger();

    public static Props Props() => Akka.Actor.Props.Create(() => new RefreshActor());

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RefreshRequest request:
                var link = Sender;
                StoreCaches.Of(Context.System).RefreshAsync(Timeout).PipeTo(Self, success: problem => new Ended(link, request.By, problem));
                break;
            case Ended { Problem: null } ended:
                _log.Info("audit: this worker now serves the data that {By} has imported", ended.By ?? "anonymous");
                ended.Link.Tell(Reply.Done());
                break;
            case Ended ended:
                _log.Warning("This worker may still serve data from before the import by {By}, because {Problem}", ended.By ?? "anonymous", ended.Problem);
                ended.Link.Tell(Reply.Failed(FailureCode.Internal, ended.Problem));
                break;
            default:
                Unhandled(message);
                break;
        }
    }
}
