using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Messages;

public class FleetEventSpecs
{
    private const string One = """{"time":1766318400123,"kind":"command","node":"w-1","text":"w-1 executed add-workers 2: 2 -\u003E 4","by":"alice@ops (10.0.0.7)"}""";
    private static readonly FleetEvent Command =
        new(1_766_318_400_123, FleetEventKind.Command, "w-1", "w-1 executed add-workers 2: 2 -> 4") { By = "alice@ops (10.0.0.7)" };

    private static Reply View(string events) => Reply.Done(new("count", "0"), new("epoch", "0"), new("manager", "m"), new("nodes", "[]"), new("events", events));

    private static IReadOnlyList<FleetEvent> OverTheWire(params FleetEvent[] events)
    {
        Assert.True(ViewReply.TryRead(new ViewReply(0, null, 0, "m", []) { Events = events }.ToReply(), out var view, out var reason), reason);
        return view!.Events;
    }

    [Fact]
    public void An_event_round_trips_in_a_view_with_all_its_fields()
    {
        Assert.Equal($"[{One}]", new ViewReply(0, null, 0, "m", []) { Events = [Command] }.ToReply().Find("events"));
        Assert.Equal([Command, Command with { By = null }], OverTheWire(Command, Command with { By = null }));
        Assert.Equal(new DateTimeOffset(2025, 12, 21, 12, 0, 0, 123, TimeSpan.Zero), Command.At);
    }

    [Fact]
    public void A_view_without_events_omits_the_events_parameter() => Assert.Null(new ViewReply(0, null, 0, "m", []).ToReply().Find("events"));

    [Fact]
    public void Every_event_kind_has_a_unique_wire_name_and_round_trips()
    {
        var kinds = Enum.GetValues<FleetEventKind>();

        Assert.Equal(kinds.Length, kinds.Select(kind => kind.ToWord()).Distinct().Count());
        Assert.Equal(kinds, OverTheWire([.. kinds.Select(kind => Command with { Kind = kind })]).Select(happened => happened.Kind));
    }

    [Fact]
    public void A_report_contains_only_the_newest_32_events()
    {
        var events = Enumerable.Range(0, 40).Select(i => new FleetEvent(0, FleetEventKind.Refused, "", $"{i}")).ToList();
        Assert.True(MessageReader.TryRead(Bytes.Of(Bytes.Text(w => MessageWriter.WriteReport(w, new ServerReport { Events = events }))), out var message, out _));

        Assert.Equal(events[8..], ((ReportMessage)message!).Report.Events);
    }

    [Theory]
    [InlineData(300, 300)]
    [InlineData(301, 300)]
    [InlineData(5000, 300)]
    public void A_long_text_is_cut(int length, int left)
    {
        var text = Assert.Single(OverTheWire(Command with { Text = new string('y', length) })).Text;

        Assert.Equal((left, length > 300), (text.Length, text.EndsWith("...", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_text_stays_on_one_line() => Assert.Equal("a?b", Assert.Single(OverTheWire(Command with { Text = "a\nb" })).Text);

    [Fact]
    public void Unknown_kinds_and_fields_from_newer_servers_are_tolerated()
    {
        Assert.True(ViewReply.TryRead(View("""[{"kind":"dreamed","text":"x","new":[1]}]"""), out var view, out _));

        Assert.Equal(new FleetEvent(0, FleetEventKind.Unknown, "", "x"), Assert.Single(view!.Events));
    }

    [Theory]
    [InlineData("{}", "events must be a JSON array")]
    [InlineData("[7]", "events[0]: it must be an object")]
    [InlineData("""[{"text":"x"}]""", "events[0]: kind must be a string")]
    [InlineData("""[{"kind":"up"}]""", "events[0]: text must be a string")]
    [InlineData("""[{"kind":"up","text":"a\nb"}]""", "events[0]: text must have at most 300 characters, none of them a control character")]
    [InlineData("""[{"kind":"up","text":"x","by":""}]""", "events[0]: by '' must be 1-128 bytes")]
    [InlineData("""[{"kind":"up","text":"x","node":"a\nb"}]""", "events[0]: node 'a?b' must be 1-128 bytes")]
    [InlineData("""[{"kind":"up","text":"x","time":253402300800000}]""", "events[0]: time must be a whole number from 0 to 253402300799999")]
    public void An_invalid_event_list_is_rejected_with_a_reason(string events, string words)
    {
        Assert.False(ViewReply.TryRead(View(events), out _, out var reason));
        Assert.StartsWith(words, reason, StringComparison.Ordinal);

        Assert.False(MessageReader.TryRead(Bytes.Of("action=1&events=" + events), out _, out var refusal));
        Assert.Contains("must be a JSON array of at most 32 events; " + words, refusal!.Msg, StringComparison.Ordinal);
    }

    [Fact]
    public void More_than_1000_events_in_a_view_or_32_in_a_report_are_rejected()
    {
        static string Many(int count) => $"[{string.Join(',', Enumerable.Repeat("""{"kind":"up","text":"x"}""", count))}]";

        Assert.True(ViewReply.TryRead(View(Many(1000)), out _, out _));
        Assert.False(ViewReply.TryRead(View(Many(1001)), out _, out _));
        Assert.False(MessageReader.TryRead(Bytes.Of($"action=1&events={Many(33)}"), out _, out _));
    }

    [Theory]
    [InlineData("1001")]
    [InlineData("-1")]
    [InlineData("")]
    [InlineData("all")]
    public void A_view_request_with_an_event_count_outside_0_to_1000_is_rejected(string events)
    {
        Assert.False(MessageReader.TryRead(Bytes.Of($"action=9&seq=v&events={events}"), out _, out var refusal));

        Assert.Equal(("bad-request", $"events '{events}' must be a whole number from 0 to 1000", "v"), (refusal!.Code, refusal.Msg, refusal.Seq));
    }
}
