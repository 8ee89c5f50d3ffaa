using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Tests;

public class JsonDiffSpecs
{
    private const string Long = "\"a text that is long enough to make any patch smaller than a snapshot of the whole value, also one with three operations\"";

    private static readonly string[] Words = ["", "a", "ab", "a/b", "~0", "ä", "😀", "\"", "\\", "__proto__", "]", "{[", "\"},", "\\\":"];

    [Theory]
    [InlineData("\"he\"", "\"hello\"", """{"op":"append","path":"/v","value":"llo"}""")]
    [InlineData("\"hello\"", "\"he\"", """{"op":"replace","path":"/v","value":"he"}""")]
    [InlineData("1", "12", """{"op":"replace","path":"/v","value":12}""")]
    [InlineData("""{"a":1}""", """{"a/~":1}""", """{"op":"remove","path":"/v/a"},{"op":"add","path":"/v/a~1~0","value":1}""")]
    [InlineData("[1,2,3]", "[1,9,2,3]", """{"op":"add","path":"/v/1","value":9}""")]
    [InlineData("[1,2,3]", "[1,3]", """{"op":"remove","path":"/v/1"}""")]
    [InlineData("[1,2,3,4]", "[2,3,4,5]", """{"op":"remove","path":"/v/0"},{"op":"add","path":"/v/3","value":5}""")]
    [InlineData("""[{"t":"a"}]""", """[{"t":"ab"}]""", """{"op":"append","path":"/v/0/t","value":"b"}""")]
    [InlineData("[1,2,3,4]", "[0,1,2,3]", """{"op":"add","path":"/v/0","value":0},{"op":"remove","path":"/v/4"}""")]
    [InlineData("[1,2,3,4]", "[4,1,2,3]", """{"op":"add","path":"/v/0","value":4},{"op":"remove","path":"/v/4"}""")]
    [InlineData("[1,2,3,4,5,6]", "[1,3,4,6]", """{"op":"remove","path":"/v/1"},{"op":"remove","path":"/v/3"}""")]
    [InlineData("[[0],[0],[0]]", "[[1],[0],[2]]", """{"op":"replace","path":"/v/0/0","value":1},{"op":"replace","path":"/v/2/0","value":2}""")]
    [InlineData(
        """[{"id":1,"n":1}]""",
        """[{"id":2},{"id":1,"n":2}]""",
        """{"op":"add","path":"/v/0","value":{"id":2}},{"op":"replace","path":"/v/1/n","value":2}""")]
    [InlineData("""{"a":1,"c":3}""", """{"a":1,"b":2,"c":3}""", """{"op":"add","path":"/v/b","before":"c","value":2}""")]
    [InlineData("""{"7":1}""", """{"a":2,"7":1}""", """{"op":"replace","path":"/v","value":{"a":2,"7":1}}""")]
    [InlineData("""{"a":1}""", """{"$type":"B","a":1}""", """{"op":"replace","path":"/v","value":{"$type":"B","a":1}}""")]
    [InlineData("""{"a":1,"a":2}""", """{"a":3,"a":2}""", """{"op":"replace","path":"/v","value":{"a":3,"a":2}}""")]
    [InlineData("[1,2,3,4,5,6,7,8,9]", "[]", """{"op":"replace","path":"/v","value":[]}""")]
    public void A_change_is_a_few_operations(string before, string after, string operations) =>
        Assert.Equal($"[{operations}]", Between($$"""{"v":{{before}},"w":{{Long}}}""", $$"""{"v":{{after}},"w":{{Long}}}"""));

    [Fact]
    public void A_patch_that_would_be_larger_than_the_value_is_a_snapshot() =>
        Assert.Equal("""[{"op":"replace","path":"","value":[4,5,6]}]""", Between("[1,2,3]", "[4,5,6]"));

