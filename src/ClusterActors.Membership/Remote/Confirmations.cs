namespace ClusterActors.Membership.Remote;

/// <summary>
/// Decides when the receiver of a <see cref="BulkConnection"/> confirms, and when the sender gives the connection up. A confirmation has the
/// number of bytes that have arrived. The acknowledgements of TCP cannot replace it, because they can come from a proxy.
/// </summary>
internal static class Confirmations
{
    /// <summary>The last confirmation of the receiving end.</summary>
    /// <param name="Bytes">Its number of bytes.</param>
    /// <param name="At">Its time on a monotonic clock.</param>
    public readonly record struct Receiver(long Bytes, TimeSpan At)
    {
        /// <summary>Whether to confirm again. That depends on time, so that pauses of the receiver do not add up.</summary>
        public bool IsOutdated(long received, TimeSpan now) => received != Bytes || now - At >= IdleTicks * Interval;
    }

    /// <summary>The state of the sending end. It counts ticks instead of time, so a pause of its own process counts as one tick.</summary>
    /// <param name="SilentTicks">The ticks since the last confirmation.</param>
    /// <param name="WaitingTicks">Those of them in which bytes were unconfirmed.</param>
    public readonly record struct Sender(int SilentTicks, int WaitingTicks)
    {
        public bool IsLost => WaitingTicks >= LossTicks || SilentTicks >= IdleTicks + LossTicks;

        /// <param name="hasConfirmation">Whether one has arrived since the last tick. Any progress counts, so a backlog is no loss.</param>
        /// <param name="hasUnconfirmedBytes">Whether more was sent than confirmed.</param>
        public Sender Tick(bool hasConfirmation, bool hasUnconfirmedBytes) =>
            hasConfirmation ? default : new(SilentTicks + 1, hasUnconfirmedBytes ? WaitingTicks + 1 : 0);
    }

    /// <summary>The time between two ticks. They share a wake-up with other periodic timers.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The ticks of 10 s, which leaves a call time for its resend.</summary>
    public const int LossTicks = 20;

    /// <summary>The ticks of 25 s, after which an idle connection is confirmed. Firewalls and proxies often forget one after 60 s.</summary>
    public const int IdleTicks = 50;
}
