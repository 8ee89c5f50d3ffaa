using System.Collections.Concurrent;
using Akka.Actor;

namespace ClusterActors.Core.Hosting;

/// <summary>The parts of a node that hold data of the fleet store in memory, and would not notice an import. Thread-safe.</summary>
internal sealed class StoreCaches
{
    private readonly ConcurrentDictionary<string, Func<CancellationToken, Task>> _caches = new(StringComparer.Ordinal);

    public static StoreCaches Of(ActorSystem system) => NodeParts.GetOrAdd(system, static _ => new StoreCaches());

    /// <param name="name">Names the data in an error.</param>
    /// <param name="refresh">Completes when readers see what the store had at its start.</param>
    public void Add(string name, Func<CancellationToken, Task> refresh) => _caches[name] = refresh;

    /// <summary>Refreshes all caches. It never throws.</summary>
    /// <returns>What has failed, or null.</returns>
    public async Task<string?> RefreshAsync(TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        var problems = await Task.WhenAll(_caches.Select(cache => TryAsync(cache.Key, cache.Value))).ConfigureAwait(false);
        return string.Join("; ", problems.OfType<string>()) is { Length: > 0 } all ? all : null;

        async Task<string?> TryAsync(string name, Func<CancellationToken, Task> refresh)
        {
            try
            {
                await Task.Run(() => refresh(limit.Token)).WaitAsync(limit.Token).ConfigureAwait(false);
                return null;
            }
            catch (Exception failure)
            {
                return $"it cannot read {name} again: {(limit.IsCancellationRequested ? "that takes too long" : failure.Message.TrimEnd('.'))}";
            }
        }
    }
}
