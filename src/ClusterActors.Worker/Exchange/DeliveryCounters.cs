namespace ClusterActors.Worker.Exchange;

/// <summary>What <see cref="DeliveryCounters"/> counts.</summary>
internal enum DeliveryCount
{
    /// <summary>Sends that returned false.</summary>
    Refused,

    /// <summary>Messages that were sent again after a link was lost, once for each worker.</summary>
    Resent,

    /// <summary>Messages that were given up without a confirmation, once for each worker.</summary>
    Dropped,

    /// <summary>Gaps in the messages from other workers.</summary>
    Gaps,
}

/// <summary>Counts the messages between workers that did not take the normal path. Thread-safe.</summary>
internal sealed class DeliveryCounters
{
    private readonly long[] _counts = new long[Enum.GetValues<DeliveryCount>().Length];

    /// <summary>The total since the start.</summary>
    public long this[DeliveryCount count] => Volatile.Read(ref _counts[(int)count]);

    /// <summary>Adds to a total.</summary>
    public void Add(DeliveryCount count, long amount = 1) => Interlocked.Add(ref _counts[(int)count], amount);
}
