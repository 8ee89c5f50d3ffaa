using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Messages;

public class OriginViewSpecs
{
    private static ServerReport Read(string origins)
    {
        Assert.True(MessageReader.TryRead(Bytes.Of("action=1&origins=" + origins), out var message, out var refusal), refusal?.Msg);
        return ((ReportMessage)message!).Report;
    }

    private static IReadOnlyList<OriginView> OverTheWire(params OriginView[] origins)
    {
        var text = Bytes.Text(w => MessageWriter.WriteReport(w, new ServerReport { Origins = origins }));
        return Read(text[(text.IndexOf("origins=", StringComparison.Ordinal) + "origins=".Length)..]).Origins;
    }

    [Fact]
    public void A_view_of_the_fleet_shows_what_was_reported()
    {
        var server = new ServerView("box-9292", ServerState.Up, "10.0.0.7", 9292, 1, 120, Examples.Full with { Origins = [Examples.Origin] }) { Notes = ["a: \"b\"", "老: c"] };
        var reply = new ViewReply(1, null, 0, "m", [server]).ToReply();

        Assert.EndsWith($$""","leases":["aB_9-","t2"],"origins":[{{Examples.OriginJson}}]}]""", reply.Find("nodes"), StringComparison.Ordinal);
        Assert.True(ViewReply.TryRead(reply, out var read, out var reason), reason);
        Assert.Equal(Examples.OriginJson, Assert.Single(Assert.Single(read!.Nodes).Report.Origins).ToJson());
    }

    [Fact]
    public void A_report_for_a_CshBBrain_manager_omits_origins() =>
        Assert.DoesNotContain("origins", Bytes.Text(w => MessageWriter.WriteReport(w, new ServerReport { Origins = [Examples.Origin] }, firstRowOnly: true)), StringComparison.Ordinal);

    [Fact]
    public void Over_the_limit_the_least_healthy_origins_are_reported_in_their_original_order()
    {
        var origins = Enumerable.Range(0, 40).Select(i => new OriginView($"w-{i:00}", i % 10 == 9 ? OriginState.Degraded : OriginState.Serving)).ToList();
        origins[38] = new OriginView("w-38", OriginState.Broken);

        var told = OverTheWire([.. origins]);

        Assert.Equal(OriginView.MaxOrigins, told.Count);
        Assert.Equal(["w-09", "w-19", "w-29", "w-38", "w-39"], told.Where(origin => origin.State != OriginState.Serving).Select(origin => origin.Origin));
        Assert.Equal(told.Select(origin => origin.Origin).Order(StringComparer.Ordinal), told.Select(origin => origin.Origin));
    }

    [Fact]
    public void Over_the_limit_the_least_healthy_replicas_are_reported_in_their_original_order()
    {
        CopyView[] copies = [.. Enumerable.Range(0, 8).Select(i => new CopyView($"c-{i}", true, 0, 0, true)), new("late", true, 1, 5, true), new("new", false, 0, 0, true), new("away", true, 0, 0, false)];

        var told = Assert.Single(OverTheWire(new OriginView("w", OriginState.Degraded) { Copies = copies })).Copies;

        Assert.Equal(["c-0", "c-1", "c-2", "c-3", "c-4", "late", "new", "away"], told.Select(copy => copy.Node));
    }

    [Theory]
    [InlineData(300, 300)]
    [InlineData(301, 300)]
    public void A_long_reason_is_cut(int length, int left) =>
        Assert.Equal(left, Assert.Single(OverTheWire(new OriginView("w", OriginState.Waiting) { Why = new string('y', length) })).Why!.Length);

    [Fact]
    public void A_reason_is_not_cut_inside_a_character() =>
        Assert.Equal(new string('y', 299), Assert.Single(OverTheWire(new OriginView("w", OriginState.Waiting) { Why = new string('y', 299) + "😀" })).Why);

    [Fact]
    public void Unknown_states_and_fields_from_newer_servers_are_tolerated()
    {
        var origin = Assert.Single(Read("""[{"origin":"w","state":"dreaming","acks":"some","new":{"a":[1]},"copies":[{"node":"c","new":1}]}]""").Origins);

        Assert.Equal((OriginState.Unknown, null), (origin.State, origin.Acks));
        Assert.Equal(new CopyView("c", false, 0, 0, false), Assert.Single(origin.Copies));
    }

    [Theory]
    [InlineData("{}", "origins must be a JSON array")]
    [InlineData("[", "origins is not valid JSON")]
    [InlineData("[7]", "origins[0]: it must be an object")]
    [InlineData("""[{"state":"serving"}]""", "origins[0]: origin must be a string")]
    [InlineData("""[{"origin":"w"}]""", "origins[0]: state must be a string")]
    [InlineData("""[{"origin":"w","state":"serving"},{"origin":"a\nb","state":"serving"}]""", "origins[1]: origin 'a?b' must be 1-128 bytes")]
    [InlineData("""[{"origin":"w","state":"serving","owner":""}]""", "origins[0]: owner '' must be 1-128 bytes")]
    [InlineData("""[{"origin":"w","state":"serving","sequence":-1}]""", "origins[0]: sequence must be a whole number from 0")]
    [InlineData("""[{"origin":"w","state":"serving","copies":{}}]""", "origins[0]: copies must be a JSON array")]
    [InlineData("""[{"origin":"w","state":"serving","copies":[{"node":"c"},{}]}]""", "origins[0]: copies[1]: node must be a string")]
    [InlineData("""[{"origin":"w","state":"serving","copies":[{"node":"c","there":1}]}]""", "origins[0]: copies[0]: there must be true or false")]
    [InlineData("""[{"origin":"w","state":"serving","copies":[1,2,3,4,5,6,7,8,9]}]""", "origins[0]: copies must have at most 8 elements")]
    public void An_invalid_origin_list_is_rejected_with_a_reason(string origins, string words)
    {
        Assert.False(MessageReader.TryRead(Bytes.Of("action=1&origins=" + origins), out _, out var refusal));

        Assert.Equal(FailureCode.BadRequest, refusal!.Code);
        Assert.Contains("must be a JSON array of at most 32 origins; " + words, refusal.Msg, StringComparison.Ordinal);
    }

    [Fact]
    public void More_than_32_origins_an_overlong_reason_or_deep_nesting_are_rejected()
    {
        var one = """{"origin":"w","state":"serving"}""";
        Assert.Equal(32, Read($"[{string.Join(',', Enumerable.Repeat(one, 32))}]").Origins.Count);
        Assert.False(MessageReader.TryRead(Bytes.Of($"action=1&origins=[{string.Join(',', Enumerable.Repeat(one, 33))}]"), out _, out _));
        Assert.False(MessageReader.TryRead(Bytes.Of($$"""action=1&origins=[{"origin":"w","state":"waiting","why":"{{new string('y', 301)}}"}]"""), out _, out var refusal));
        Assert.EndsWith("origins[0]: why must have at most 300 characters", refusal!.Msg, StringComparison.Ordinal);
        Assert.False(MessageReader.TryRead(Bytes.Of("action=1&origins=" + new string('[', 100_000)), out _, out _));
    }
}
