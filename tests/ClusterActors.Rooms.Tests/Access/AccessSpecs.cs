using System.Text.Json;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Watching;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using static ClusterActors.Rooms.Tests.ClubRoom;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class AccessSpecs
{
    private static readonly RoomKey Key = new("club", "a");

    public static TheoryData<string> Uses => ["call", "once", "delete", "view", "shared view", "changes", "page", "follow", "edits"];

    [Theory]
    [MemberData(nameof(Uses))]
    public async Task A_member_and_the_server_are_admitted_and_other_users_are_refused(string use)
    {
        await using var room = await StartAsync("ann");
        await room.As("ann").CallAsync(new Say("hello"));

        await AssertForbiddenAsync(() => UseAsync(room.Room.As("eve"), use));
        await AssertForbiddenAsync(() => UseAsync(room.Room.As(null), use));

        Assert.Equal(["hello"], await room.GetHistoryAsync<string>());
        await UseAsync(room.Room.As("ann"), use);
        Assert.Equal(use != "delete", await room.Room.ExistsAsync());
        await UseAsync(room.Room.AsServer(), use);
    }

    [Theory]
    [MemberData(nameof(Uses))]
    public async Task A_reference_without_a_caller_is_refused_with_what_to_add(string use)
    {
        await using var room = await StartAsync("anonymous");

        var refusal = await AssertForbiddenAsync(() => UseAsync(room.Room, use));

        Assert.Contains(".As(user)", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(".AsServer()", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_who_may_only_read_cannot_call_or_delete()
    {
        await using var room = await StartAsync();
        var reader = room.As(ReadOnly);

        Assert.Equal("reader:", await reader.GetViewAsync<string>());
        Assert.Empty(await reader.GetHistoryAsync<string>());
        await reader.SubscribeAsync();
        await AssertForbiddenAsync(() => reader.CallAsync(new Say("hello")));
        await AssertForbiddenAsync(() => reader.Room.DeleteAsync());
    }

    [Fact]
    public async Task The_user_is_the_viewer_also_in_a_room_without_rules()
    {
        await using var rooms = new RoomHarness();
        rooms.Script.OnView = (_, viewer) => new Tally { Text = viewer ?? "" };

        Assert.Equal("ann", (await rooms.Room.As("ann").WatchAsync<Tally>().FirstAsync()).Text);
        Assert.Equal("all", (await rooms.Room.As("ann").WatchAsync<Tally>("all").FirstAsync()).Text);
    }

    [Fact]
    public async Task A_removed_member_receives_nothing_of_the_change_that_removes_it()
    {
        await using var room = await StartAsync("ann", "bob");
        await room.As("ann").CallAsync(new Say("hello"));
        var bob = room.Room.As("bob");
        await using var own = bob.WatchAsync<string>().Read();
        await using var shared = bob.WatchAsync<string>("all").Read();
        await using var entries = bob.WatchHistoryAsync<string>().Read();
        await using var annsView = room.Room.As("ann").WatchAsync<string>("all").Read();
        await using var annsEntries = room.Room.As("ann").WatchHistoryAsync<string>(after: 1).Read();
        Assert.Equal(["bob:hello", "all:hello", "hello"], [await own.NextAsync(), await shared.NextAsync(), (await entries.NextAsync()).Value]);
        var subscriber = await room.SubscribeAsync("bob");
        var ann = await room.SubscribeAsync("ann");

        await room.As("ann").CallAsync(new Say("secret", Removes: "bob"));
        await room.As("ann").CallAsync(new Say("later"));

        await annsView.UntilAsync(view => view == "all:later");
        Assert.Equal("secret", (await annsEntries.NextAsync()).Value);
        Assert.Equal(["\"secret\"", "\"later\""], room.ReceivedBy(ann));
        await AssertForbiddenAsync(own.NextAsync);
        await AssertForbiddenAsync(shared.NextAsync);
        await AssertForbiddenAsync(entries.NextAsync);
        await AssertForbiddenAsync(() => room.SubscribeAsync("bob"));
        Assert.Equal(
            ["""{"$refused":{"code":"forbidden","detail":"You are not allowed to read this room.","room":"club/a"}}"""], room.ReceivedBy(subscriber));
    }

    [Fact]
    public async Task A_removed_member_receives_neither_an_edit_nor_a_message_for_it_alone()
    {
        await using var room = await StartAsync("bob", "cat");
        await room.AsServer().CallAsync(new Say("hello"));
        await using var changes = room.Room.As("bob").WatchHistoryChangesAsync<string>().Read();
        await changes.NextAsync();
        var cat = await room.SubscribeAsync("cat");

        await room.AsServer().CallAsync(new Correct(1, "secret", Removes: "bob"));
        await room.AsServer().CallAsync(new Whisper("secret", Removes: "cat"));

        await AssertForbiddenAsync(changes.NextAsync);
        Assert.Contains("$refused", Assert.Single(room.ReceivedBy(cat)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_alarm_after_a_restart_ends_the_readers_that_it_removes()
    {
        await using var room = await StartAsync("bob");
        await using var views = room.Room.As("bob").WatchAsync<string>("all").Read();
        await views.NextAsync();
        var subscriber = await room.SubscribeAsync("bob");
        await room.AsServer().CallAsync(new RemoveLater("bob"));

        await room.RestartAsync();
        await room.AdvanceAsync(TimeSpan.FromMinutes(1));

        await AssertForbiddenAsync(views.NextAsync);
        Assert.Contains("$refused", Assert.Single(room.ReceivedBy(subscriber)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Among_many_followers_none_receives_an_entry_from_after_its_removal()
    {
        var users = Enumerable.Range(1, 60).Select(number => $"{number}".PadRight(250, '.')).ToArray();
        await using var room = await StartAsync(users);
        var followers = users.Select(user => LastNumberAsync(room.Room.As(user))).ToList();

        // These names need several polls, so a feed that begins again asks for the history before it asks for the last rights.
        foreach (var (index, user) in users.Reverse().Index())
        {
            if (index % 10 == 1)
                await room.RestartAsync();
            await room.Room.AsServer().CallAsync(new Say("bye", Removes: user));
        }

        var last = await Task.WhenAll(followers).WaitAsync(Eventually.Limit);
        Assert.All(last.Reverse().Index(), each => Assert.InRange(each.Item, 0, each.Index));

        static async Task<long> LastNumberAsync(IRoomRef club)
        {
            var last = 0L;
            await AssertForbiddenAsync(async () =>
            {
                await foreach (var entry in club.WatchHistoryAsync<string>())
                    last = entry.Number;
            });
            return last;
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData("bob")]
    public async Task A_page_that_has_entries_from_after_the_check_is_checked_again(string? removed)
    {
        await using var rooms = new RoomHarness(services: AddTo);
        var room = rooms.Runtime.Get<ClubRoom>(Key.Id).AsServer();
        await room.CallAsync(new Add("bob"));
        var change = new Lazy<Task>(() => room.CallAsync(new Say("secret", removed)));
        var bob = new CheckedReader(Caller.Of("bob"), async (request, cancel) =>
        {
            var reply = await rooms.Runtime.Caller.AskAsync<RoomReply>(Key, request.In(Envelope.ForRules(Caller.Of("bob"))), cancel);
            await change.Value;
            return reply;
        });

        var page = HistoryPages.ReadAsync<string>(rooms.Runtime.Features, Key, bob, before: null, limit: 10, isUrgent: false, CancellationToken.None);

        if (removed is null)
            Assert.Equal("secret", Assert.Single(await page).Value);
        else
            await AssertForbiddenAsync(() => page);
    }

    [Fact]
    public async Task Rules_that_throw_deny_that_user_and_do_not_fail_the_calls_of_others()
    {
        await using var room = await StartAsync("ann", Thrower);
        await using var views = room.Room.As(Thrower).WatchAsync<string>().Read();
        await views.NextAsync();
        var subscriber = await room.SubscribeAsync(Thrower);

        Assert.Equal("ann", await room.As("ann").CallAsync(new Say("secret")));

        Assert.Contains("Boom", (await Assert.ThrowsAsync<RoomException>(views.NextAsync)).Message, StringComparison.Ordinal);
        Assert.Equal(RoomError.Failed, (await Assert.ThrowsAsync<RoomException>(() => room.As(Thrower).CallAsync(new Say("hi")))).Error);
        Assert.Contains("could not check", Assert.Single(room.ReceivedBy(subscriber)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rules_can_give_a_reason_and_cannot_change_the_room()
    {
        await using var room = await StartAsync(Changer);

        Assert.Equal("You are banned.", (await AssertForbiddenAsync(() => room.As(Banned).CallAsync(new Say("hi")))).Message);
        var failure = await Assert.ThrowsAsync<RoomException>(() => room.As(Changer).CallAsync(new Say("hi")));

        Assert.Contains("Allows cannot change its room", failure.Message, StringComparison.Ordinal);
        Assert.Equal(":", await room.AsServer().GetViewAsync<string>());
    }

    [Fact]
    public async Task Rooms_and_jobs_are_the_server_without_saying_so()
    {
        await using var room = await StartAsync("ann");

        await room.As("ann").CallAsync(new Recommend("b"));
        await room.WaitForJobsAsync();

        foreach (var user in new[] { "awaited", "sent", "job" })
            Assert.Equal(user, await room.Rooms.Get<ClubRoom>("b").As(user).CallAsync(new Say("hi")));
        Assert.Equal("job", await room.As("job").CallAsync(new Say("hi")));
    }

    [Fact]
    public async Task An_operator_deletes_a_room_without_naming_a_caller()
    {
        await using var rooms = new RoomHarness(services: AddTo);
        var room = rooms.Runtime.Get<ClubRoom>(Key.Id).AsServer();
        await room.CallAsync(new Add("ann"));

        await rooms.Runtime.Caller.DeleteNowAsync(Key, CancellationToken.None);

        Assert.False(await room.ExistsAsync());
    }

    [Fact]
    public async Task Refused_visitors_keep_no_room_in_memory_and_create_none()
    {
        await using var rooms = new RoomHarness(services: AddTo);
        await rooms.Runtime.Get<ClubRoom>("visited").As(ReadOnly).WatchAsync<string>().FirstAsync();
        string[] uses = ["view", "shared view", "follow", "call", "once", "page"];

        foreach (var use in uses)
            await AssertForbiddenAsync(() => UseAsync(rooms.Runtime.Get<ClubRoom>(use).As("eve"), use));

        await Eventually.HoldsAsync(() => rooms.Runtime.Types.LiveRooms.Select(room => room.Id).SequenceEqual(["visited"]), "only the visited room is live");
        Assert.True(await rooms.Runtime.Get<ClubRoom>("visited").ExistsAsync());
        foreach (var use in uses)
            Assert.False(await rooms.Runtime.Get<ClubRoom>(use).ExistsAsync());
    }

    [Fact]
    public async Task The_requests_of_a_worker_without_the_rules_are_refused()
    {
        await using var rooms = new RoomHarness(services: AddTo);
        await rooms.Runtime.Get<ClubRoom>(Key.Id).AsServer().CallAsync(new Add("ann"));
        var asAnn = new Envelope(Caller.Of("ann"), IsRequired: true);
        RequestBody[] requests =
        [
            new CallRequest(new SerializedCall(nameof(Say), """{"text":"hi"}"""u8.ToArray())),
            new DeleteRequest(sender: null),
            new WatchRequest(new WatchPoll(1, 1, new() { [1] = Topics.History }, [])),
            new SubscribeRequest(new Subscription("c", "ann", 1)),
            new SubscribeRequest(new Subscription("c", "eve", 1)).In(asAnn),
        ];

        foreach (var request in requests)
            await AssertForbiddenAsync(() => rooms.Runtime.Caller.SendAsync(Key, request));

        var deletion = await Assert.ThrowsAsync<RoomException>(() => rooms.Runtime.Caller.SendAsync(Key, new DeleteRequest(sender: null).In(asAnn)));
        Assert.Equal(RoomError.Unknown, deletion.Error);
    }

    [Fact]
    public async Task A_worker_without_the_rules_does_not_serve_a_request_that_relies_on_them()
    {
        await using var rooms = new RoomHarness();
        var request = RequestBody.Decode(new CheckReaderRequest().In(Envelope.ForRules(Caller.Of("ann"))).Wire);

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Runtime.Caller.SendAsync(RoomHarness.Key, request));

        Assert.Equal(RoomError.Unknown, failure.Error);
        Assert.Contains("without access rules", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task All_requests_to_a_room_with_rules_travel_in_an_envelope()
    {
        await using var rooms = new RoomHarness(services: AddTo, route: router => Relay.Changing(router, wire =>
            wire.Kind == RequestKind.Enveloped ? wire : new WireBody((RequestKind)200, "", [])));
        var room = rooms.Runtime.Get<ClubRoom>(Key.Id).AsServer();

        await room.CallAsync(new Add("ann"));
        await rooms.StopRoomsAsync();
        Assert.Equal(":", await room.WatchAsync<string>().FirstAsync().AsTask().WaitAsync(Eventually.Limit));
    }

    internal static async Task<RoomException> AssertForbiddenAsync(Func<Task> use)
    {
        var refusal = await Assert.ThrowsAsync<RoomException>(use);
        Assert.True(refusal is { Error: RoomError.Refused, Code: "forbidden" }, refusal.Message);
        return refusal;
    }

    private static async Task<TestRoom> StartAsync(params string[] members)
    {
        var room = TestRoom.Start<ClubRoom>(Key.Id, services => services.AddRoomJob<VisitJob>());
        await room.AsServer().CallAsync(new Add(members));
        return room;
    }

    private static Task UseAsync(IRoomRef room, string use) => (use switch
    {
        "call" => room.CallAsync(new Say("hi")),
        "once" => room.CallOnceAsync(new Say("hi"), "key"),
        "delete" => room.DeleteAsync(),
        "view" => room.WatchAsync<string>().FirstAsync().AsTask(),
        "shared view" => room.WatchAsync<string>("all").FirstAsync().AsTask(),
        "changes" => room.WatchChangesAsync().FirstAsync().AsTask(),
        "page" => room.ReadHistoryAsync<string>(),
        "follow" => room.WatchHistoryAsync<string>().FirstAsync().AsTask(),
        _ => room.WatchHistoryChangesAsync<string>().FirstAsync().AsTask(),
    }).WaitAsync(Eventually.Limit);
}
