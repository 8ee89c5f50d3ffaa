using System.Globalization;

namespace ClusterActors.PostgreSql;

/// <summary>The text in the column <c>node</c> of the list of nodes. Further columns would need a migration that the role may not be allowed to run.</summary>
/// <remarks>The side must stay at the end, where other nodes read it and where stored rows have it.</remarks>
/// <param name="Node">The node's id.</param>
/// <param name="Marks">The marks of the secrets that it accepts (D12); none in a row that version 0.10 or earlier has left.</param>
/// <param name="Side">The size of its side while it cannot reach the leader (D9); otherwise 0.</param>
internal sealed record NodeLabel(string Node, IReadOnlyList<string> Marks, int Side)
{
    private const string BeforeMarks = ", accepts ";
    private const string BeforeSide = ", cut off from the leader on a side of ";

    public static NodeLabel Parse(string text)
    {
        var side = 0;
        if (text.Split(BeforeSide) is [var rest, var count] && int.TryParse(count, CultureInfo.InvariantCulture, out side))
            text = rest;
        return text.Split(BeforeMarks) is [var node, var marks] ? new NodeLabel(node, marks.Split(' '), side) : new NodeLabel(text, [], side);
    }

    public override string ToString() => string.Concat(
        Node,
        Marks.Count == 0 ? "" : BeforeMarks + string.Join(' ', Marks),
        Side == 0 ? "" : BeforeSide + Side.ToString(CultureInfo.InvariantCulture));
}
