using System.Diagnostics;

namespace ClusterActors.FormatWriter;

/// <summary>Waits for a node in a way that works with every release.</summary>
internal static class Retry
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>Repeats an attempt until it succeeds. After two minutes, it throws the last failure.</summary>
    public static async Task UntilItWorksAsync(Func<Task> attempt)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(100))
        {
            try
            {
                await attempt();
                return;
            }
            catch (Exception) when (waited.Elapsed < Limit)
            {
                // The node is not ready yet.
            }
        }
    }
}
