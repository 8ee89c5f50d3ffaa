namespace ClusterActors.FleetTests.Rooms;

/// <summary>Rule M7 with real processes.</summary>
public sealed class ClosedAkkaPortSpecs
{
    [SkippableFact]
    public async Task A_leader_whose_port_is_closed_leaves_the_rooms_to_the_others_and_returns_when_it_opens()
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        await using var network = await IsolatedNetwork.CreateAsync(3);
        await using var fleet = new RoomFleet(["b1", "b2", "b3"], network);
        await ProcessFleet.StartAsync(fleet.Members);
        await fleet.IsWholeAsync();
        var (closed, epoch) = await fleet.HolderAsync();
        var others = fleet.Members.Where(member => member != closed).ToList();
        await using var load = new CounterLoad(others, rooms: 12, TimeSpan.FromMilliseconds(200));
        await fleet.AllReplyAsync(load);

        await ChangeRuleAsync("add");
        await fleet.HolderAsync(newerThan: epoch, otherThan: closed);
        await fleet.AllReplyAsync(load);
        await fleet.LogsAsync(closed, "/readyz fails: this node cannot join the Akka.Cluster");

        await ChangeRuleAsync("del");
        await fleet.IsWholeAsync();
        await fleet.AllReplyAsync(load);
        Assert.Empty(load.Duplicates);

        async Task ChangeRuleAsync(string verb)
        {
            string[] rule = ["ip", "rule", verb, "to", closed.Address.Host, "ipproto", "6", "dport", $"{closed.Process.AkkaPort}", "blackhole"];
            foreach (var other in others)
                Assert.Equal((0, ""), await Tools.RunAsync(other.Outer[0], "/", [.. other.Outer.Skip(1), .. rule]));
        }
    }
}
