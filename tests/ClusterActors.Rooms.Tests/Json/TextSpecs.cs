using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ClusterActors.Rooms.Requests;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>Text counts as UTF-8, and keys stay those of version 0.11, which escaped it.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class TextSpecs
{
    private sealed record Note(string Text, DateTimeOffset At) : IRoomCall<int>;

    private sealed record Notes(List<string> Texts, Dictionary<string, int> Counts) : IRoomCall<int>;

    [Room("notes")]
    private sealed class NotesRoom : Room<int>
    {
        public int Handle(Note call) => Add(call.Text.Length);

        public int Handle(Notes call) => Add(call.Texts[0].Length);

        protected override int Initial() => 0;

        private int Add(int length)
        {
            Save(State + length);
            return State;
        }
    }

    private const string Mixed = "ж中😀<+'&>`é";

    private static readonly JsonSerializerOptions Relaxed = new(JsonSerializerOptions.Web) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    [Theory]
    [InlineData("ж")]
    [InlineData("中")]
    [InlineData("😀")]
    [InlineData("<+'&")]
    public async Task Text_counts_as_UTF8_in_calls_replies_states_entries_jobs_views_and_messages(string letters)
    {
        await using var rooms = new RoomHarness(options: options => options.MaxCallBytes = options.MaxStateBytes = 1000);
        var text = string.Concat(Enumerable.Repeat(letters, 900 / Encoding.UTF8.GetByteCount(letters)));

        // A message goes to clients as it is, so its markup is escaped, and counts that way.
        var (sent, published) = letters == "<+'&" ? (letters, @"\u003C+\u0027\u0026") : (text, text);
        var gate = RoomHarness.Gate();
        rooms.Script.OnJob = (_, cancel) => gate.Task.WaitAsync(cancel);
        var step = rooms.Script.Step((room, _) =>
        {
            room.Save(new Tally { Text = text });
            room.History.Append(text);
            room.Jobs.Start("ж", new Work(text));
            room.Publish(new Work(sent));
            room.PublishText(sent);
            return Task.FromResult(text);
        });

        Assert.Equal(text, await rooms.Room.CallAsync(step with { Padding = text }));

        var record = Encoding.UTF8.GetString((await rooms.Store.ReadAsync(RoomHarness.Key, default))!.Json.Span);
        Assert.DoesNotContain(@"\u", record, StringComparison.Ordinal);
        await Eventually.EqualsAsync(2, () => rooms.Published.Count(message => message.Contains(published, StringComparison.Ordinal)), "the messages");
        await rooms.StopRoomsAsync();
        Assert.Equal(text, (await rooms.Room.WatchAsync<Tally>().FirstAsync()).Text);
        Assert.Equal(text, Assert.Single(await rooms.Room.ReadHistoryAsync<string>()).Value);
    }

    [Fact]
    public async Task Control_characters_and_line_separators_stay_escaped()
    {
        await using var rooms = new RoomHarness();
        const string Text = "\0\r\n\u001e\u0085\u2028\u2029\"\\u0436\uFFFD";

        await rooms.RunAsync(room => room.Save(new Tally { Text = Text }));
        await rooms.StopRoomsAsync();

        var record = Encoding.UTF8.GetString((await rooms.Store.ReadAsync(RoomHarness.Key, default))!.Json.Span);
        Assert.Contains(@"\u0000\r\n\u001E\u0085\u2028\u2029\""\\u0436" + "\uFFFD", record, StringComparison.Ordinal);
        Assert.Equal(Text, await rooms.RunAsync((room, _) => Task.FromResult(room.State.Text)));
        var half = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallAsync(new Run("", "ж\ud83d")));
        Assert.Contains("half of a surrogate pair", half.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_key_matches_across_a_rollout_and_a_rollback(bool isRollback, bool hasOwnEncoder)
    {
        var json = new JsonSerializerOptions(JsonSerializerOptions.Web) { Encoder = hasOwnEncoder ? JavaScriptEncoder.UnsafeRelaxedJsonEscaping : null };
        await using var rooms = new RoomHarness(options: options => options.Json = json, services: services => services.AddRoom<NotesRoom>());
        var at = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.FromHours(2));

        // The first passes by reference with the default options, and the third does not.
        IRoomCall<int>[] calls = [new Note("ж<+", at), new Note(Mixed, at), new Notes([Mixed], new() { [Mixed] = 1 })];
        foreach (var (index, call) in calls.Index())
        {
            var room = rooms.Runtime.Get<NotesRoom>($"{index}");
            var released = new SerializedCall(call.GetType().Name, JsonSerializer.SerializeToUtf8Bytes(call, call.GetType(), json));
            var envelope = new Envelope(Caller.None, IsRequired: true) { Key = KeyHashes.Given(Caller.None, "k", released) };
            Func<Task<int>>[] senders =
            [
                () => rooms.Runtime.Caller.AskAsync<int>(new RoomKey("notes", room.Id), new CallRequest(released).In(envelope), default),
                () => room.CallOnceAsync(call, "k"),
            ];

            Assert.Equal(await senders[isRollback ? 1 : 0](), await senders[isRollback ? 0 : 1]());
        }
    }

    [Fact]
    public async Task An_inner_call_has_the_key_that_the_previous_release_gives_it()
    {
        CallKey? inner = null;
        await using var rooms = new RoomHarness(route: router => new Relay(request =>
        {
            inner = request.Body.Envelope?.Key;
            router.Send(request);
        }));
        var call = rooms.Script.Step(_ => { }) with { Padding = Mixed };
        var outer = rooms.Script.Step((room, cancel) => room.Other("b").CallAsync(call, cancel));

        await rooms.Room.CallOnceAsync(outer, "k");

        var released = new SerializedCall("Run", JsonSerializer.SerializeToUtf8Bytes(call, JsonSerializerOptions.Web));
        var given = KeyHashes.Given(Caller.None, "k", released);
        Assert.Equal(KeyHashes.Nested(given, RoomHarness.Key, Caller.Server, KeyHashes.FingerprintOf(released), earlier: 0), inner);
    }

    [Fact]
    public async Task A_change_of_a_view_cannot_end_a_script_of_a_page()
    {
        await using var rooms = new RoomHarness();
        await rooms.RunAsync(room => room.Save(new Tally { Text = "</script>'😀" }));

        var change = await rooms.Room.WatchChangesAsync().FirstAsync();

        Assert.Contains("</script>'😀", JsonSerializer.Serialize(change, Relaxed), StringComparison.Ordinal);
        Assert.All([change.Json, JsonSerializer.Serialize(change)], json => Assert.Contains(@"\u003C/script\u003E\u0027", json, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("none", @"\u003C/script\u003E\u0026\u0027中")]
    [InlineData("default", @"\u003C/script\u003E\u0026\u0027\u4E2D")]
    [InlineData("relaxed", "</script>&'中")]
    public async Task Raw_JSON_has_the_escapes_of_the_applications_encoder(string encoder, string expected)
    {
        await using var rooms = new RoomHarness(options: options => options.Json.Encoder =
            encoder == "none" ? null : encoder == "default" ? JavaScriptEncoder.Default : JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
        await rooms.RunAsync(room =>
        {
            room.Save(new Tally { Text = "</script>&'中" });
            room.History.Append(room.State);
            room.Publish(room.State);
        });

        var view = await rooms.Room.WatchAsync<JsonElement>().FirstAsync();
        var read = (await rooms.Room.ReadHistoryAsync<JsonElement>())[0].Value;
        var member = (JsonElement)(await rooms.Room.WatchHistoryAsync<Dictionary<string, object>>(0).FirstAsync()).Value["text"];

        string[] texts = [view.GetRawText(), read.GetRawText(), member.GetRawText(), rooms.Published.Single()];
        Assert.All(texts, json => Assert.Contains(expected, json, StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_encoder_that_the_application_has_chosen_writes_its_messages()
    {
        await using var rooms = new RoomHarness(options: options => options.PublishJson = new() { Encoder = JavaScriptEncoder.Default });

        await rooms.RunAsync(room => room.Publish(new Work("ж<")));

        await Eventually.EqualsAsync("""{"Text":"\u0436\u003C"}""", () => rooms.Published.SingleOrDefault(), "the message");
    }
}
