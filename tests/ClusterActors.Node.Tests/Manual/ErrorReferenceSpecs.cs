using System.Text.RegularExpressions;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Manual;

public sealed partial class ErrorReferenceSpecs
{
    [Fact]
    public void The_table_of_room_errors_has_one_row_for_each_member()
    {
        var rows = File.ReadLines(Path.Combine(Repository.Root, "docs", "reference", "errors.md"))
            .SkipWhile(line => line != "## Room errors").Skip(1).TakeWhile(line => !line.StartsWith('#'))
            .Select(line => Row().Match(line)).Where(row => row.Success).Select(row => row.Groups["name"].Value);

        Assert.Equal(Enum.GetNames<RoomError>().Order(StringComparer.Ordinal), rows.Order(StringComparer.Ordinal));
    }

    [GeneratedRegex(@"^\| `(?<name>\w+)` \|")]
    private static partial Regex Row();
}
