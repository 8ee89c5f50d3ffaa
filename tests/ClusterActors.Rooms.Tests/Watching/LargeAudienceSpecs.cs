using System.Collections.Concurrent;
using System.Collections.Immutable;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>Work that a room must not repeat for each of its readers.</summary>
public sealed class LargeAudienceSpecs
{
    private sealed record Add(string Card) : IRoomCall;

    private sealed record Ask : IRoomQuery<int>;

    private sealed record FixedView(ImmutableList<string> Cards);

    private sealed record OpenView(List<string> Cards);

    /// <summary>What is outside the room.</summary>
    private sealed class Outside
    {
        public ConcurrentDictionary<string, bool> Banned { get; } = new();

        public ConcurrentQueue<string?> Views { get; } = new();
    }

    private abstract class CardRoom : Room<ImmutableList<string>>
    {
        public void Handle(Add add) => Save(State.Add(add.Card));

        public int Handle(Ask query) => State.Count;

        protected override ImmutableList<string> Initial() => [];
    }

    [Room("fixed")]
    private sealed class FixedRoom : CardRoom, IRoomView<FixedView>
    {
        public FixedView View(string? viewer) => new(State);
    }

    [Room("open")]
    private sealed class OpenRoom : CardRoom, IRoomView<OpenView>
    {
        public OpenView View(string? viewer) => new([.. State]);
    }

    [Room("guarded")]
    private sealed class GuardedRoom(Outside outside) : CardRoom, IRoomView<int>, IRoomAccess
    {
        public bool Allows(string? user, RoomAccess access) => !outside.Banned.ContainsKey(user!);

        public int View(string? viewer)
        {
            outside.Views.Enqueue(viewer);
            return State.Count;
        }
    }

    [Fact]
    public async Task Readers_share_an_immutable_view()
    {
        var (first, second) = await ReadTwiceAsync<FixedRoom, FixedView>();

        Assert.Same(first, second);
        Assert.Equal("a", Assert.Single(first.Cards));
    }

    [Fact]
    public async Task Each_reader_gets_its_own_copy_of_a_mutable_view()
    {
        var (first, second) = await ReadTwiceAsync<OpenRoom, OpenView>();

        first.Cards.Clear();

        Assert.Equal("a", Assert.Single(second.Cards));
    }

    [Fact]
    public async Task A_query_to_a_room_with_rules_computes_no_view()
    {
        var outside = new Outside();
        await using var room = TestRoom.Start<GuardedRoom>(services: services => services.AddSingleton(outside));
        await room.AsServer().CallAsync(new Add("a"));
        await using var views = room.Room.As("ann").WatchAsync<int>().Read();
        await views.NextAsync();
        outside.Views.Clear();

        await room.Room.As("bob").CallAsync(new Ask());
        await room.AsServer().CallAsync(new Add("b"));

        Assert.Equal(2, await views.NextAsync());
        Assert.Single(outside.Views);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public async Task A_query_ends_the_watch_of_a_reader_whose_right_has_ended_outside_the_room(string? viewer)
    {
        var outside = new Outside();
        await using var room = TestRoom.Start<GuardedRoom>(services: services => services.AddSingleton(outside));
        await room.AsServer().CallAsync(new Add("a"));
        await using var earlier = room.Room.As("bob").WatchAsync<int>(viewer).Read();
        await earlier.NextAsync();
        await room.AsServer().CallAsync(new Ask());
        await using var views = room.Room.As("ann").WatchAsync<int>(viewer).Read();
        await views.NextAsync();

        outside.Banned["ann"] = true;
        await room.AsServer().CallAsync(new Ask());

        Assert.Equal("forbidden", (await Assert.ThrowsAsync<RoomException>(views.NextAsync)).Code);
    }

    private static async Task<(TView First, TView Second)> ReadTwiceAsync<TRoom, TView>()
        where TRoom : Room
    {
        await using var room = TestRoom.Start<TRoom>();
        await using var first = room.Room.WatchAsync<TView>().Read();
        await using var second = room.Room.WatchAsync<TView>().Read();
        await first.NextAsync();
        await second.NextAsync();
        await room.CallAsync(new Add("a"));
        return (await first.NextAsync(), await second.NextAsync());
    }
}
