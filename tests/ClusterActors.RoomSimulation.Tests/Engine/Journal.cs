using System.Globalization;
using System.Runtime.CompilerServices;

namespace ClusterActors.RoomSimulation.Tests.Engine;

/// <summary>The readable history of a run. It costs nothing while it is off, and a failed seed runs again with it on.</summary>
internal sealed class Journal(Scheduler scheduler, bool isOn)
{
    /// <summary>A line that is formatted only if the journal is on.</summary>
    [InterpolatedStringHandler]
    public ref struct Line
    {
        private DefaultInterpolatedStringHandler _text;

        public Line(int literalLength, int formattedCount, Journal journal, out bool isOn)
        {
            isOn = journal.IsOn;
            _text = isOn ? new(literalLength, formattedCount, CultureInfo.InvariantCulture) : default;
        }

        public void AppendLiteral(string text) => _text.AppendLiteral(text);

        public void AppendFormatted<T>(T value) => _text.AppendFormatted(value);

        public string Finish() => _text.ToStringAndClear();
    }

    private readonly List<string> _lines = [];

    public bool IsOn => isOn;

    public IReadOnlyList<string> Lines => _lines;

    public void Note([InterpolatedStringHandlerArgument("")] ref Line line)
    {
        if (isOn)
            _lines.Add(string.Create(CultureInfo.InvariantCulture, $"{scheduler.Now / 1000.0,8:0.000}  {line.Finish()}"));
    }
}
