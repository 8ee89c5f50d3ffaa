using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>
/// Finds watched partitions whose changes no longer arrive. Silence proves nothing, so it reads from each one regularly. A read
/// succeeds only if the link works and the primary has its lease. Used by the router's actor.
/// </summary>
/// <param name="router">Has the timeout and the clock.</param>
/// <param name="route">Sends a call to the primary of its partition, and repeats it until it succeeds.</param>
internal sealed class WatchProbes(StoreRouter router, Action<StoreCall> route)
{
    private sealed class Probe(Pulse pulse, int partition) : StoreCall(new StoreRequest(0, StoreOperation.ListKeys, partition, ProbeKey) { Number = 1 })
    {
        public override void Complete(StoreResponse response)
        {
            pulse.Pending = null;
            if (response.Status == StoreStatus.Done)
                pulse.LastConfirmedAt = SentAt;
            else
                pulse.Failure = response.Reason;
        }
    }

    private sealed class Pulse
    {
        public TimeSpan LastConfirmedAt { get; set; }

        public Probe? Pending { get; set; }

        public string? Failure { get; set; }

        public bool IsLost { get; set; }

        /// <summary>When a subscription succeeded although the partition is lost; null if none has since the last report.</summary>
        public TimeSpan? SubscribedAt { get; set; }
    }

    private static readonly ReadOnlyMemory<byte> ProbeKey = new byte[1];

    private readonly Dictionary<int, Pulse> _pulses = [];

    /// <summary>How often to call <see cref="Check"/>.</summary>
    public TimeSpan Interval => router.Timeout / 10;

    /// <summary>Whether a request of this process is a probe, and not a caller's list with the same prefix.</summary>
    public static bool IsProbe(StoreRequest request) => request.Key.Equals(ProbeKey);

    /// <summary>Notes that watchers take a partition to be active. If it is lost and no read succeeds, they must be told again.</summary>
    public void NoteSubscription(int partition)
    {
        if (_pulses.GetValueOrDefault(partition) is { IsLost: true } pulse)
            pulse.SubscribedAt ??= router.Now;
    }

    /// <summary>Probes the watched partitions, and returns those that have become silent, with the reason, or respond again, with null.</summary>
    public List<(int Partition, string? Reason)> Check(IReadOnlySet<int> watched)
    {
        foreach (var partition in _pulses.Keys.Where(partition => !watched.Contains(partition)).ToArray())
        {
            _pulses[partition].Pending?.IsAbandoned = true;
            _pulses.Remove(partition);
        }

        var (now, changes) = (router.Now, new List<(int, string?)>());
        foreach (var partition in watched)
        {
            if (!_pulses.TryGetValue(partition, out var pulse))
                _pulses[partition] = pulse = new Pulse { LastConfirmedAt = now - Interval };

            // The next check would come too late.
            var maxSilence = router.Timeout - (2 * Interval);
            var isLost = now - pulse.LastConfirmedAt >= maxSilence;
            if (isLost != pulse.IsLost || now - pulse.SubscribedAt >= maxSilence)
            {
                pulse.SubscribedAt = null;
                var silence = router.HasDatabase ? "it does not answer" : "its primary does not answer";
                var reason = pulse.Pending?.LastFailureReason ?? pulse.Failure ?? silence;
                changes.Add((partition, isLost ? $"{router.NameOf(partition)} is unavailable: {reason}" : null));
            }

            pulse.IsLost = isLost;
            if (pulse.Pending is null && now - pulse.LastConfirmedAt >= 2 * Interval)
                route(pulse.Pending = new Probe(pulse, partition));
        }

        return changes;
    }
}
