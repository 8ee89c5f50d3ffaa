using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Hosting;

/// <summary>Lets <c>backup import</c> stop the rooms of this node. It starts after the <see cref="RoomsFeature"/>.</summary>
internal sealed class ImportHoldFeature : INodeFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        if (stage != StartStage.Services)
            return;

        // An import does not write to an application's own store.
        var runtime = RoomsFeature.Find(node);
        var holds = node.System.ActorOf(ImportHoldActor.Props(runtime?.Node.Store is IBuiltInRoomStore ? runtime.Features : null), "import-hold");
        node.Get<RequestRoutes>().Add<HoldRequest>((request, _) => new Route(holds, request));
    }
}
