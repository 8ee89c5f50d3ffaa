using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;
using static ClusterActors.Rooms.Tests.AccessSpecs;

namespace ClusterActors.Rooms.Tests;

/// <summary>The ways by which a user could get around the rule for reading.</summary>
public sealed class ReadRuleSpecs : IAsyncLifetime
{
    private const string Address = "1 Elm Street";

    private readonly Script _script = new();
    private readonly TestRoom _room;

    public sealed record Book(string Address) : IRoomCall;

    public sealed record GetAddress : IRoomQuery<string>;

    [Room("parcel")]
    public sealed class ParcelRoom : Room<string>, IRoomAccess, IRoomView<string>
    {
        public bool Allows(string? user, RoomAccess access) => user == "recipient" || user == (access == RoomAccess.Read ? "clerk" : "courier");

        public string View(string? viewer) => State;

        public void Handle(Book book) => Save(book.Address);

        public string Handle(GetAddress query) => State;

        protected override string Initial() => "";
    }

    public ReadRuleSpecs() => _room = TestRoom.Start<ScriptRoom>("a", services => services.AddSingleton(_script).AddRoom<ParcelRoom>());

    private IRoomRef Parcel => _room.Rooms.Get<ParcelRoom>("p");

    public Task InitializeAsync() => Parcel.As("courier").CallAsync(new Book(Address));

    public Task DisposeAsync() => _room.DisposeAsync().AsTask();

    [Theory]
    [InlineData("courier")]
    [InlineData("clerk")]
    public async Task A_query_and_a_deletion_need_both_rights(string user)
    {
        await AssertForbiddenAsync(() => Parcel.As(user).CallAsync(new GetAddress()));
        await AssertForbiddenAsync(() => Parcel.As(user).CallOnceAsync(new GetAddress(), "k"));
        await AssertForbiddenAsync(() => Parcel.As(user).DeleteAsync());

        Assert.Equal(Address, await Parcel.As("recipient").CallAsync(new GetAddress()));
        await Parcel.As("recipient").DeleteAsync();
        Assert.False(await Parcel.ExistsAsync());
    }

    [Theory]
    [InlineData("query")]
    [InlineData("call")]
    [InlineData("delete")]
    [InlineData("watch")]
    [InlineData("history")]
    public async Task In_the_turn_of_a_user_a_room_with_rules_needs_a_named_caller(string use)
    {
        var step = _script.Step(async (_, cancel) =>
        {
            await UseAsync(Parcel, use, cancel);
            return "";
        });

        var refusal = await AssertForbiddenAsync(() => _room.As("eve").CallAsync(step));

        // An endpoint that names no caller may serve any user.
        await AssertForbiddenAsync(() => _room.CallAsync(step));
        Assert.Contains("AsCaller()", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(Address, await Parcel.AsServer().CallAsync(new GetAddress()));
        await _room.AsServer().CallAsync(step);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rooms_without_rules_on_the_way_do_not_turn_a_user_into_the_server(bool lastPassesCallerOn)
    {
        var read = _script.Step((_, cancel) => (lastPassesCallerOn ? Parcel.AsCaller() : Parcel).CallAsync(new GetAddress(), cancel));
        var inSecond = _script.Step((room, cancel) => room.Other("c").AsCaller().CallAsync(read, cancel));
        var unnamed = _script.Step((room, cancel) => room.Other("b").CallAsync(inSecond, cancel));

        var refusal = await AssertForbiddenAsync(() => _room.As("eve").CallAsync(unnamed));
        await AssertForbiddenAsync(() => _room.As("eve").CallAsync(_script.Step((room, cancel) => room.Other("b").CallAsync(read, cancel))));
        await AssertForbiddenAsync(() => _room.CallAsync(unnamed));

        Assert.Contains("each room on the way", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(Address, await _room.AsServer().CallAsync(unnamed));
        Assert.Equal(Address, await _room.As("eve").CallAsync(_script.Step((room, cancel) => room.Other("b").AsServer().CallAsync(inSecond, cancel))));
    }

    [Fact]
    public async Task A_one_way_call_and_an_alarm_that_a_user_has_caused_act_for_the_server()
    {
        List<string> read = [];
        _script.BeforeDue = async (_, cancel) => read.Add(await Parcel.CallAsync(new GetAddress(), cancel));
        var sent = _script.Step(async (_, cancel) =>
        {
            read.Add(await Parcel.CallAsync(new GetAddress(), cancel));
            return "";
        });

        await _room.As("eve").CallAsync(_script.Step(room =>
        {
            room.Send("b", sent);
            room.Alarms.Set("read", TimeSpan.FromSeconds(1));
        }));
        await _room.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal([Address, Address], read);
    }

    private static Task UseAsync(IRoomRef room, string use, CancellationToken cancel) => use switch
    {
        "query" => room.CallAsync(new GetAddress(), cancel),
        "call" => room.CallAsync(new Book("2 Oak Street"), cancel),
        "delete" => room.DeleteAsync(cancel),
        "watch" => room.WatchAsync<string>(cancellation: cancel).FirstAsync(cancel).AsTask(),
        _ => room.ReadHistoryAsync<string>(cancellation: cancel),
    };
}
