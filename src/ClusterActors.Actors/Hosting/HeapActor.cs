using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// Returns memory to the operating system after a peak. .NET releases a little with each garbage collection, but an idle
/// process never collects. The collections run in the background and pause the process for a few milliseconds at most.
/// </summary>
internal sealed class HeapActor : UntypedActor, IWithTimers
{
    /// <summary>
    /// Decides when to collect: for some minutes after the heap has grown, while part of it is free. Live objects may become
    /// garbage later, so trial collections run occasionally while more is in use than at startup.
    /// </summary>
    /// <param name="Settled">The committed bytes when the heap last settled.</param>
    /// <param name="Left">The remaining collections.</param>
    internal readonly record struct Pace(long Settled, int Left = 0)
    {
        /// <summary>Each collection releases about a tenth of the space that was free in the previous ten.</summary>
        public const int MostInARow = 60;

        /// <summary>Samples between two trials.</summary>
        public const int Rest = 24;

        private const long MiB = 1024 * 1024;
        private const long Growth = 64 * MiB;
        private const long Spare = 32 * MiB;

        // After this many collections, the garbage has been found and counted.
        private const int First = 3;

        /// <summary>The committed bytes at startup.</summary>
        public long Start { get; init; } = Settled;

        /// <summary>How many of the settled bytes were in use.</summary>
        public long Used { get; init; }

        /// <summary>Samples since the heap settled.</summary>
        public int Quiet { get; init; }

        /// <summary>Whether the collections only find out whether less is in use now.</summary>
        public bool IsTrial { get; init; }

        /// <summary>Takes a sample of the heap.</summary>
        /// <param name="taken">The committed bytes.</param>
        /// <param name="filled">The bytes in use.</param>
        /// <returns>The next state. Collect while <see cref="Left"/> is not 0.</returns>
        public Pace Look(long taken, long filled)
        {
            if (Left == 0)
            {
                if (taken > Settled + Math.Max(Growth, Settled / 4))
                    return this with { Left = MostInARow };
                if (Used <= Start + Growth)
                    return this;
                return Quiet < Rest ? this with { Quiet = Quiet + 1 } : this with { Left = First, IsTrial = true };
            }

            if (IsTrial)
            {
                if (filled < Used - Spare)
                    return this with { Left = MostInARow, IsTrial = false };
                return Left == 1 ? Settle(taken, filled) : this with { Left = Left - 1 };
            }

            var isDone = Left == 1 || (Left <= MostInARow - First && taken - filled <= Spare);
            return isDone ? Settle(taken, filled) : this with { Left = Left - 1 };
        }

        private Pace Settle(long taken, long filled) => new(taken) { Start = Start, Used = filled };
    }

    private sealed record Look : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Look Instance { get; } = new();
    }

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);

    private Pace _pace;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props() => Akka.Actor.Props.Create<HeapActor>();

    protected override void PreStart()
    {
        _pace = new Pace(Taken());
        Timers.StartPeriodicTimer(nameof(Look), Look.Instance, LookEvery);
    }

    protected override void OnReceive(object message)
    {
        if (message is not Look)
        {
            Unhandled(message);
            return;
        }

        _pace = _pace.Look(Taken(), GC.GetGCMemoryInfo(GCKind.Any).HeapSizeBytes);
        if (_pace.Left > 0)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }

    // The committed size dates from the last collection, and the heap may have grown since.
    private static long Taken() => Math.Max(GC.GetGCMemoryInfo(GCKind.Any).TotalCommittedBytes, GC.GetTotalMemory(forceFullCollection: false));
}
