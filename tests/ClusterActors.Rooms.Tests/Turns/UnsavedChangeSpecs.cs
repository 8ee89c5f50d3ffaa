using System.Diagnostics;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;

namespace ClusterActors.Rooms.Tests;

/// <summary>A room that changes its state in place, and does not save it.</summary>
public class UnsavedChangeSpecs
{
    public sealed record Cart(List<string> Items)
    {
        public long ReadAt => Stopwatch.GetTimestamp();
    }

    public sealed record Add(bool Saves) : IRoomCall;

    public sealed record AddLater : IRoomCall;

    public sealed record AddAndRefuse : IRoomCall;

    public sealed record CountItems : IRoomCall<int>;

    public sealed record Peek : IRoomQuery<int>;

    [Room("cart")]
    public sealed class CartRoom : Room<Cart>
    {
        public void Handle(Add add)
        {
            State.Items.Add("apple");
            if (add.Saves)
                Save(State);
        }

        public void Handle(AddLater call) => Alarms.Set("add", TimeSpan.FromMinutes(1));

        public void Handle(AddAndRefuse call)
        {
            State.Items.Add("apple");
            throw Refuse("No.");
        }

        public int Handle(CountItems call) => State.Items.Count;

        public int Handle(Peek query)
        {
            State.Items.Add("apple");
            return State.Items.Count;
        }

        protected override Cart Initial() => new([]);

        protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
        {
            State.Items.Clear();
            return default;
        }
    }

    [Fact]
    public async Task A_test_room_reports_the_call_or_alarm_and_the_member()
    {
        await using var room = TestRoom.Start<CartRoom>();

        var call = await Assert.ThrowsAsync<InvalidOperationException>(() => room.CallAsync(new Add(Saves: false)));
        await room.CallAsync(new AddLater());
        var alarm = await Assert.ThrowsAsync<InvalidOperationException>(() => room.AdvanceAsync(TimeSpan.FromMinutes(1)));

        Assert.StartsWith("Room cart/test: The call Add has changed State.Items", call.Message);
        Assert.Contains("The alarm add has changed State.Items", alarm.Message);
    }

    [Fact]
    public async Task A_query_is_not_advised_to_call_Save()
    {
        await using var room = TestRoom.Start<CartRoom>();

        var query = await Assert.ThrowsAsync<InvalidOperationException>(() => room.CallAsync(new Peek()));

        Assert.StartsWith("Room cart/test: The query Peek has changed State.Items in place", query.Message);
        Assert.Contains("Work on a copy", query.Message);
    }

    [Fact]
    public async Task A_saved_change_a_refused_one_and_a_property_that_reads_a_clock_are_not_reported()
    {
        await using var room = TestRoom.Start<CartRoom>();

        await room.CallAsync(new Add(Saves: true));
        await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new AddAndRefuse()));

        Assert.Equal(1, await room.CallAsync(new CountItems()));
    }

    [Theory]
    [InlineData("Development", "unsaved")]
    [InlineData("Production", "")]
    public async Task Only_the_environment_Development_reports_it_and_the_call_succeeds(string environment, string failures)
    {
        await using var rooms = new RoomHarness(
            services: services => services.AddSingleton<IHostEnvironment>(new HostingEnvironment { EnvironmentName = environment }).AddRoom<CartRoom>());

        await rooms.Runtime.Get<CartRoom>("a").CallAsync(new Add(Saves: false));

        Assert.Equal(failures, string.Concat(rooms.Failures));
    }
}
