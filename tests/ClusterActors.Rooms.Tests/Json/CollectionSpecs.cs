using System.Collections;
using System.Text;
using System.Text.Json;
using ClusterActors.Rooms.Json;
using Microsoft.FSharp.Collections;
using Microsoft.FSharp.Core;

namespace ClusterActors.Rooms.Tests;

/// <summary>Collections that are made of linked nodes are compared by their items, in linear time and without deep recursion.</summary>
public class CollectionSpecs
{
    private sealed record Player(string Name);

    private sealed record Scores(FSharpMap<string, int> ByName, FSharpSet<int> Levels, FSharpOption<Player> Best, FSharpValueOption<FSharpList<Player>> Rest);

    private sealed class Hidden
    {
        private int _value;

        public Hidden Raised() => new() { _value = _value + 1 };
    }

    /// <summary>A collection of the application's own, whose fields are compared too.</summary>
    private sealed class Chain : ICollection<int>
    {
        private sealed class Node(int value)
        {
            public int Value => value;

            public Node? Next { get; set; }

            public bool IsMarked { get; set; }
        }

        private Node? _first;
        private Node? _last;

        public int Count { get; private set; }

        public bool IsReadOnly => false;

        public void MarkLast() => _last!.IsMarked = true;

        public void Add(int item)
        {
            _last = _last is null ? _first = new Node(item) : _last.Next = new Node(item);
            Count++;
        }

        public IEnumerator<int> GetEnumerator()
        {
            for (var node = _first; node is not null; node = node.Next)
                yield return node.Value;
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public void Clear() => throw new NotSupportedException();

        public bool Contains(int item) => throw new NotSupportedException();

        public void CopyTo(int[] array, int arrayIndex) => this.Index().ToList().ForEach(each => array[arrayIndex + each.Index] = each.Item);

        public bool Remove(int item) => throw new NotSupportedException();
    }

    private static readonly RoomJson Json = new(JsonSerializerOptions.Web, []);

    [Fact]
    public void A_map_and_a_set_of_FSharp_are_saved_whatever_the_order_of_their_changes()
    {
        int[] descending = [5, 4, 3, 2, 1];
        var scores = new Scores(
            descending.Aggregate(MapModule.Empty<string, int>(), (map, key) => map.Add($"{key}", key)).Remove("2"),
            descending.Aggregate(SetModule.Empty<int>(), (set, item) => set.Add(item)),
            new Player("ann"),
            ListModule.OfArray([new Player("bo")]));

        Assert.Equal("""{"byName":{"1":1,"3":3,"4":4,"5":5},"levels":[1,2,3,4,5],"best":{"name":"ann"},"rest":[{"name":"bo"}]}""", Write(scores));
    }

    [Fact]
    public void A_long_list_of_FSharp_is_saved() => Assert.Equal(200_001, Write(ListModule.Replicate(100_000, 7)).Length);

    [Fact]
    public void An_item_of_such_a_list_that_would_change_is_refused() => Assert.Contains(
        "[0]._value would come back with another value",
        Assert.ThrowsAny<Exception>(() => Write(ListModule.OfArray([new Hidden().Raised()]))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Only_the_unknown_member_in_an_option_counts_as_unknown()
    {
        var stored = """{"byName":{},"levels":[],"best":{"name":"ann","age":3},"rest":[{"name":"bo"}]}"""u8.ToArray();

        Assert.Equal(["$.best.age"], Json.Dialects.Read(stored, typeof(Scores)).Unknown.Select(member => member.Path));
    }

    [Fact]
    public void A_long_linked_collection_is_compared_to_its_end()
    {
        Chain chain = [.. Enumerable.Repeat(7, 100_000)];
        Assert.Equal(200_001, Write(chain).Length);

        chain.MarkLast();

        Assert.Contains(".IsMarked would come back", Assert.ThrowsAny<Exception>(() => Write(chain)).Message, StringComparison.Ordinal);
    }

    private static string Write<T>(T state) => Encoding.UTF8.GetString(new JsonCarrier(Json, typeof(T), "state", checksEveryValue: true).Write(state));
}