    [Theory]
    [InlineData("""{"a":[1,2}""")]
    [InlineData("""{"a":"b}""")]
    [InlineData("""{"a":"b\}""")]
    [InlineData("""{"a":]}""")]
    [InlineData("""{"a"}""")]
    public void A_value_without_an_end_is_refused(string json) => Assert.ThrowsAny<JsonException>(() => Between("""{"a":1}""", json));

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void Any_patch_turns_the_earlier_value_into_the_later_one(bool isIndented, bool isRelaxed)
    {
        var options = new JsonSerializerOptions(JsonSerializerOptions.Default)
        {
            WriteIndented = isIndented,
            Encoder = isRelaxed ? JavaScriptEncoder.UnsafeRelaxedJsonEscaping : null,
        };
        var random = new Random(49);
        for (var round = 0; round < 3000; round++)
        {
            var before = new JsonArray(Create(random, depth: 3), new string('x', 2000));
            var after = new JsonArray(Mutate(random, before[0]), new string('x', 2000));

            var patched = Apply(before.DeepClone(), Between(before.ToJsonString(options), after.ToJsonString(options)));

            Assert.Equal(after.ToJsonString(), patched!.ToJsonString());
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void The_cache_of_a_pass_changes_no_patch()
    {
        var random = new Random(90);
        var hits = 0;
        for (var round = 0; round < 200; round++)
        {
            // The viewers draw from few values, so that changes often agree in only two of path, old value and new value.
            var first = new JsonArray([.. Enumerable.Range(0, random.Next(20, 80)).Select(_ => Create(random, depth: 2))]);
            var second = first.DeepClone();
            second[random.Next(first.Count)] = "secret 1";
            var edited = second.ToJsonString();
            string[] parts =
                [first.ToJsonString(), edited, edited.Replace("secret 1", "secret 2", StringComparison.Ordinal), Mutate(random, first)?.ToJsonString() ?? "0"];
            var views = Enumerable.Range(0, 12).Select(_ => (Before: ViewOf(parts), After: ViewOf(parts))).ToList();
            var expected = views.ConvertAll(view => Between(view.Before, view.After));

            using var cache = DiffCache.Begin();

            Assert.Equal(expected, views.ConvertAll(view => Between(view.Before, view.After)));
            hits += cache.Hits;
        }

        Assert.InRange(hits, 100, int.MaxValue);

        // The personal members use up a varying share of the budget of their list.
        string ViewOf(string[] parts) => $$"""{"a":[{{Own()}},{{parts[random.Next(4)]}},{{Own()}}],"b":{{parts[random.Next(4)]}},"w":{{Long}}}""";

        string Own() => string.Join(',', Enumerable.Range(0, 3).Select(_ => random.Next(2)));
    }

    [Fact]
    public void Each_large_common_part_is_compared_once_also_beside_a_large_personal_one()
    {
        var text = new string('x', DiffCache.MinBytes);
        using var cache = DiffCache.Begin();

        foreach (var user in new[] { "ann", "bob", "eve" })
            Between(ViewOf(user, 1), ViewOf(user, 2));

        Assert.Equal(4, cache.Hits);

        string ViewOf(string user, int count) => $$"""{"a":["{{text}}",{{count}}],"b":[{{count}},"{{text}}"],"own":["{{text}}","{{user}}{{count}}"]}""";
    }

    [Theory]
    [InlineData(4)]
    [InlineData(1_000_000)]
    public void A_few_edits_of_a_long_list_are_as_few_operations(int distinctItems)
    {
        var random = new Random(distinctItems);
        for (var round = 0; round < 50; round++)
        {
            List<int> list = [.. Enumerable.Range(0, 2000).Select(_ => random.Next(distinctItems))];
            var before = JsonSerializer.Serialize(list);
            var moves = random.Next(1, 20);
            for (var move = 0; move < moves; move++)
            {
                list.RemoveAt(random.Next(list.Count));
                list.Insert(random.Next(list.Count), random.Next(distinctItems));
            }

            var after = JsonSerializer.Serialize(list);
            var patch = Between(before, after);

            Assert.InRange(patch.Length, 0, 2 * moves * 50);
            Assert.Equal(after, Apply(JsonNode.Parse(before), patch)!.ToJsonString());
        }
    }

    [Fact]
    public void The_search_for_common_items_gives_up_if_a_long_list_is_shuffled()
    {
        int[] before = [.. Enumerable.Range(0, 100_000)], after = [.. before];
        new Random(3).Shuffle(after);

        Assert.Empty(CommonItems.Find(before, after, EqualityComparer<int>.Default));
    }

    /// <summary>Applies a patch as a client does.</summary>
    internal static JsonNode? Apply(JsonNode? value, string patch)
    {
        var root = new JsonObject { ["root"] = value };
        foreach (var operation in JsonNode.Parse(patch)!.AsArray())
        {
            var steps = $"root{operation!["path"]}".Split('/')
                .Select(step => step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal))
                .ToArray();
            var parent = steps[..^1].Aggregate((JsonNode)root, (node, step) => ChildOf(node, step)!);
            var (kind, name, given) = ((string)operation["op"]!, steps[^1], operation["value"]?.DeepClone());
            given = kind == "append" ? (string)ChildOf(parent, name)! + (string)given! : given;
            if (parent is JsonArray items)
            {
                if (kind != "add")
                    items.RemoveAt(IndexOf(name));
                if (kind != "remove")
                    items.Insert(IndexOf(name), given);
            }
            else if (kind == "remove")
            {
                Assert.True(parent.AsObject().Remove(name));
            }
            else if (operation["before"] is { } next)
            {
                parent.AsObject().Insert(parent.AsObject().IndexOf((string)next!), name, given);
            }
            else
            {
                parent[name] = given;
            }
        }

        return root["root"]?.DeepClone();

        static int IndexOf(string step) => int.Parse(step, CultureInfo.InvariantCulture);

        static JsonNode? ChildOf(JsonNode node, string step) => node is JsonArray ? node[IndexOf(step)] : node[step];
    }

    private static string Between(string before, string after) =>
        Encoding.UTF8.GetString(JsonDiff.Between(Encoding.UTF8.GetBytes(before), Encoding.UTF8.GetBytes(after)));

    private static JsonNode? Create(Random random, int depth) => random.Next(depth == 0 ? 3 : 7) switch
    {
        0 => null,
        1 => random.Next(3),
        2 => Words[random.Next(Words.Length)],
        3 or 4 => new JsonArray([.. Enumerable.Range(0, random.Next(6)).Select(_ => Create(random, depth - 1))]),
        _ => new JsonObject(random.GetItems(Words, random.Next(4)).Distinct().Select(name => KeyValuePair.Create(name, Create(random, depth - 1)))),
    };

    private static JsonNode? Mutate(Random random, JsonNode? node) => (random.Next(8), node) switch
    {
        (0, _) => Create(random, depth: 1),
        (1 or 2, _) => node?.DeepClone(),
        (_, JsonArray items) => new JsonArray(
            [.. items.Where(_ => random.Next(5) > 0).SelectMany(item => random.Next(5) > 0 ? [Mutate(random, item)] : new[] { item?.DeepClone(), 1 })]),
        (_, JsonObject members) => new JsonObject(
            members.Where(_ => random.Next(5) > 0).Select(member => KeyValuePair.Create(member.Key, Mutate(random, member.Value)))
                .Append(new(Words[random.Next(Words.Length)], 1)).DistinctBy(member => member.Key).OrderBy(_ => random.Next(4) > 0)),
        _ when node?.GetValueKind() == JsonValueKind.String => (string)node! + Words[random.Next(Words.Length)],
        _ => node?.DeepClone(),
    };
}
