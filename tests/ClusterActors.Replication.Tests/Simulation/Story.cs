using System.Globalization;
using System.Text;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>What happened in a simulation, for a person to read.</summary>
internal sealed class Story
{
    private const int MostLines = 4000;

    private readonly Queue<string> _lines = new();

    public void Tell(long time, string who, string what)
    {
        if (_lines.Count >= MostLines)
            _ = _lines.Dequeue();
        _lines.Enqueue(string.Create(CultureInfo.InvariantCulture, $"{time / 1e6,10:0.000000} {who,-10} {what}"));
    }

    public override string ToString() => string.Join('\n', _lines);
}
