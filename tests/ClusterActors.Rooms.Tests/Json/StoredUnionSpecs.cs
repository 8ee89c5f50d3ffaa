using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using ClusterActors.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>A union comes back as the case that was written, or not at all.</summary>
public class StoredUnionSpecs
{
    private sealed record Awaited(string DueDate);

    private sealed record Received(decimal Amount);

    private sealed record Returned(decimal Amount, string Reason);

    [RoomCase("Returned")]
    private sealed record Refunded(decimal Amount, string Reason);

    private sealed record Drafted;

    private sealed record Cancelled;

    private sealed record Flag(bool IsSet);

    private sealed class Link
    {
        public Chain Next { get; set; } = false;
    }

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Payment(Awaited, Received);

    private union LaterPayment(Awaited, Received, Returned);

    private union RenamedPayment(Received, Refunded);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Stage(Drafted, Cancelled, Received);

    private union Answer(int, string);

    private union Batch(Received[], Awaited[], Dictionary<string, string>, Payment);

    private union Chain(Link, bool);

    private sealed record Pay(LaterPayment Payment) : IRoomCall<LaterPayment>;

    [Room("order")]
    private sealed class OrderRoom : Room<LaterPayment>
    {
        public LaterPayment Handle(Pay call)
        {
            Save(call.Payment);
            return State;
        }

        protected override LaterPayment Initial() => new Awaited("Friday");
    }

    private static readonly RoomJson Json = new(JsonSerializerOptions.Web, []);

    [Fact]
    public async Task Records_need_no_classifier_in_a_call_a_state_or_a_reply()
    {
        await using var room = TestRoom.Start<OrderRoom>();

        var reply = await room.CallAsync(new Pay(new Returned(80, "Late")));

        Assert.Equal(new Returned(80, "Late"), reply.Value);
        Assert.Equal("""{"amount":80,"reason":"Late","$id":"case:Returned"}""", (await room.GetStateAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public void A_case_that_a_release_does_not_have_is_not_taken_for_another()
    {
        var stored = Write<LaterPayment>(new Returned(80, "Late"));

        var failure = Assert.Throws<JsonException>(() => Read<Payment>(stored));

        Assert.Contains("has no case 'Returned'", failure.Message, StringComparison.Ordinal);
        Assert.Equal(new Refunded(80, "Late"), Read<RenamedPayment>(stored).Value);
    }

    [Fact]
    public void Cases_that_look_alike_come_back_as_themselves()
    {
        Answer[] answers = [7, "7", "yes"];
        Stage[] stages = [new Drafted(), new Cancelled(), new Received(1)];
        Dictionary<string, string> lookalike = new() { ["$id"] = "case:Payment" };
        Batch[] batches = [Array.Empty<Received>(), Array.Empty<Awaited>(), lookalike, (Payment)new Received(1)];

        Assert.Equal(answers, Read<Answer[]>(Write(answers)));
        Assert.Equal(stages, Read<Stage[]>(Write(stages)));
        Assert.Equal(batches.Select(each => each.Value!.GetType()), Read<Batch[]>(Write(batches)).Select(each => each.Value!.GetType()));
    }

    [Fact]
    public void A_value_without_a_name_is_read_as_version_0_17_has_written_it()
    {
        Assert.Equal(new Received(80), Read<Payment>("""{"amount":80}""").Value);
        Assert.Equal([7, "7"], Read<Answer[]>("""[7,"7"]""").Select(each => each.Value));
        Assert.Contains(
            "does not name its case", Assert.Throws<JsonException>(() => Read<LaterPayment>("""{"amount":80}""")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void What_version_0_17_could_write_is_still_read_without_names_and_has_the_same_key()
    {
        (Payment, Answer) call = (new Received(80), 7);
        JsonSerializerOptions released = new(JsonSerializerOptions.Web) { IncludeFields = true };

        var (json, escaped) = new JsonCarrier(Json, call.GetType(), "call").WriteCall(call);

        Assert.Equal("""{"item1":{"amount":80,"$id":"case:Received"},"item2":7}""", Encoding.UTF8.GetString(json));
        Assert.Equal(call, JsonSerializer.Deserialize<(Payment, Answer)>(json, released));
        Assert.Equal(JsonSerializer.SerializeToUtf8Bytes(call, released), escaped);
    }

    [Fact]
    public void Cases_that_look_alike_have_different_keys()
    {
        var carrier = new JsonCarrier(Json, typeof(Stage), "call");

        Assert.NotEqual(carrier.WriteEscaped((Stage)new Drafted()), carrier.WriteEscaped((Stage)new Cancelled()));
    }

    [Fact]
    public void A_cycle_through_a_union_is_refused()
    {
        var link = new Link();
        link.Next = link;

        Assert.Contains("cycle", Assert.ThrowsAny<Exception>(() => Write(link)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reader_of_a_union_gets_the_entries_of_its_cases_and_a_reader_of_a_case_those_of_the_union()
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room =>
        {
            room.History.Append(new Received(1));
            room.History.Append(new Returned(2, "Late"));
            room.History.Append(new Flag(true));
            room.History.Append((LaterPayment)new Received(4));
            room.History.Append((LaterPayment)new Returned(5, "Late"));
        });

        Assert.Equal([5, 4, 2, 1], (await rooms.Room.ReadHistoryAsync<LaterPayment>()).Select(entry => entry.Number));
        Assert.Equal([new Received(4), new Received(1)], (await rooms.Room.ReadHistoryAsync<Payment>()).Select(entry => entry.Value.Value));
        Assert.Equal([2, 5], await rooms.Room.WatchHistoryAsync<Returned>().Take(2).Select(entry => entry.Value.Amount).ToListAsync());
        Assert.Empty(rooms.Failures);
    }

    private static string Write<T>(T state) => Encoding.UTF8.GetString(new JsonCarrier(Json, typeof(T), "state", checksEveryValue: true).Write(state));

    private static T Read<T>(string json) => (T)Json.Dialects.Read(Encoding.UTF8.GetBytes(json), typeof(T)).Value!;
}
