using System.Collections.Immutable;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Actors.Hosting;

/// <summary>Decides which other workers a stopping node waits for.</summary>
/// <param name="Steps">The last reply of each worker that stops too, or may. It is null until the first one.</param>
internal sealed record StoppingPeers(ImmutableSortedDictionary<string, StopStep?> Steps)
{
    /// <summary>How much later than this node a worker with clients can get its signal, and still be waited for.</summary>
    public static readonly TimeSpan SignalSpread = TimeSpan.FromSeconds(1);

    public static StoppingPeers None { get; } = new(ImmutableSortedDictionary.Create<string, StopStep?>(StringComparer.Ordinal));

    /// <summary>The workers that are known to stop.</summary>
    public ImmutableArray<string> Stopping => [.. Steps.Where(peer => peer.Value >= StopStep.Calling).Select(peer => peer.Key)];

    public StoppingPeers Add(string node) => new(Steps.SetItem(node, null));

    /// <summary>Forgets a worker that has ended, cannot be reached, or does not know the question.</summary>
    public StoppingPeers Remove(string node) => new(Steps.Remove(node));

    /// <summary>Forgets the workers that have never replied.</summary>
    public StoppingPeers RemoveSilent() => new(Steps.RemoveRange(Steps.Where(peer => peer.Value is null).Select(peer => peer.Key)));

    /// <summary>Applies the reply to a question that was sent at <paramref name="askedAt"/> after the beginning of this node's stop.</summary>
    public StoppingPeers Apply(string node, StopStep step, TimeSpan askedAt)
    {
        var stays = step == StopStep.Idle || (step == StopStep.Serving && askedAt >= SignalSpread);
        return stays || !Steps.ContainsKey(node) ? Remove(node) : new(Steps.SetItem(node, step));
    }

    /// <summary>Returns the workers that have not reached a step.</summary>
    public ImmutableArray<string> Before(StopStep step) => [.. Steps.Where(peer => peer.Value is null || peer.Value < step).Select(peer => peer.Key)];
}
