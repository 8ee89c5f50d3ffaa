using System.Collections.Frozen;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using static ClusterActors.SignalR.Tests.RoomHubs.RoomHubSite;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>A value between a page and a room arrives as it is, or its request fails.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class PageJsonSpecs(Desk desk) : IClassFixture<Desk>
{
    public sealed class Invitation(IEnumerable<string> guests)
    {
        public IReadOnlyList<string> Guests { get; } = [.. guests];
    }

    public abstract record Gathering;

    public sealed record Party(Invitation Invitation) : Gathering;

    public abstract record Origin;

    public sealed record Visitor : Origin;

    public sealed record Staff : Origin
    {
        private Staff()
        {
        }
    }

    [Theory]
    [InlineData("""{"id":-9007199254740991}""")]
    [InlineData("""{"serial":"1876543210987654101"}""")]
    [InlineData("""{"amount":12.50}""")]
    [InlineData("""{"mass":100000000000000000000}""")]
    [InlineData("""{"raw":{"caption":"1876543210987654101","$type":"Mail"}}""")]
    [InlineData("""{"card":{"name":"Bo","caption":"Dear Ida"}}""", """{"card":{"name":"Bo","caption":"Dear Bo"}}""")]
    [InlineData("""{"channel":{"to":{"name":"Bo","caption":"Dear Bo"},"$type":"Letter"}}""")]
    [InlineData("""{"mail":{"$type":"Mail","address":"a"}}""", """{"mail":{"address":"a"}}""")]
    [InlineData("""{"charge":{"kind":1,"amount":5}}""", """{"charge":{"amount":5}}""")]
    [InlineData("""{"labels":{"items":["a"],"note":null}}""", """{"labels":{"items":["a"]}}""")]
    [InlineData("""{"hours":{"Monday":8},"alerts":5,"day":"Friday"}""")]
    [InlineData("""{"complaint":{}}""", """{"complaint":{"isUrgent":false}}""")]
    [InlineData("""{"ratings":{"a":[{"stars":5,"text":"top"}]},"review":{"stars":1},"period":{"from":1,"to":2}}""")]
    [InlineData("""{"notes":["a"],"vote":{"stars":5},"grade":3,"prices":{"tea":2}}""")]
    [InlineData("""{"weights":[1,null,1e+30]}""")]
    [InlineData("""{"greeting":{"name":"Bo","caption":"Dear Bo"}}""")]
    public async Task A_valid_input_reaches_the_room(string input, string? expected = null)
    {
        await using var ann = await desk.ConnectAsync("ann");

        var reply = await CallAsync(ann, "desk", "a", "Form", input);

        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(expected ?? input), reply), reply.GetRawText());
    }

    [Theory]
    [InlineData("""{"id":9007199254740992}""", "at $.id. JavaScript")]
    [InlineData("""{"serial":1876543210987654100}""", "at $.serial. JavaScript")]
    [InlineData("""{"amount":-1.8765432109876541e+21}""", "at $.amount. JavaScript")]
    [InlineData("""{"raw":{"ids":[1,1876543210987654100]}}""", "at $.raw.ids[1]. JavaScript")]
    [InlineData("""{"contact":{"name":"Bo","visits":2}}""", "'visits'")]
    [InlineData("""{"mail":{"$type":"SignedMail","address":"a"}}""", "'$type'")]
    [InlineData("""{"charge":{"kind":2,"amount":5}}""", "'kind'")]
    [InlineData("""{"labels":{"items":["a",null]}}""", "at $.labels.items[*].")]
    [InlineData("""{"tags":[null]}""", "at $.tags[*].")]
    [InlineData("""{"hours":{"9":8}}""", "at $.hours[*]. 9 is not a value of DayOfWeek.")]
    [InlineData("""{"alerts":3}""", "at $.alerts. 3 is not a value of Alerts.")]
    [InlineData("""{"day":9}""", "at $.day.")]
    [InlineData("""{"complaint":{"isUrgent":true}}""", "at $.complaint.isUrgent. Only the server")]
    [InlineData("""{"ratings":{"a":[{"stars":6}]}}""", "at $.ratings[*][*].stars. The field Stars must be between 1 and 5.")]
    [InlineData("""{"ratings":{"a":[{"stars":9000000000}]}}""", "at $.ratings[*][*].stars.")]
    [InlineData("""{"ratings":{"a":[{"stars":5,"text":"great"}]}}""", "text. Keep it short.")]
    [InlineData("""{"review":{"stars":0}}""", "at $.review.stars.")]
    [InlineData("""{"period":{"from":2,"to":1}}""", "at $.period. It ends before it begins.")]
    [InlineData("""{"ranked":{"item1":1,"item2":{"stars":0}}}""", "at $.ranked.item2.stars.")]
    [InlineData("""{"notes":[null]}""", "at $.notes[*]. The value must not be null")]
    [InlineData("""{"weights":[1e39]}""", "at $.weights[*]. The number must be finite.")]
    [InlineData("""{"prices":{"tea":1e39}}""", "at $.prices[*]. The number must be finite.")]
    [InlineData("""{"vote":{"stars":6}}""", "at $.vote.stars.")]
    [InlineData("""{"grade":6}""", "at $.grade.")]
    [InlineData("6", "at $.stars.", "Rate")]
    public async Task An_input_that_may_have_changed_or_breaks_a_declared_rule_is_refused(string input, string reason, string call = "Form")
    {
        await using var ann = await desk.ConnectAsync("ann");

        var refusal = await Assert.ThrowsAsync<CommandException>(() => CallAsync(ann, "desk", "a", call, input));

        Assert.Equal(("invalid-argument", false), (refusal.Code, refusal.MayHaveHappened));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_validation_of_an_input_does_not_follow_its_getters()
    {
        await using var ann = await desk.ConnectAsync("ann");

        await CallAsync(ann, "desk", "area", "Open");

        Assert.Equal(7, (await ViewAsync(ann, "desk", "area")).GetProperty("id").GetInt32());
    }

    [Fact]
    public async Task A_whole_number_that_a_page_would_round_fails_the_view_the_entry_and_the_reply()
    {
        var room = await desk.OpenAsync(new(1876543210987654101, 0));
        await using var ann = await desk.ConnectAsync("ann");

        var ofView = await Assert.ThrowsAsync<HubException>(() => ViewAsync(ann, "desk", room.Id));
        var ofEntry = await Assert.ThrowsAsync<HubException>(() => EntriesAsync(ann, "desk", room.Id, 1));
        var ofReply = await Assert.ThrowsAsync<CommandException>(() => CallAsync(ann, "desk", room.Id, "Reopen"));

        Assert.All<Exception>([ofView, ofEntry, ofReply], failure => Assert.Matches(@"1876543210987654101 at \$\.id.*WriteAsString", failure.Message));
        Assert.Equal(("out-of-range", true), (ofReply.Code, ofReply.MayHaveHappened));
        Assert.Equal(1876543210987654101, (await room.WatchAsync<Desk.Ticket>().FirstAsync()).Id);
    }

    [Fact]
    public async Task A_watch_ends_at_the_patch_that_a_page_would_round()
    {
        var ticket = new Desk.Ticket(9007199254740991, 12345678901234568, JsonElement.Parse($"""["{new string('9', 300)}",0.12345678901234567891]"""));
        var room = await desk.OpenAsync(ticket);
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await using var ann = await desk.ConnectAsync("ann");
        await using var changes = ann.StreamAsync<JsonElement>("ClusterActors.Watch", "desk", room.Id, limit.Token).GetAsyncEnumerator(limit.Token);
        Assert.True(await changes.MoveNextAsync());

        await room.CallAsync(new Desk.Open(ticket with { Id = -9007199254740993 }));

        var failure = await Assert.ThrowsAsync<HubException>(() => changes.MoveNextAsync().AsTask());
        Assert.Matches(@"-9007199254740993 at \$\.id.*\(out-of-range\)$", failure.Message);
    }

    [Fact]
    public async Task JSON_that_is_too_deep_for_SignalR_fails_with_its_reason_and_keeps_the_connection()
    {
        await using var ann = await desk.ConnectAsync("ann");
        var (shallow, deep) = (await desk.OpenAsync(new(1, 0, JsonElement.Parse(Nested(60)))), await desk.OpenAsync(new(1, 0, JsonElement.Parse(Nested(61)))));

        var reply = await CallAsync(ann, "desk", "a", "Form", $$"""{"raw":{{Nested(61)}}}""");
        var ofInput = await Assert.ThrowsAsync<CommandException>(() => CallAsync(ann, "desk", "a", "Form", $$"""{"raw":{{Nested(62)}}}"""));
        var view = await ViewAsync(ann, "desk", shallow.Id);
        await Assert.ThrowsAsync<HubException>(() => ViewAsync(ann, "desk", deep.Id));

        Assert.Equal((Nested(61), Nested(60)), (reply.GetProperty("raw").GetRawText(), view.GetProperty("raw").GetRawText()));
        Assert.Equal(("invalid-argument", false), (ofInput.Code, ofInput.MayHaveHappened));
        Assert.Equal(HubConnectionState.Connected, ann.State);

        static string Nested(int levels) => new string('[', levels) + new string(']', levels);
    }

    [Fact]
    public void An_input_with_a_part_that_can_never_be_read_fails_the_start()
    {
        Assert.Matches("Invitation cannot be read.* guests ", FailureOf<Invitation>());
        Assert.Matches(@"at \$\.value\[\*\]\..*Invitation.* guests ", FailureOf<Bank.Box<Invitation[]>>());
        Assert.Matches(@"at \$\.invitation\.", FailureOf<Gathering>());
        Assert.Contains("IDisposable", FailureOf<Bank.Box<IDisposable?>>(), StringComparison.Ordinal);
        Assert.Contains("System.Type", FailureOf<Bank.Box<Type>>(), StringComparison.Ordinal);
        Assert.Contains("FrozenSet", FailureOf<Bank.Box<FrozenSet<int>>>(), StringComparison.Ordinal);
        Assert.Contains("dictionary key", FailureOf<Bank.Box<Dictionary<Bank.Item, int>>>(), StringComparison.Ordinal);
        Assert.Null(FailureOf<Zoo.Everything>());
        Assert.Null(FailureOf<Origin>());

        string? FailureOf<TInput>()
            where TInput : notnull => Record.Exception(() =>
                new RoomOffers(desk.App.Services).Room<Desk.DeskRoom>(RoomIds.Any).Call((TInput _, PageCaller _) => new Desk.Rate(1)))?.Message;
    }

    [Theory]
    [InlineData("Ticket", """readonly mass: number | "NaN" | "Infinity" | "-Infinity";""")]
    [InlineData("ContactInput", "readonly visits?: never;")]
    [InlineData("ComplaintInput", "readonly isUrgent?: never;")]
    [InlineData("MailInput", """readonly $type?: "Mail";""")]
    [InlineData("ChargeInput", "readonly kind?: 1;")]
    [InlineData("LabelsInput", "readonly items: readonly string[];")]
    [InlineData("FormInput", "readonly tags?: readonly string[] | null;")]
    public void A_type_says_what_the_server_sends_or_accepts(string type, string member)
    {
        var offers = new RoomOffers(desk.App.Services);
        Desk.Offer(offers);

        var declaration = offers.ToTypeScript().Split("\n\n").Single(each => each.StartsWith($"export type {type} =", StringComparison.Ordinal));

        Assert.Contains(member, declaration, StringComparison.Ordinal);
    }
}
