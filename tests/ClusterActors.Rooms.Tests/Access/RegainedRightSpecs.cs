using System.Threading.Channels;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Watching;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

public class RegainedRightSpecs
{
    public sealed record Post(char Letter, string? Banned) : IRoomCall;

    /// <summary>Has a view that travels in several parts, so that a right can overtake it.</summary>
    [Room("board")]
    public sealed class BoardRoom : Room<Post>, IRoomAccess, IRoomView<string>
    {
        public bool Allows(string? user, RoomAccess access) => user != State.Banned;

        public string View(string? viewer) => new(State.Letter, 5 * WatchReply.MaxPartBytes);

        public void Handle(Post call) => Save(call);

        protected override Post Initial() => new('-', Banned: null);
    }

    [Fact]
    public async Task After_a_move_a_readmitted_user_does_not_get_the_shared_view_from_the_time_of_the_ban()
    {
        var (held, holdsPolls) = (Channel.CreateUnbounded<RoomRequest>(), false);
        await using var host = new RoomHarness(services: services => services.AddRoom<BoardRoom>());
        await using var worker = new RoomHarness(
            route: _ => new Relay(request =>
            {
                if (request.Body is not WatchRequest || !Volatile.Read(ref holdsPolls) || !held.Writer.TryWrite(request))
                    host.Router.Send(request);
            }),
            services: services => services.AddRoom<BoardRoom>());
        var room = worker.Runtime.Get<BoardRoom>("a");
        await room.AsServer().CallAsync(new Post('x', Banned: "ann"));
        await using var bob = room.As("bob").WatchAsync<string>("all").Read();
        Assert.Equal('x', (await bob.NextAsync())[0]);
        Volatile.Write(ref holdsPolls, true);
        await host.StopRoomsAsync();
        await room.AsServer().CallAsync(new Post('y', Banned: null));

        await using var ann = room.As("ann").WatchAsync<string>("all").Read();
        var first = ann.NextAsync();
        using var timeout = new CancellationTokenSource(Eventually.Limit);
        var polls = new List<RoomRequest>();
        await foreach (var poll in held.Reader.ReadAllAsync(timeout.Token))
        {
            polls.Add(poll);
            if (((WatchRequest)poll.Body).Poll.Added.ContainsValue(Topics.OfRight("ann")))
                held.Writer.TryComplete();
        }

        polls.ForEach(host.Router.Send);

        Assert.Equal('y', (await first)[0]);
    }
}
