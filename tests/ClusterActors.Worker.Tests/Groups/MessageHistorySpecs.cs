using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Groups;

namespace ClusterActors.Worker.Tests.Groups;

/// <summary>What is kept of groups for those who come back.</summary>
public class MessageHistorySpecs
{
    private readonly Interest _interest = new();
    private TimeSpan _now = TimeSpan.FromHours(1);

    private static GroupMessage Message(string id, string group = "g", string origin = "w-1", int bytes = 10) =>
        new(group, true, new byte[bytes]) { Id = id, Origin = origin };

    private static string Ids(IEnumerable<GroupMessage> messages) => string.Join(' ', messages.Select(message => message.Id));

    private void Add(MessageHistory kept, GroupMessage message) => kept.Add(message, _now += TimeSpan.FromMilliseconds(100));

    private static (string, bool) After(MessageHistory kept, string after) => kept.After("g", after, 100) is var (messages, isAll) ? (Ids(messages), isAll) : default;

    private MessageHistory Whole(int perGroup = 100)
    {
        var kept = new MessageHistory(perGroup, 1 << 30, _interest);
        kept.Merge("g", [], isComplete: true, _now);
        return kept;
    }

    private void Fetch(MessageHistory kept, string node, params GroupMessage[] messages) =>
        kept.Merge("g", [new FetchedHistory(node, [.. messages], _now += TimeSpan.FromMilliseconds(1))], isComplete: true, _now);

    [Fact]
    public void A_replay_is_incomplete_until_every_worker_has_answered()
    {
        var kept = new MessageHistory(100, 1 << 20, _interest);
        Add(kept, Message("1"));

        kept.Merge("g", [], isComplete: false, _now);
        Assert.Equal(("", false), After(kept, "1"));
        kept.Merge("g", [], isComplete: true, _now);
        Assert.Equal(("", true), After(kept, "1"));
        kept.InvalidateAll();
        Assert.Equal(("", false), After(kept, "1"));
    }

    [Fact]
    public void A_gap_is_closed_only_by_a_history_that_reaches_back_before_it()
    {
        var kept = Whole();
        Add(kept, Message("1"));
        kept.MarkGap("w-1", _ => true, _now += TimeSpan.FromSeconds(40));
        Add(kept, Message("4"));
        Assert.Equal(("4", false), After(kept, "1"));

        Fetch(kept, "w-3", Message("1"), Message("4"));
        Assert.Equal(("4", false), After(kept, "1"));
        Fetch(kept, "w-1", Message("3") with { Age = 20_000 }, Message("4"));
        Assert.Equal(("3 4", false), After(kept, "1"));
        Assert.Equal(("4", true), After(kept, "3"));
        Fetch(kept, "w-1", Message("1") with { Age = 50_000 }, Message("2") with { Age = 45_000 }, Message("3") with { Age = 20_000 }, Message("4"));
        Assert.Equal(("2 3 4", true), After(kept, "1"));
    }

    [Fact]
    public void Messages_that_fill_a_gap_are_replayed_to_a_client_that_saw_later_messages_of_other_workers()
    {
        var kept = Whole();
        Add(kept, Message("1"));
        _now += TimeSpan.FromSeconds(30);
        Add(kept, Message("local", origin: "w-2"));
        kept.MarkGap("w-1", _ => true, _now += TimeSpan.FromSeconds(10));

        Fetch(kept, "w-1", Message("1") with { Age = 40_100 }, Message("2") with { Age = 39_000 });

        Assert.Equal(("2", true), After(kept, "local"));
    }

    [Fact]
    public void After_a_delay_the_replay_covers_the_whole_delay()
    {
        var kept = Whole(perGroup: 3);
        var start = _now;
        Add(kept, Message("delayed elsewhere"));
        _now += TimeSpan.FromSeconds(20);
        Add(kept, Message("last", origin: "w-2"));
        Assert.Equal(("", true), After(kept, "last"));

        kept.Delays.Add(start, _now);

        Assert.Equal(("delayed elsewhere", true), After(kept, "last"));
        Add(kept, Message("1"));
        Add(kept, Message("2"));
        Assert.Equal(("1 2", false), After(kept, "last"));
    }

