using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

public class RoomRegistrationSpecs
{
    private abstract class Empty : Room<int>
    {
        protected override int Initial() => 0;
    }

    private sealed class Unnamed : Empty;

    [Room("a/b")]
    private sealed class BadlyNamed : Empty;

    [Room("script")]
    private sealed class Namesake : Empty;

    [RoomCall(nameof(Count))]
    private sealed record Renamed : IRoomCall;

    [Room("ambiguous")]
    private sealed class Ambiguous : Empty
    {
        public ValueTask<int> HandleAsync(Count call, CancellationToken cancel) => default;

        public ValueTask HandleAsync(Renamed call, CancellationToken cancel) => default;
    }

    private sealed record Put<T>(T Value) : IRoomCall;

    [Room("puts")]
    private sealed class TwoPuts : Empty
    {
        public ValueTask HandleAsync(Put<int> call, CancellationToken cancel) => default;

        public ValueTask HandleAsync(Put<string> call, CancellationToken cancel) => default;
    }

    [Room("generic")]
    private sealed class GenericRoom<T> : Empty;

    private sealed class GenericJob<T> : IRoomJob<Put<T>>
    {
        public Task RunAsync(Put<T> input, RoomJobContext context, CancellationToken cancel) => Task.CompletedTask;
    }

    private sealed class OneWay(int ignored)
    {
        public int Value => ignored;
    }

    [Room("one-way")]
    private sealed class OneWayRoom : Room<OneWay>
    {
        public ValueTask HandleAsync(Renamed call, CancellationToken cancel)
        {
            Save(State);
            return default;
        }

        protected override OneWay Initial() => new(1);
    }

    private sealed class Unit : IDisposable
    {
        public bool IsDisposed { get; private set; }

        public void Dispose() => IsDisposed = true;
    }

    [Room("scoped")]
    private sealed class ScopedRoom(Unit unit, List<Unit> seen) : Empty
    {
        public ValueTask HandleAsync(Renamed call, CancellationToken cancel)
        {
            seen.Add(unit);
            return default;
        }
    }

    [Fact]
    public void Invalid_classes_are_refused_with_the_remedy()
    {
        var services = new ServiceCollection().AddRoom<ScriptRoom>().AddRoom<ScriptRoom>();

        Refused("is abstract", services.AddRoom<Empty>);
        Refused("[Room(\"auction\")]", services.AddRoom<Unnamed>);
        Refused("ASCII letters", services.AddRoom<BadlyNamed>);
        Refused("are both named [Room(\"script\")]", services.AddRoom<Namesake>);
        Refused("Rename one with [RoomCall]", services.AddRoom<Ambiguous>);

        static void Refused(string text, Func<object> register) => Assert.Contains(text, Assert.Throws<ArgumentException>(register).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_closed_types_of_one_generic_type_are_not_advised_to_rename_one()
    {
        var services = new ServiceCollection().AddRoom<GenericRoom<int>>().AddRoomJob<GenericJob<int>>();
        Func<object>[] clashes = [services.AddRoom<TwoPuts>, services.AddRoom<GenericRoom<string>>, services.AddRoomJob<GenericJob<string>>];

        Assert.All(clashes, register => Assert.EndsWith("declare a separate type for each.", Assert.Throws<ArgumentException>(register).Message));
    }

    [Fact]
    public async Task Each_room_instance_has_a_service_scope_that_is_disposed_with_it()
    {
        var seen = new List<Unit>();
        await using var room = TestRoom.Start<ScopedRoom>(services: services => services.AddTransient<Unit>().AddSingleton(seen));

        await room.CallAsync(new Renamed());
        await room.RestartAsync();
        await room.CallAsync(new Renamed());

        Assert.Equal([true, false], seen.Select(unit => unit.IsDisposed));
    }

    [Fact]
    public async Task A_missing_service_is_named()
    {
        await using var room = TestRoom.Start<ScopedRoom>();

        Assert.Contains("+Unit'", (await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Renamed()))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_state_that_could_not_be_read_back_is_not_stored()
    {
        await using var room = TestRoom.Start<OneWayRoom>();

        await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Renamed()));

        Assert.Null(await room.GetStateAsync<object>());
    }
}
