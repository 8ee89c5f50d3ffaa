using ClusterActors.ActorTestKit;
using ClusterActors.Worker.Clients;

namespace ClusterActors.Worker.Tests.Groups;

public class MembershipLimitSpecs
{
    [Fact]
    public void Duplicate_joins_and_leaves_without_a_join_do_not_affect_the_limits()
    {
        var (limit, ann, bo) = (new MembershipLimit(perClient: 2, total: 3), new ChatClient(1), new ChatClient(2));
        foreach (var group in new[] { "a", "b", "a", "b" })
            limit.Take(ann, group);
        limit.Take(bo, "a");
        limit.Free(bo, "never joined");

        Assert.Contains("perClient", Assert.Throws<InvalidOperationException>(() => limit.Take(ann, "c")).Message, StringComparison.Ordinal);
        Assert.Contains("memberships", Assert.Throws<InvalidOperationException>(() => limit.Take(bo, "c")).Message, StringComparison.Ordinal);
        limit.Free(ann, "a");
        limit.Take(ann, "c");
        Assert.Equal(3, limit.InUse);
        limit.FreeAll(ann);
        Assert.Equal(1, limit.InUse);
    }
}
