using Spectre.Console;

namespace ClusterActors.Node.Operator;

/// <summary>Creates the console's tables, which have grey titles and no border.</summary>
internal static class PlainTable
{
    /// <param name="titles">The title of each column.</param>
    /// <param name="numbers">The titles of the columns that are right-aligned.</param>
    /// <param name="wrapsLast">Whether the last column wraps its text.</param>
    public static Table Create(IReadOnlyList<string> titles, IEnumerable<string> numbers, bool wrapsLast = false)
    {
        var table = new Table { Border = TableBorder.None };
        foreach (var (index, title) in titles.Index())
        {
            var isLast = index == titles.Count - 1;
            _ = table.AddColumn(new TableColumn(PlainText.Show(title, new Style(Color.Grey)))
            {
                NoWrap = !(isLast && wrapsLast),
                Padding = new Padding(0, 0, isLast ? 0 : StatusColumn.Gap, 0),
                Alignment = numbers.Contains(title) ? Justify.Right : Justify.Left,
            });
        }

        return table;
    }
}
