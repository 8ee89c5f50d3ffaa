using System.Text;
using System.Text.Json;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Tests;

public sealed class TextSpliceSpecs
{
    private static readonly string Half = new('a', 25_000);
    private static readonly string[] Letters = ["a", "b", "ä", "😀", "😁", "🨀", "\"", "\\", "\n", "<"];

    [Fact]
    public void A_letter_in_a_long_text_is_a_splice_only_for_a_reader_that_can_apply_it()
    {
        var before = new TopicVersion(1, new(Json(new { Text = Half + Half })));
        var after = new TopicVersion(2, new(Json(new { Text = $"{Half}x{Half}" })));
        using var cache = DiffCache.Begin();

        Assert.Equal("""[{"op":"splice","path":"/Text","at":25000,"remove":0,"value":"x"}]""", after.ChangeFrom(before, splices: true).Json);
        Assert.DoesNotContain("splice", after.ChangeFrom(before).Json, StringComparison.Ordinal);
    }

    [Fact]
    public void A_letter_stays_a_small_patch_if_all_other_members_change_too()
    {
        var patch = JsonDiff.Between(
            Json(new { Text = Half + Half, A = 1, B = 1, C = 1, D = 1, E = 1 }),
            Json(new { Text = $"{Half}x{Half}", A = 2, B = 2, C = 2, D = 2, E = 2 }),
            splices: true);

        Assert.InRange(patch.Length, 1, 400);
    }

    [Fact]
    public void Any_splice_turns_the_earlier_text_into_the_later_one()
    {
        var random = new Random(7);
        for (var round = 0; round < 2000; round++)
        {
            var (start, end) = (TextOf(random.Next(100)), TextOf(200));
            var (before, after) = (start + TextOf(random.Next(3)) + end, start + TextOf(random.Next(3)) + end);
            if (after.StartsWith(before, StringComparison.Ordinal))
                continue;

            var splice = JsonElement.Parse(JsonDiff.Between(Json(before), Json(after), splices: true))[0];

            var (at, remove) = (splice.GetProperty("at").GetInt32(), splice.GetProperty("remove").GetInt32());
            Assert.Equal(after, before.Remove(at, remove).Insert(at, splice.GetProperty("value").GetString()!));
        }

        string TextOf(int length) => string.Concat(random.GetItems(Letters, length));
    }

    [Fact]
    public void A_text_with_half_of_a_surrogate_pair_is_replaced()
    {
        var patch = JsonDiff.Between(Encoding.UTF8.GetBytes($"\"a{Half}\""), Encoding.UTF8.GetBytes($"\"\\uD83D{Half}\""), splices: true);

        Assert.StartsWith("""[{"op":"replace",""", Encoding.UTF8.GetString(patch), StringComparison.Ordinal);
    }

    private static byte[] Json<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value);
}
