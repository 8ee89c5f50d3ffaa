using System.Collections.Concurrent;
using System.Globalization;
using ClusterActors.Benchmarks.Fleets;

namespace ClusterActors.Benchmarks.Rollout;

/// <summary>Saves what explains a slow or failed request: each node's log, the steps of the rollout, and the latencies of each second.</summary>
/// <param name="directory">Receives the files; null to save nothing.</param>
internal sealed class RolloutLogs(string? directory)
{
    private readonly ConcurrentQueue<(DateTime At, string Text)> _timeline = [];

    public void Note(string text) => _timeline.Enqueue((DateTime.UtcNow, text));

    public void AddLatencies(IEnumerable<Answered> replies)
    {
        foreach (var second in replies.GroupBy(reply => reply.SentAt.Ticks / TimeSpan.TicksPerSecond))
        {
            var kinds = second.GroupBy(reply => reply.Kind).OrderBy(kind => kind.Key, StringComparer.Ordinal).Select(kind => Describe(kind.Key, [.. kind.Select(reply => reply.Milliseconds).Order()]));
            _timeline.Enqueue((new DateTime(second.Key * TimeSpan.TicksPerSecond, DateTimeKind.Utc), string.Join("   ", kinds)));
        }
    }

    public void Save(IEnumerable<NodeUnderTest> nodes)
    {
        if (string.IsNullOrEmpty(directory))
            return;
        Directory.CreateDirectory(directory);
        foreach (var node in nodes)
            File.WriteAllLines(Path.Combine(directory, $"{node.Name}.log"), node.Lines);
        File.WriteAllLines(
            Path.Combine(directory, "timeline.txt"),
            _timeline.OrderBy(line => line.At).Select(line => string.Create(CultureInfo.InvariantCulture, $"{line.At:HH:mm:ss.fff} {line.Text}")));
    }

    private static string Describe(string kind, double[] times) => string.Create(
        CultureInfo.InvariantCulture, $"{kind}: {times.Length,5} sent, median {times[times.Length / 2],5:0} ms, 99 % {times[(int)(times.Length * 0.99)],5:0} ms, longest {times[^1],5:0} ms");
}
