using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Hosting;

namespace ClusterActors.FleetStore.Routing;

/// <summary>
/// Serves the requests that another worker or an operator forwards on one link (PROTOCOL.md section 4.14). It has one behavior,
/// and stops when the link ends.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes of it.")]
internal sealed class ForwardedLinkActor : RequestLinkActor
{
    /// <summary>A request that this worker routes for the sender.</summary>
    private sealed class RelayedCall(StoreRequest request, PartitionEndpoint endpoint) : StoreCall(request)
    {
        private readonly long _id = request.Id;

        public override void Complete(StoreResponse response) => endpoint.Respond(response with { Id = _id });
    }

    private readonly StoreRouter _router;
    private readonly PartitionEndpoint _endpoint;
    private readonly ForwardedItems _responses = new();
    private long _sent;
    private long _received;

    public ForwardedLinkActor(StoreRouter router, PeerLinkEvents.Offered offer)
        : base(offer, router.Partitions.Node)
    {
        _router = router;
        _endpoint = new PartitionEndpoint(router.Partitions, Self);
    }

    public static Props Props(StoreRouter router, PeerLinkEvents.Offered offer) =>
        Akka.Actor.Props.Create(() => new ForwardedLinkActor(router, offer)).WithDispatcher(StoreLoopDispatcher.Name);

    protected override void PostStop() => _endpoint.Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PeerLinkEvents.Came received:
                Handle(received.Message);
                received.Taken();
                break;
            case PartitionEndpoint.Responded:
                SendResponses();
                break;
            case PartitionEvents.HandedOver:
                break;
            default:
                base.OnReceive(message);
                break;
        }

        if (IsOpen && _router.HasHandedOver)
            _endpoint.EndWrites();
    }

    private void Handle(BackupMessage message)
    {
        if (ReadOrClose(message) is not { } requests)
            return;
        var received = ((BackupMessage.Forwarded)message).Received;
        if (received < _received || received > _sent)
        {
            Close("this link accepts only action 50, with the bytes received so far");
            return;
        }

        _endpoint.AddBacklog(_received - received);
        _received = received;
        foreach (var request in requests)
        {
            if (request is { Partition: StoreRequest.AnyPartition, Operation: <= StoreOperation.Add } && PartitionEndpoint.WhyInvalid(request) is null)
                Relay(request);
            else
                _endpoint.Execute(request);
        }

        _endpoint.Submit();
    }

    private void Relay(StoreRequest request) => _router.Submit(new RelayedCall(request, _endpoint) { IsRelayed = true });

    private void SendResponses()
    {
        foreach (var response in _endpoint.Take())
        {
            StoreCodec.Write(_responses.Writer, response);
            if (_responses.Length >= StorePeer.MessageBytes)
                Send();
        }

        if (_responses.Length > 0)
            Send();
    }

    private void Send()
    {
        _sent += _responses.Length;
        _endpoint.AddBacklog(_responses.Length);
        Offer.Link.Tell(_responses.Take(received: 0));
    }
}
