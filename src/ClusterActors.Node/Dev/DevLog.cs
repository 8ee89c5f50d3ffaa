using System.Text.RegularExpressions;

namespace ClusterActors.Node.Dev;

/// <summary>The first line of an entry in a node's log.</summary>
/// <param name="Node">The node.</param>
/// <param name="Level">Such as <c>INFO</c>.</param>
/// <param name="Source">The path of the actor, such as <c>/user/manager</c>.</param>
/// <param name="Text">The message.</param>
internal sealed partial record DevLogLine(string Node, string Level, string Source, string Text)
{
    /// <summary>Returns null for a line that no actor has logged.</summary>
    public static DevLogLine? Parse(string node, string line) => Entry().Match(line) is { Success: true, Groups: var parts }
        ? new DevLogLine(node, parts["level"].Value, parts["source"].Value, parts["text"].Value)
        : null;

    public override string ToString() => $"{Node} | [{Level}][{Source}] {Text}";

    [GeneratedRegex(@"^\[(?<level>[A-Z]+)\]\[.*?\]\[.*?\]\[akka://[^/\]]+(?<source>/[^\]#]*)[^\]]*\] (?<text>.*)")]
    private static partial Regex Entry();
}

/// <summary>Keeps the log lines that the tour shows: those of each node's start, and those since a step began. Thread-safe.</summary>
internal sealed class DevLog
{
    private const int MaxLines = 20_000;

    private readonly Lock _lock = new();
    private readonly List<DevLogLine> _ofStarts = [];
    private List<DevLogLine>? _recorded;

    /// <summary>Whether a tour is running. It chooses the lines to show.</summary>
    public bool IsRecording => Volatile.Read(ref _recorded) is not null;

    public void Add(string node, string text, bool isStarting)
    {
        if (!(isStarting || IsRecording) || DevLogLine.Parse(node, text) is not { } line)
            return;
        lock (_lock)
        {
            if (isStarting && _ofStarts.Count < MaxLines)
                _ofStarts.Add(line);
            if (_recorded is { Count: < MaxLines })
                _recorded.Add(line);
        }
    }

    /// <summary>Discards what was recorded, and records from now on.</summary>
    public void Record() => Volatile.Write(ref _recorded, []);

    public void StopRecording() => Volatile.Write(ref _recorded, null);

    /// <summary>Returns the matching lines among the recorded ones, or among those of the starts.</summary>
    public IReadOnlyList<DevLogLine> Find(Predicate<DevLogLine> match, bool ofStarts)
    {
        lock (_lock)
            return (ofStarts ? _ofStarts : _recorded)?.FindAll(match) ?? [];
    }
}