    [Fact]
    public void A_replay_from_a_truncated_history_is_marked_incomplete()
    {
        var sender = Whole();
        foreach (var id in new[] { "1", "2", "3" })
            Add(sender, Message(id));
        var kept = new MessageHistory(100, 1 << 20, new Interest());
        kept.Add(Message("old", origin: "w-2"), _now - TimeSpan.FromSeconds(1));

        Fetch(kept, "w-1", [.. sender.Find("g")!.Export("w-1", 700, _now, _now)]);

        Assert.Equal(("2 3", false), After(kept, "old"));
        Assert.Equal(("old 3", true), After(kept, "2"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void Storing_a_message_stays_fast_in_a_long_history()
    {
        // Ids that differ only at the end make each comparison expensive. Searching the history would not finish in time.
        var (kept, prefix) = (Whole(perGroup: 100_000), new string('x', 120));
        var watch = System.Diagnostics.Stopwatch.StartNew();

        for (var i = 0; i < 200_000 && watch.Elapsed < Eventually.Limit; i++)
            Add(kept, Message($"{prefix}{i:D6}"));

        Assert.Equal(($"{prefix}199999", true), After(kept, $"{prefix}199998"));
        Assert.Equal(100_000, kept.Find("g")!.Count);
    }

    [Fact]
    public void A_replay_returns_the_messages_after_the_given_id()
    {
        var kept = Whole(perGroup: 4);
        foreach (var id in new[] { "1", "2", "3", "4", "5", "5" })
            Add(kept, Message(id));

        (string, bool) Behind(string? after, int most = 100) => kept.After("g", after, most) is var (messages, isAll) ? (Ids(messages), isAll) : default;

        Assert.Equal(("4 5", true), Behind("3"));
        Assert.Equal(("", true), Behind("5"));
        Assert.Equal(("2 3 4 5", true), Behind(null));
        Assert.Equal(("4 5", true), Behind(null, 2));
        Assert.Equal(("5", false), Behind("3", 1));
        Assert.Equal(("2 3 4 5", false), Behind("1")); // not kept any more
        Assert.Equal("", Ids(kept.After("other", null, 9).Messages));
    }

    [Fact]
    public void A_replay_repeats_messages_that_another_worker_sent_shortly_before_the_given_id()
    {
        var kept = new MessageHistory(100, 1 << 20, _interest);
        Add(kept, Message("long ago", origin: "w-2"));
        _now += TimeSpan.FromSeconds(5);
        Add(kept, Message("other", origin: "w-2"));
        Add(kept, Message("own"));
        Add(kept, Message("last"));

        Assert.Equal("other", Ids(kept.After("g", "last", 9).Messages));
    }

    [Fact]
    public void A_fetched_history_is_merged_in_time_order_without_duplicates()
    {
        var kept = new MessageHistory(100, 1 << 20, _interest);
        Add(kept, Message("3"));
        Assert.False(kept.IsComplete("g"));

        Fetch(kept, "w-1", Message("1") with { Age = 2000 }, Message("2") with { Age = 1000 }, Message("3") with { Age = 20 }, Message("x", "another group"));

        Assert.True(kept.IsComplete("g"));
        Assert.Equal("1 2 3", Ids(kept.After("g", null, 9).Messages));
        Assert.Equal([2000, 1000, 1], kept.Find("g")!.Export("w-2", 10_000, _now, _now).Select(message => message.Age));
        Assert.Equal("3", Ids(kept.Find("g")!.Export("w-2", 400, _now, _now)));
    }

    [Fact]
    public void Quiet_groups_are_evicted_at_the_memory_limit_and_removed_from_the_interest_list()
    {
        var kept = new MessageHistory(100, 10_000, _interest);
        Add(kept, Message("1", "quiet", bytes: 3000));
        Add(kept, Message("2", "loud", bytes: 3000));
        Assert.Equal(2, _interest.All.Length);

        Add(kept, Message("3", "loud", bytes: 4000));

        Assert.Equal([GroupCodec.Hash("loud")], _interest.All);
        Assert.Equal("2 3", Ids(kept.After("loud", null, 9).Messages));
        Assert.InRange(kept.Bytes, 7000, 10_000);
    }

    [Fact]
    public void A_group_without_members_or_messages_is_removed_completely()
    {
        var kept = new MessageHistory(100, 10_000, _interest);
        kept.Merge("g", [], isComplete: true, _now);
        Assert.Single(_interest.All);

        kept.Leave("g");

        Assert.Empty(_interest.All);
        Assert.False(kept.IsComplete("g"));
    }
}
