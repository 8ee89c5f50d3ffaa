using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Watching;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>The order of a new right and the views that are on their way. The test is the watching worker, and polls at its own pace.</summary>
public class NewRightSpecs
{
    public sealed record Post(char Letter, int SharedBytes, int OwnBytes) : IRoomCall;

    [Room("notices")]
    public sealed class NoticeRoom : Room<Post>, IRoomAccess, IRoomView<string>
    {
        public bool Allows(string? user, RoomAccess access) => user != "ann" || State.Letter >= 'c';

        public string View(string? viewer) => viewer == "all" ? new(State.Letter, State.SharedBytes) : viewer + new string(State.Letter, State.OwnBytes);

        public void Handle(Post call) => Save(call);

        protected override Post Initial() => new('-', 0, 0);
    }

    public sealed record Advance : IRoomCall;

    /// <summary>Each call changes the view of one more section.</summary>
    [Room("sections")]
    public sealed class SectionRoom : Room<int>, IRoomAccess, IRoomView<string>
    {
        public bool Allows(string? user, RoomAccess access) => true;

        public string View(string? viewer) => viewer!.Length <= State ? "new" : "old";

        public void Handle(Advance call) => Save(State + 1);

        protected override int Initial() => 0;
    }

    private const long Shared = 1;
    private const long Right = 1000;

    private readonly Dictionary<long, byte[]> _received = [];
    private long _sequence;
    private char _sharedLetter;

    [Theory]
    [InlineData(100, 2000, false)]
    [InlineData(4 * WatchReply.MaxPartBytes, 0, false)]
    [InlineData(4 * WatchReply.MaxPartBytes, 2000, true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_new_right_arrives_after_a_shared_view_from_the_time_of_the_admission(int sharedBytes, int ownBytes, bool isBusy)
    {
        await using var host = new RoomHarness(services: services => services.AddRoom<NoticeRoom>());
        var room = host.Runtime.Get<NoticeRoom>("a").AsServer();
        var topics = Enumerable.Range(2, 300).ToDictionary(number => (long)number, number => Topics.OfOwnView($"{number}"));
        topics[Shared] = Topics.OfViewer("all");
        await room.CallAsync(new Post('a', sharedBytes, ownBytes));
        await PollAsync(host, topics);
        while (!isBusy && (_received.Count < topics.Count || _sharedLetter != 'a'))
            await PollAsync(host, []);
        await room.CallAsync(new Post('b', sharedBytes, ownBytes));
        await PollAsync(host, []);

        await room.CallAsync(new Post('c', sharedBytes, ownBytes));
        await PollAsync(host, new() { [Right] = Topics.OfRight("ann") });

        // The room checks the right before it runs another call.
        await room.CallAsync(new Post('c', sharedBytes, ownBytes));
        for (var polls = 0; !_received.ContainsKey(Right); polls++)
        {
            Assert.True(polls < 200, "The right does not arrive.");
            if (isBusy)
                await room.CallAsync(new Post((char)('d' + (polls % 20)), sharedBytes, ownBytes));
            await PollAsync(host, []);
        }

        Assert.InRange(_sharedLetter, 'c', 'z');
    }

    [Fact]
    public async Task A_new_right_does_not_wait_for_shared_views_that_change_after_the_admission()
    {
        await using var host = new RoomHarness(services: services => services.AddRoom<SectionRoom>());
        var room = host.Runtime.Get<SectionRoom>("a").AsServer();
        await PollAsync(host, Enumerable.Range(1, 50).ToDictionary(number => (long)number, number => Topics.OfViewer(new string('s', number))), "sections");

        var polls = 0;
        for (; polls < 50 && !_received.ContainsKey(Right); polls++)
        {
            await room.CallAsync(new Advance());
            await PollAsync(host, polls == 0 ? new() { [Right] = Topics.OfRight("ann") } : [], "sections");
        }

        Assert.InRange(polls, 1, 4);
    }

    /// <summary>Sends a poll without credit, which its first reply ends.</summary>
    private async Task PollAsync(RoomHarness host, Dictionary<long, string> added, string type = "notices")
    {
        var replied = new TaskCompletionSource<RoomReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        var body = new WatchRequest(new WatchPoll(1, ++_sequence, added, [])).In(Envelope.ForRules(Caller.Server));
        host.Router.Send(new RoomRequest(new RoomKey(type, "a"), body, new RoomCallId(1, 0, _sequence), 0, long.MaxValue / 2)
        {
            ReplyTo = new Relay(reply: replied.SetResult),
        });
        var reply = await replied.Task.WaitAsync(Eventually.Limit);
        Assert.Equal(RoomStatus.Done, reply.Status);
        foreach (var (number, value) in WatchReply.Read(reply.Json, number => _received.GetValueOrDefault(number, [])))
        {
            Assert.Null(value.Error);
            _received[number] = value.Bytes;
            if (number == Shared && !value.IsIncomplete)
                _sharedLetter = (char)value.Bytes[1];
        }
    }
}
