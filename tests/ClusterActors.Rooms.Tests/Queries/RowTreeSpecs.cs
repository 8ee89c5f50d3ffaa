using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Tests.Queries;

public sealed class RowTreeSpecs
{
    [Theory]
    [InlineData(1, 0, 50)]
    [InlineData(2, 100, 400)]
    [InlineData(3, 6000, 8000)]
    public void A_tree_has_the_rows_and_the_differences_of_a_sorted_dictionary(int seed, int initial, int keys)
    {
        var random = new Random(seed);
        var model = new SortedDictionary<string, TableRow>(StringComparer.Ordinal);
        foreach (var row in Enumerable.Range(0, initial).Select(_ => RandomRow()))
            model[row.Key] = row;
        var tree = RowTree.Of(model.Values);
        for (var round = 0; round < 24; round++)
        {
            var (before, old) = (tree, model.ToDictionary());

            // The table grows, then loses nearly all rows, and grows again.
            var removals = round is >= 8 and < 16 ? 100 : 20;
            for (var count = round % 2 == 0 ? keys : 2; count > 0; count--)
            {
                var row = RandomRow();
                var removes = random.Next(100) < removals;
                tree = removes ? tree.Without(row.Key) : tree.With(row);
                if (removes)
                    model.Remove(row.Key);
                else
                    model[row.Key] = row;
                Assert.Equal(removes ? null : row, tree.Find(row.Key));
            }

            var from = round % 3 == 0 ? "" : RandomRow().Key;
            var changes = old.Keys.Union(model.Keys).Order(StringComparer.Ordinal)
                .Select(key => new RowChange(key, old.GetValueOrDefault(key).Value, model.GetValueOrDefault(key).Value))
                .Where(change => change.Before != change.After);
            Assert.True(model.Values.Where(row => string.CompareOrdinal(row.Key, from) >= 0).SequenceEqual(tree.From(from).SelectMany(rows => rows)));
            Assert.True(changes.SequenceEqual(RowTree.Diff(before, tree)));
            Assert.Equal((model.Count, model.Values.Sum(row => (long)row.Bytes)), (tree.Count, tree.Bytes));
        }

        TableRow RandomRow() => new($"{random.Next(keys)}", new object(), random.Next(100));
    }
}
