using ClusterActors.Actors;

namespace ClusterActors.Node.Run;

/// <summary>
/// Waits for a node to start, without a timeout. On a busy machine or a slow disk a retry would take just as long, and a start
/// that cannot succeed fails <see cref="Startup.Ready"/>.
/// </summary>
internal static class StartWait
{
    /// <summary>Returns true when the node is ready, or false if it stops first.</summary>
    /// <remarks>After each <paramref name="pause"/>, reports what the node is waiting for.</remarks>
    public static async Task<bool> IsReadyAsync(Startup startup, Task ended, TimeSpan pause, Action<string> report, CancellationToken stop)
    {
        var first = Task.WhenAny(startup.Ready, ended);
        while (true)
        {
            try
            {
                return await first.WaitAsync(pause, stop).ConfigureAwait(false) == startup.Ready;
            }
            catch (TimeoutException)
            {
                report(startup.WaitsFor ?? "its ports are not open yet; a hosted service may be starting, or the machine may be busy or the disk slow");
            }
        }
    }
}
