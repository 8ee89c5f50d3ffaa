using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Requests;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>An enum's members can be added, removed and reordered without changing the meaning of what is stored.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class StoredEnumSpecs
{
    private enum Role
    {
        Viewer,
        Editor,
    }

    [Flags]
    private enum Rights
    {
        None = 0,
        Read = 1,
        Write = 2,
    }

    [JsonConverter(typeof(Letters))]
    private enum Size
    {
        Small,
        Large,
    }

    [JsonConverter(typeof(JsonNumberEnumConverter<Tile>))]
    private enum Tile
    {
        Water,
        Grass,
    }

    [JsonConverter(typeof(JsonStringEnumConverter<Badge>))]
    private enum Badge
    {
        Staff,
        Press,
    }

    private sealed class Letters : JsonConverter<Size>
    {
        public override Size Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString() == "L" ? Size.Large : Size.Small;

        public override void Write(Utf8JsonWriter writer, Size value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString()[..1]);
    }

    [JsonConverter(typeof(ByRole))]
    private abstract record Person(Role Role);

    private sealed record Author() : Person(Role.Editor);

    private sealed class ByRole : JsonConverter<Person>
    {
        public override Person Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            (Role)JsonElement.ParseValue(ref reader).GetProperty("role").GetInt32() == Role.Editor ? new Author() : throw new JsonException();

        public override void Write(Utf8JsonWriter writer, Person value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, value.GetType(), options);
    }

    [JsonConverter(typeof(AsRole))]
    private sealed record Rank(Role Role);

    private sealed class AsRole : JsonConverter<Rank>
    {
        public override Rank Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new((Role)reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, Rank value, JsonSerializerOptions options) => JsonSerializer.Serialize(writer, value.Role, options);
    }

    private union Grant(Role, Seat);

    private sealed record Paper(Rights Rights, Person Person);

    private sealed record Seat(Role Id, int Count);

    private sealed record Team(Role Role, Rights? Rights = null, ImmutableDictionary<Role, Role>? Deputies = null, ImmutableList<Seat>? Seats = null);

    private union Guest(Seat, bool);

    private union Pass(Role, string);

    private union Ticket(Badge, Seat);

    private sealed record Staff(Role Role);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Occupant(Staff, Seat);

    private sealed record Booth(Occupant First, Occupant Second);

    private sealed record Door(Guest Guest);

    private sealed record Desk(Rights Rights, Ticket First, Ticket Second);

    private sealed record Gate(Rights Rights, Pass First, Pass Second);

    private sealed record Shirt(Role Role, Size Size);

    private sealed record Map(Role Role, ImmutableList<Tile> Tiles);

    private sealed record Invite(Role Role) : IRoomCall<Role>;

    private sealed record Touch : IRoomCall;

    private sealed record Enter(Role Role) : IRoomCall<Role[]>;

    private sealed class InviteJob(ConcurrentQueue<Role> invited) : IRoomJob<Invite>
    {
        public Task RunAsync(Invite input, RoomJobContext job, CancellationToken cancel)
        {
            invited.Enqueue(input.Role);
            return Task.CompletedTask;
        }
    }

    [Room("team")]
    private sealed class TeamRoom : Room<Team>
    {
        public Role Handle(Invite call)
        {
            Save(new Team(call.Role, Rights.Read | Rights.Write, ImmutableDictionary<Role, Role>.Empty.Add(call.Role, (Role)7)));
            History.Append(call);
            Jobs.Start("invite", call);
            return call.Role;
        }

        public void Handle(Touch call) => Save(State with { Seats = State.Seats?.ConvertAll(seat => seat with { Count = seat.Count + 1 }) });

        protected override Team Initial() => new(Role.Viewer);
    }

    [Room("shirt")]
    private sealed class ShirtRoom : Room<Shirt>
    {
        public void Handle(Touch call) => Save(State);

        protected override Shirt Initial() => new(Role.Editor, Size.Large);
    }

    [Room("map")]
    private sealed class MapRoom : Room<Map>
    {
        public void Handle(Touch call) => Save(State);

        protected override Map Initial() => new(Role.Editor, [Tile.Water, Tile.Grass]);
    }

    [Room("paper")]
    private sealed class PaperRoom : Room<Paper>
    {
        public void Handle(Touch call) => Save(State);

        protected override Paper Initial() => new(Rights.Read, new Author());
    }

    [Room("door")]
    private sealed class DoorRoom : Room<Door>
    {
        public void Handle(Touch call) => Save(new Door(new Seat(Role.Editor, 1)));

        protected override Door Initial() => new(false);
    }

    [Room("gate")]
    private sealed class GateRoom : Room<Gate>
    {
        public void Handle(Touch call) => Save(State);

        protected override Gate Initial() => new(Rights.Read, Role.Editor, "ann");
    }

    [Room("desk")]
    private sealed class DeskRoom : Room<Desk>
    {
        public void Handle(Touch call) => Save(State);

        public Role[] Handle(Enter call) => [call.Role];

        protected override Desk Initial() => new(Rights.Read, Badge.Press, new Seat(Role.Editor, 1));
    }

    [Room("booth")]
    private sealed class BoothRoom : Room<Booth>
    {
        public void Handle(Touch call) => Save(State);

        protected override Booth Initial() => new(new Staff(Role.Editor), new Seat(Role.Viewer, 1));
    }

    [Fact]
    public async Task An_enum_that_is_a_case_of_a_union_is_stored_by_name()
    {
        await using var room = TestRoom.Start<GateRoom>();

        await room.CallAsync(new Touch());

        Assert.Contains("""first":{"$value":"Editor","$id":"case:Role"}""", (await room.GetStateAsync<JsonElement>()).GetRawText(), StringComparison.Ordinal);
        Assert.Equal(new Gate(Rights.Read, Role.Editor, "ann"), await room.GetStateAsync<Gate>());
    }

    [Fact]
    public async Task Calls_replies_and_stored_one_way_calls_have_names()
    {
        await using var rooms = new RoomHarness(services: services => services.AddRoom<DeskRoom>());
        var method = rooms.Runtime.Types.Of(typeof(DeskRoom)).MethodsByName["Enter"];
        var writer = new CallWriter(rooms.Runtime.Context, rooms.Runtime.Types.Of(typeof(DeskRoom)), "a");

        Assert.All([writer.Serialize(new Enter(Role.Editor)), writer.Write(method, new Enter(Role.Editor))], call =>
        {
            Assert.Equal("""{"role":"Editor"}""", Encoding.UTF8.GetString(call.Json));
            Assert.Equal("""{"role":1}""", Encoding.UTF8.GetString(call.Escaped));
            Assert.Null(KeyHashes.ValuesOf(call));
        });
        Assert.Equal("""["Editor"]""", Encoding.UTF8.GetString(CarrierOf<Role[]>().Write(new[] { Role.Editor })));
        Assert.Equal([Role.Editor], await rooms.Runtime.Get<DeskRoom>("a").CallAsync(new Enter(Role.Editor)));
    }

    [Theory]
    [InlineData("""{"role":"Editor"}""")]
    [InlineData("""{"role":1}""")]
    public void A_call_is_read_with_a_name_or_with_the_number_of_an_earlier_version(string json) =>
        Assert.Equal(new Enter(Role.Editor), CarrierOf<Enter>().Read(Encoding.UTF8.GetBytes(json), out _));

    [Fact]
    public void A_call_keeps_numbers_if_its_converter_reads_them_by_hand_or_an_enum_is_a_case()
    {
        Assert.Equal("""{"item1":1,"item2":1}""", Encoding.UTF8.GetString(CarrierOf<(Role, Rank)>().Write((Role.Editor, new Rank(Role.Editor)))));
        Assert.Equal("1", Encoding.UTF8.GetString(CarrierOf<Grant>().Write(new Grant(Role.Editor))));
    }

    [Fact]
    public async Task An_enum_in_the_records_of_a_union_with_a_classifier_is_stored_by_name()
    {
        await using var room = TestRoom.Start<BoothRoom>();

        await room.CallAsync(new Touch());

        Assert.Equal(
            """{"first":{"role":"Editor","$id":"case:Staff"},"second":{"id":"Viewer","count":1,"$id":"case:Seat"}}""",
            (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public async Task All_enums_are_stored_by_name_if_the_case_of_a_union_declares_names()
    {
        await using var room = TestRoom.Start<DeskRoom>();

        await room.CallAsync(new Touch());

        Assert.Equal(
            """{"rights":"Read","first":"Press","second":{"id":"Editor","count":1,"$id":"case:Seat"}}""",
            (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public async Task An_enum_in_a_case_of_a_union_is_stored_by_name()
    {
        await using var room = TestRoom.Start<DoorRoom>();

        await room.CallAsync(new Touch());

        Assert.Equal("""{"guest":{"id":"Editor","count":1,"$id":"case:Seat"}}""", (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public async Task Numbers_stay_beside_a_converter_that_chooses_a_class_by_an_enum()
    {
        await using var room = TestRoom.Start<PaperRoom>();

        await room.CallAsync(new Touch());

        Assert.Equal("""{"rights":1,"person":{"role":1}}""", (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public async Task States_entries_and_jobs_store_names_and_calls_keep_the_numbers_of_their_keys()
    {
        var invited = new ConcurrentQueue<Role>();
        await using var rooms = new RoomHarness(services: services => services.AddSingleton(invited).AddRoom<TeamRoom>().AddRoomJob<InviteJob>());
        var room = rooms.Runtime.Get<TeamRoom>("a");

        await room.CallAsync(new Invite(Role.Editor));

        var record = (await rooms.Runtime.Operations.InspectAsync(new("team", "a"), default))!.Record;
        Assert.Equal("""{"role":"Editor","rights":"Read, Write","deputies":{"Editor":7},"seats":null}""", Encoding.UTF8.GetString(record.State!));
        Assert.Equal("""{"role":"Editor"}""", Encoding.UTF8.GetString(record.History.Recent[0].Value!));
        Assert.Equal("""{"role":"Editor"}""", Encoding.UTF8.GetString(rooms.Runtime.Jobs.Serialize(new Invite(Role.Editor)).Json));
        Assert.Equal("""{"role":1}"""u8, rooms.Runtime.Types.Of(typeof(TeamRoom)).MethodsByName["Invite"].Call.WriteEscaped(new Invite(Role.Editor)));
        Assert.Equal(new Invite(Role.Editor), Assert.Single(await room.ReadHistoryAsync<Invite>()).Value);
        await Eventually.HoldsAsync(() => invited.Contains(Role.Editor), "the job gets its input");
    }

    [Fact]
    public async Task Stored_numbers_open_and_become_names_with_the_next_save()
    {
        await using var room = TestRoom.Start<TeamRoom>();
        await room.SetStateAsync("""{"role":1,"rights":2,"seats":[{"id":1,"count":1,"newer":true}]}""");

        await room.CallAsync(new Touch());

        Assert.Equal(
            """{"role":"Editor","rights":"Write","deputies":null,"seats":[{"id":"Editor","count":2,"newer":true}]}""",
            (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public async Task A_name_that_is_gone_makes_the_state_unreadable()
    {
        await using var room = TestRoom.Start<TeamRoom>();
        await room.SetStateAsync("""{"role":"Guest"}""");

        var failure = await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Touch()));

        Assert.Equal(RoomError.UnreadableState, failure.Error);
        Assert.Contains("The enum Role has no member 'Guest'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Numbers_stay_beside_an_enum_with_its_own_spelling_because_version_0_17_cannot_read_both()
    {
        await using var room = TestRoom.Start<ShirtRoom>();

        await room.CallAsync(new Touch());

        Assert.Equal("""{"role":1,"size":"L"}""", (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public async Task Numbers_stay_beside_an_enum_that_declares_numbers_because_version_0_17_would_save_both_as_names()
    {
        await using var room = TestRoom.Start<MapRoom>();

        await room.CallAsync(new Touch());

        Assert.Equal("""{"role":1,"tiles":[0,1]}""", (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    private static JsonCarrier CarrierOf<T>() => new(new RoomJson(JsonSerializerOptions.Web, []), typeof(T), "call");
}
