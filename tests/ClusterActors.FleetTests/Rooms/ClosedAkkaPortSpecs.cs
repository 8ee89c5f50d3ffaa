using System.Net;
using ClusterActors.Client;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>Rule M7 with real processes.</summary>
public sealed class ClosedAkkaPortSpecs
{
    private const string Unready = "/readyz fails: this node cannot join the Akka.Cluster";

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_others_are_unready_until_the_port_of_the_leader_opens_or_it_stops(bool stops) => WithFleetAsync(async (fleet, leader, others) =>
    {
        await using var load = new CounterLoad(others, rooms: 12, TimeSpan.FromMilliseconds(200));
        await fleet.AllReplyAsync(load);

        await CloseAsync(fleet, [leader], unready: others);
        await (stops ? leader.StopAsync() : ChangeRuleAsync(fleet, leader, "del"));

        await HealthIsAsync(fleet, others, HttpStatusCode.OK);
        await fleet.AllReplyAsync(load);
        Assert.Empty(load.Duplicates);
    });

    [SkippableFact]
    public Task A_leader_keeps_the_rooms_if_the_ports_of_all_others_are_closed() => WithFleetAsync(async (fleet, leader, others) =>
    {
        await using var load = new CounterLoad([leader], rooms: 12, TimeSpan.FromMilliseconds(200));
        await fleet.AllReplyAsync(load);

        await CloseAsync(fleet, others, unready: others);
        await fleet.AllReplyAsync(load);
        await Task.WhenAll(others.Select(other => ChangeRuleAsync(fleet, other, "del")));
        await fleet.IsWholeAsync();

        Assert.Equal(leader.Node, (await fleet.HolderAsync()).Member.Node);
    });

    [SkippableFact]
    public Task A_handover_to_a_host_whose_port_is_closed_does_not_keep_a_repaired_host_out() => WithFleetAsync(async (fleet, leader, others) =>
    {
        var (broken, repaired) = (others[0], others[1]);
        await using var load = new CounterLoad([leader, repaired], rooms: 12, TimeSpan.FromMilliseconds(200));
        await using var atRepaired = new CounterLoad([repaired], rooms: 12, TimeSpan.FromMilliseconds(200));
        await fleet.AllReplyAsync(load);
        await CloseAsync(fleet, others, unready: others);

        await using var operators = new ManagerClient(fleet.Addresses);
        await operators.HandOverAsync(broken.Node, "spec");
        await fleet.HolderAsync(otherThan: leader);
        await ChangeRuleAsync(fleet, repaired, "del");

        await fleet.AllReplyAsync(atRepaired);
        Assert.Empty(load.Duplicates);
    });

    [SkippableTheory]
    [InlineData("b1")]
    [InlineData("w2")]
    public Task A_worker_that_does_not_vote_is_unready_until_the_port_opens(string closed) => WithFleetAsync(["b1", "w2"], async (fleet, _, others) =>
    {
        await using var load = new CounterLoad(others, rooms: 12, TimeSpan.FromMilliseconds(200));
        await fleet.AllReplyAsync(load);

        await CloseAsync(fleet, [fleet[closed]], unready: others);
        await ChangeRuleAsync(fleet, fleet[closed], "del");

        await HealthIsAsync(fleet, others, HttpStatusCode.OK);
        await fleet.AllReplyAsync(load);
    });

    private static Task WithFleetAsync(Func<RoomFleet, FleetMember, List<FleetMember>, Task> test) => WithFleetAsync(["b1", "b2", "b3"], test);

    private static async Task WithFleetAsync(string[] nodes, Func<RoomFleet, FleetMember, List<FleetMember>, Task> test)
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        await using var network = await IsolatedNetwork.CreateAsync(nodes.Length);
        await using var fleet = new RoomFleet(nodes, network);
        await ProcessFleet.StartAsync(fleet.Members);
        await fleet.IsWholeAsync();
        var (leader, _) = await fleet.HolderAsync();
        await test(fleet, leader, [.. fleet.Members.Where(member => member != leader)]);
    }

    private static async Task CloseAsync(RoomFleet fleet, List<FleetMember> closed, List<FleetMember> unready)
    {
        await Task.WhenAll(closed.Select(member => ChangeRuleAsync(fleet, member, "add")));
        await Task.WhenAll(unready.Select(member => fleet.LogsAsync(member, Unready)));
        await HealthIsAsync(fleet, unready, HttpStatusCode.ServiceUnavailable);
    }

    private static async Task HealthIsAsync(RoomFleet fleet, List<FleetMember> members, HttpStatusCode expected)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (var member in members)
        {
            await Eventually.HoldsAsync(
                async () =>
                {
                    using var reply = await http.GetAsync(new Uri($"http://{member.Address.Host}:{member.BusinessPort}/healthz"));
                    return reply.StatusCode == expected;
                },
                () => $"/healthz of {member.Node} returns {expected}\n{fleet.Context()}");
        }
    }

    private static async Task ChangeRuleAsync(RoomFleet fleet, FleetMember closed, string verb)
    {
        string[] rule = ["ip", "rule", verb, "to", closed.Address.Host, "ipproto", "6", "dport", $"{closed.Process.AkkaPort}", "blackhole"];
        foreach (var other in fleet.Members.Where(member => member != closed))
            Assert.Equal((0, ""), await Tools.RunAsync(other.Outer[0], "/", [.. other.Outer.Skip(1), .. rule]));
    }
}
