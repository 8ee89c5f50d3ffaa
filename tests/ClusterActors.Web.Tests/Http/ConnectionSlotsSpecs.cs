using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace ClusterActors.Web.Tests.Http;

public sealed class ConnectionSlotsSpecs
{
    private sealed class Peer : DefaultConnectionContext
    {
        public bool IsAborted { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => IsAborted = true;
    }

    [Theory]
    [InlineData("iiiii", 0)]
    [InlineData("bbiii", 2)] // requests in flight are spared
    [InlineData("ibbbi", 1)] // unless they hold most slots
    public async Task A_new_connection_evicts_the_oldest_of_the_larger_group(string idleOrBusy, int evicted)
    {
        ArgumentNullException.ThrowIfNull(idleOrBusy);
        var slots = new ConnectionSlots(idleOrBusy.Length, _ => { });
        var end = new TaskCompletionSource();
        var peers = Enumerable.Range(0, idleOrBusy.Length + 1).Select(_ => new Peer()).ToList();

        var held = peers.Zip(idleOrBusy + 'i', (peer, state) => slots.HoldAsync(
            peer, _ => state == 'b' ? slots.TrackAsync(new DefaultHttpContext(peer.Features), _ => end.Task) : end.Task)).ToList();

        Assert.Same(peers[evicted], Assert.Single(peers, peer => peer.IsAborted));
        end.SetResult();
        await Task.WhenAll(held);
        await slots.HoldAsync(peers[^1], _ => Task.CompletedTask);
        Assert.Single(peers, peer => peer.IsAborted);
    }
}
