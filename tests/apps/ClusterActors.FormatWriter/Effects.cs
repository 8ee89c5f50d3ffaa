using System.Collections.Concurrent;

namespace ClusterActors.FormatWriter;

/// <summary>Records what alarms, jobs and projections do, so that nothing has to call a room to find out.</summary>
/// <param name="isWriter">Whether work must remain unfinished, so that the tests find it in the stored data.</param>
public sealed class Effects(bool isWriter)
{
    private readonly ConcurrentDictionary<string, bool> _seen = new();

    public bool IsWriter => isWriter;

    public void Add(string effect) => _seen[effect] = true;

    public bool Has(string effect) => _seen.ContainsKey(effect);

    /// <summary>Records an effect. In the writer, it then waits until it is cancelled.</summary>
    public Task AddAndHoldAsync(string effect, CancellationToken cancel)
    {
        Add(effect);
        return isWriter ? Task.Delay(Timeout.Infinite, cancel) : Task.CompletedTask;
    }

    public Task WaitForAsync(string effect) => Retry.UntilItWorksAsync(
        () => Has(effect) ? Task.CompletedTask : throw new TimeoutException($"The effect '{effect}' is not among: {string.Join(", ", _seen.Keys)}"));
}
