using System.Globalization;
using Akka.Cluster;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Tests.Membership;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Tests;

/// <summary>What a node of 0.16 must hear from this one. Otherwise it takes this node for an older one, and does less without an error.</summary>
public sealed class AnnouncementSpecs
{
    [Fact]
    public async Task A_worker_with_rooms_has_the_roles_of_all_features()
    {
        await using var app = FleetActorsKit.Instance(_ => { });
        app.Services.AddRoom<FleetActorsSpecs.Counter>();
        var services = await app.StartAsync();

        var roles = Cluster.Get(await services.MemberAsync()).SelfRoles.ToHashSet();

        Assert.Superset(
            new HashSet<string> { "fleet:leases", "fleet:activity", "fleet:room-store" },
            roles);
        using var link = await FramePeer.OpenAsync(int.Parse(app.Configuration["ClusterActors:clustersPort"]!, CultureInfo.InvariantCulture));
        await services.GetRequiredService<IFleetStore>().GetAsync("key");
        var read = await link.AskAsync($"action=40&origin={FleetPartitions.NameOf(0)}&node=reader&use=read");
        Assert.Equal("1", read["pause"]);
    }

    [Fact]
    public async Task Replies_announce_the_view_of_data_and_the_operations_of_groups()
    {
        await using var node = await TestNode.StartAsync();
        using var manager = await FramePeer.OpenAsync(node.ClusterPort);
        using var worker = await FramePeer.OpenAsync(node.ClusterPort);

        // The content is the complete list of a worker that has no groups.
        var interest = await worker.AskAsync("action=31&seq=1&node=w-2&for=groups&content=%02%00%00%00%00%01%00%00%00%00%00%00%00%00");

        Assert.Equal("operations", interest["content"]);
        Assert.Equal("1", (await manager.AskAsync("action=9"))["dataView"]);
    }

    [Fact]
    public async Task A_worker_reports_that_it_is_not_decommissioned()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartAsync($"clustersRole = 1, clustersServer = [\"127.0.0.1:{manager.Port}\"]");
        using var link = await manager.LinkAsync();

        Assert.Equal("0", (await ManagerStub.TakeReportAsync(link))["decommissioned"]);
    }

    [Fact]
    public async Task The_status_of_a_node_has_its_lease()
    {
        await using var node = await TestNode.StartAsync();
        using var link = await FramePeer.OpenAsync(node.ClusterPort);

        await link.SendTextAsync(Notices.Standing("127.0.0.1:9999", "w-2"));

        Assert.Equal("30000", (await link.ReadNoticeAsync(69))["configuredLease"]);
    }

    [Fact]
    public void A_report_of_partitions_has_ranks_also_if_there_are_none() =>
        Assert.Contains("\"ranks\":[]", PlacementJson.Write(new PartitionsReport("w-1", "10.0.0.1:9292") { Ranks = [] }), StringComparison.Ordinal);
}
