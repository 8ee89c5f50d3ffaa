using System.Collections.Immutable;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Tests;

/// <summary>A state is read back before it is saved, unless its type and its values show that it would come back unchanged.</summary>
public class ExactStateSpecs
{
    private sealed record Holder<T>(T Value);

    private sealed record Offer(long Id, string? Bidder, decimal Amount, DateTimeOffset At);

    private sealed record Trimmed(string Name)
    {
        public string Name { get; init; } = Name.Trim();
    }

    private sealed record Tree(ImmutableArray<Tree> Children);

    private sealed class NamedList : List<int>
    {
        public string Name { get; set; } = "lost";
    }

    private static readonly Offer Plain = new(1, "änn", 1.50m, DateTimeOffset.UnixEpoch);
    private static readonly RoomJson Json = CreateJson();

    [Fact]
    public void Lists_of_plain_records_need_no_copy()
    {
        AssertExact(5m);
        AssertExact(new Holder<ImmutableArray<Offer>>([Plain, Plain with { Bidder = null }]));
        AssertExact(new Holder<ImmutableList<Offer?>>([Plain, null]));
        AssertExact(new Holder<List<int?[]>>([[1, null], []]));
        AssertExact(new Holder<List<Offer>?>(null));
        AssertExact(new Holder<byte[]>([0, 255]));
    }

    [Fact]
    public void A_list_that_would_come_back_different_is_refused()
    {
        AssertRefused(new Holder<Offer[]>([Plain, Plain with { Bidder = "\ud800" }]));
        AssertRefused(new Holder<List<Trimmed>>([new Trimmed("") { Name = " a " }]));
        AssertRefused(new Holder<List<int>>(new NamedList()));
        AssertRefused(new Holder<ImmutableArray<int>>(default));
    }

    [Fact]
    public void Other_collections_and_types_that_contain_themselves_are_read_back()
    {
        Assert.False(IsExact(new Holder<HashSet<string>>(["a"])));
        Assert.False(IsExact(new Holder<IReadOnlyList<int>>([1])));
        Assert.False(IsExact(new Holder<DayOfWeek[]>((DayOfWeek[])(object)new int[1])));
        Assert.False(IsExact(new Tree([])));
    }

    private static RoomJson CreateJson()
    {
        var options = new RoomOptions().Json;
        options.MakeReadOnly(populateMissingResolver: true);
        return new RoomJson(options, []);
    }

    private static bool IsExact<T>(T value) => Json.Immutable.CompileIsExact(typeof(T))(value);

    private static JsonCarrier CarrierOf<T>() => new(Json, typeof(T), "state", checksEveryValue: true);

    private static void AssertExact<T>(T value)
    {
        var carrier = CarrierOf<T>();
        Assert.True(IsExact(value));
        Assert.Null(Json.Comparer.Compare(value, carrier.Read(carrier.Write(value), out _)));
    }

    private static void AssertRefused<T>(T value)
    {
        Assert.False(IsExact(value));
        Assert.Throws<RefusedException>(() => CarrierOf<T>().Write(value));
    }
}
