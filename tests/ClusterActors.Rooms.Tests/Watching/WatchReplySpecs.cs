using System.Text.Json;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Tests;

public class WatchReplySpecs
{
    [Fact]
    public void A_large_value_arrives_in_parts_that_fit_into_a_frame()
    {
        var random = new Random(11);
        var known = new TopicValue([]);
        for (var round = 0; round < 20; round++)
        {
            var edges = known.Bytes.Length / 5;
            var value = new TopicValue([.. known.Bytes[..edges], .. random.GetItems<byte>([1, 2], random.Next(300_000)), .. known.Bytes[^edges..]]);
            do
            {
                var reply = WatchReply.Write(sender: 1, number: 1, [new(9, known, value)], out var written);
                known = Assert.Single(WatchReply.Read(reply, _ => known.Bytes)).Value;

                Assert.InRange(reply.Length, 0, WatchReply.MaxPartBytes + 200);
                Assert.True(written[0].IsSameAs(known));
            }
            while (known.IsIncomplete);
            Assert.True(value.IsSameAs(known));
        }
    }

    [Theory]
    [InlineData(1, 3000)]
    [InlineData(1, 6)]
    [InlineData(300, 3000)]
    public void Any_reply_restores_the_new_values_of_the_topics_that_the_feed_still_has(int number, int maxBytes)
    {
        var random = new Random(7);
        for (var round = 0; round < 1000; round++)
        {
            var first = random.GetItems<byte>([1, 2], random.Next(maxBytes));
            TopicValue[] values = [new(first), new(Edit(random, first)), new(Edit(random, first)), new([3], RoomError.Refused, "no") { IsDenial = true }];
            TopicChange[] changes =
                [.. Enumerable.Range(1, random.Next(12)).Select(topic => new TopicChange(topic, random.GetItems([.. values, null], 1)[0], values[random.Next(4)]))];
            var kept = changes.Where(_ => random.Next(3) > 0).ToDictionary(change => change.Number);

            var reply = WatchReply.Write(sender: 5, number, changes, out _);
            var read = WatchReply.Read(reply, topic => kept.TryGetValue(topic, out var change) ? change.Before?.Bytes ?? [] : null).ToList();

            Assert.Equal((5, number), (WatchReply.SenderOf(reply), WatchReply.NumberOf(reply)));
            Assert.Equal(kept.Keys, read.Select(each => each.Number));
            Assert.All(read, each => Assert.True(each.Value.IsSameAs(kept[each.Number].After) && each.Value.IsDenial == kept[each.Number].After.IsDenial));
        }
    }

    [Fact]
    public void A_list_that_shifts_between_two_changed_members_travels_once_and_as_its_changes()
    {
        TopicValue before = LotAt(1000), after = LotAt(1001);
        TopicChange[] changes = [.. Enumerable.Range(1, 10).Select(topic => new TopicChange(topic, before, after))];

        var reply = WatchReply.Write(sender: 1, number: 1, changes, out _);

        Assert.InRange(reply.Length, 0, after.Bytes.Length / 20);
        Assert.Single(WatchReply.Read(reply, _ => before.Bytes).Select(each => each.Value).Distinct(ReferenceEqualityComparer.Instance));

        static TopicValue LotAt(int price) => new(JsonSerializer.SerializeToUtf8Bytes(
            new { Price = price, Bids = Enumerable.Range(price - 100, 100).Select(amount => new { User = $"bidder {amount % 7}", Amount = amount, Time = 17 * amount }) }));
    }

    /// <summary>Removes, inserts and moves some pieces.</summary>
    private static byte[] Edit(Random random, byte[] bytes)
    {
        for (var edits = random.Next(5); edits > 0; edits--)
        {
            var start = random.Next(bytes.Length + 1);
            var end = random.Next(start, Math.Min(start + 300, bytes.Length) + 1);
            bytes = random.Next(2) == 0
                ? [.. bytes[..start], .. random.GetItems<byte>([1, 2], random.Next(4)), .. bytes[end..]]
                : [.. bytes[start..end], .. bytes[..start], .. bytes[end..]];
        }

        return bytes;
    }
}
