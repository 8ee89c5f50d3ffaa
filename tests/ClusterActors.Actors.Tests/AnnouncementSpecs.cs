using Akka.Cluster;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Tests.Membership;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Tests;

/// <summary>What a node of 0.17 must hear from this one. Otherwise it takes this node for an older one, and does less without an error.</summary>
public sealed class AnnouncementSpecs
{
    [Fact]
    public async Task A_worker_with_rooms_has_the_roles_of_all_features()
    {
        await using var app = FleetActorsKit.Instance(_ => { });
        app.Services.AddRoom<FleetActorsSpecs.Counter>();
        var services = await app.StartAsync();

        var roles = Cluster.Get(await services.MemberAsync()).SelfRoles.ToHashSet();

        Assert.Superset(new HashSet<string> { "fleet:activity", "fleet:room-store" }, roles);
    }

    [Fact]
    public async Task A_manager_announces_the_view_of_data()
    {
        await using var node = await TestNode.StartAsync();
        using var manager = await FramePeer.OpenAsync(node.ClusterPort);

        Assert.Equal("1", (await manager.AskAsync("action=9"))["dataView"]);
    }

    [Fact]
    public async Task The_status_of_a_node_has_its_lease()
    {
        await using var node = await TestNode.StartAsync();
        using var link = await FramePeer.OpenAsync(node.ClusterPort);

        await link.SendTextAsync(Notices.Standing("127.0.0.1:9999", "w-2"));

        Assert.Equal("30000", (await link.ReadNoticeAsync(69))["configuredLease"]);
    }
}
