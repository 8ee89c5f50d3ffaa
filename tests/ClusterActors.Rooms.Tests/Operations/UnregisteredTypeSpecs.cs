using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Rooms.Tests;

public class UnregisteredTypeSpecs
{
    [Fact]
    public void A_type_counts_as_unregistered_only_if_all_workers_have_replied_and_none_has_it()
    {
        var reader = RoomsView.Parse(new RoomsView([new("web", true, 0, [])], [], []) { UnregisteredTypes = ["old", "report"] }.ToJson())!;
        var other = new RoomsView([new("service", true, 0, [new("report", 0, 0, 0, 0)])], [], []);

        Assert.Equal(["old"], RoomsView.Merge([reader, other], silent: [], new RoomsRequest()).UnregisteredTypes!);
        Assert.Null(RoomsView.Merge([reader], silent: ["service"], new RoomsRequest()).UnregisteredTypes);
    }
}
