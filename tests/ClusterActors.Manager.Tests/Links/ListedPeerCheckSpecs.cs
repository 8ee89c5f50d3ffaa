using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Links;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Tests.Links;

public sealed class ListedPeerCheckSpecs
{
    // A peer may send only one status on a link. If that slipped through unchecked, the link's reports would be held back for ever.
    [Fact]
    public void A_status_that_arrives_before_the_node_has_a_leadership_state_is_held_for_the_check()
    {
        var check = new ListedPeerCheck(new LeadershipGate(TimeProvider.System), hasDatabase: true);
        Assert.False(check.IsOpen);

        check.Hold(new AuthorityNote(LeadershipCodec.StatusAction));

        Assert.Null(check.TryPass());
        Assert.False(check.IsOverdue);
        Assert.NotNull(check.Held);
    }
}
