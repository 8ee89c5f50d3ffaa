using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

public sealed class UnionSpecs
{
    public union Answer(int, string);

    public sealed record Ask : IRoomCall<Answer>;

    public sealed record Tell(Answer Answer) : IRoomCall;

    [Room("quiz")]
    public sealed class QuizRoom : Room<Answer>
    {
        public Answer Handle(Ask ask) => State;

        public void Handle(Tell tell) => Save(tell.Answer);

        protected override Answer Initial() => 0;
    }

    [Fact]
    public async Task A_page_gets_no_false_type_for_a_union()
    {
        await using var site = new RoomHubSite(builder => builder.Services.AddRoom<QuizRoom>(), _ => { }).Build();
        var offers = new RoomOffers(site.App.Services);

        offers.Room<QuizRoom>(RoomIds.Any).Call<Ask>();

        Assert.Contains("reply: unknown", offers.ToTypeScript(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_input_with_a_union_is_refused_with_its_place()
    {
        await using var site = new RoomHubSite(builder => builder.Services.AddRoom<QuizRoom>(), _ => { }).Build();

        var failure = Assert.Throws<InvalidOperationException>(() => new RoomOffers(site.App.Services).Room<QuizRoom>(RoomIds.Any).Call<Tell>());

        Assert.Contains("at $.answer. Answer is a union", failure.Message, StringComparison.Ordinal);
    }
}
