using System.Globalization;
using ClusterActors.Protocol.Data;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>
/// Histories of one key. A request is written as <c>sent-answered operation [value] [if value]</c>, with <c>?</c> for no
/// answer. A value is a number, and is also its version.
/// </summary>
[Trait("Category", "Gate")]
public class LinearizabilitySpecs
{
    [Theory]
    [InlineData("1-2 put 1, 3-4 get 1, 5-6 remove, 7-8 missing")]
    [InlineData("1-6 put 1, 2-3 missing, 4-5 get 1")]
    [InlineData("1-4 put 2, 2-3 put 1, 5-6 get 1")]
    [InlineData("1-4 put 2, 2-3 put 1, 5-6 get 2")]
    [InlineData("1-2 put 1, 3-? put 2, 4-5 get 1")]
    [InlineData("1-? put 1, 2-3 put 2, 4-5 get 2, 6-7 get 1")]
    [InlineData("1-2 put 1, 3-? remove, 4-5 get 1, 6-7 missing")]
    [InlineData("1-? put 1, 2-3 remove")]
    [InlineData("1-2 put 1, 3-6 put 2 if 1, 4-5 conflict 2 if 1")]
    [InlineData("1-2 put 1, 3-? put 2, 4-5 conflict 2 if 1")]
    public void A_correct_history_passes(string history) => Assert.Empty(Linearizability.Check(Parse(history)));

    [Theory]
    [InlineData("a lost write", "1-2 put 1, 3-4 missing")]
    [InlineData("a stale read", "1-2 put 1, 3-4 put 2, 5-6 get 1")]
    [InlineData("a read that goes back", "1-2 put 1, 3-9 put 2, 4-5 get 2, 6-7 get 1")]
    [InlineData("a read from the future", "1-2 get 1, 3-4 put 1")]
    [InlineData("a read of a future write without an answer", "1-2 get 1, 3-? put 1")]
    [InlineData("a value that was never written", "1-2 put 1, 3-4 get 2")]
    [InlineData("a refused write that took effect", "1-2 refused 1, 3-4 get 1")]
    [InlineData("a removed entry that returns", "1-2 put 1, 3-4 remove, 5-6 get 1")]
    [InlineData("two removals of one entry", "1-2 put 1, 3-6 remove, 4-5 remove")]
    [InlineData("two winners of a condition", "1-2 put 1, 3-6 put 2 if 1, 4-5 put 3 if 1")]
    [InlineData("a conflict without a cause", "1-2 put 1, 3-4 conflict 2 if 1")]
    [InlineData("a write that took effect twice", "1-? put 1, 2-3 get 1, 4-5 put 2, 6-7 get 1")]
    [InlineData("a removal that took effect twice", "1-2 put 1, 3-? remove, 4-5 missing, 6-7 put 2, 8-9 missing")]
    public void An_anomaly_is_found(string anomaly, string history) => Assert.True(Linearizability.Check(Parse(history)).Count == 1, anomaly);

    [Fact]
    public void Many_unanswered_writes_do_not_make_the_search_explode()
    {
        var unanswered = Enumerable.Range(1, 60).Select(n => n % 10 == 0 ? $"{n}-? remove" : $"{n}-? put {n}");
        var answered = Enumerable.Range(25, 100).Select(n => $"{4 * n}-{(4 * n) + 1} put {4 * n}, {(4 * n) + 2}-{(4 * n) + 3} get {4 * n}");

        Assert.Single(Linearizability.Check(Parse(string.Join(", ", [.. unanswered, .. answered, "900-901 get 100"]))));
    }

    private static IEnumerable<Deed> Parse(string history) => history.Split(", ").Select(request =>
    {
        var words = request.Split(' ', '-');
        var (kind, value) = (words[2], words.ElementAtOrDefault(3));
        var operation = kind switch { "get" or "missing" => DataOperation.Get, "remove" => DataOperation.Remove, _ => DataOperation.Put };
        var end = words[1] == "?" ? DeedEnd.Unknown
            : kind switch { "missing" => DeedEnd.Missing, "conflict" => DeedEnd.Conflict, "refused" => DeedEnd.Refused, _ => DeedEnd.Done };
        return new Deed("client", operation, "key", Number(words[0]))
        {
            Answered = end == DeedEnd.Unknown ? long.MaxValue : Number(words[1]),
            End = end,
            Writes = kind is "put" or "refused" ? value : null,
            Shows = kind == "get" ? value : null,
            Version = value is null || end == DeedEnd.Unknown ? null : new EntryVersion(1, 1, Number(value)),
            Condition = words is [.., "if", var expected] ? EntryCondition.Of(new EntryVersion(1, 1, Number(expected))) : default,
        };
    });

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
