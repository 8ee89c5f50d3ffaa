using System.Runtime;
using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Core.Hosting;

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
    /// <param name="RemainingCollections">The remaining collections.</param>
    internal readonly record struct Pace(long Settled, int RemainingCollections = 0)
    {
        /// <summary>Each collection releases about a tenth of the space that was free in the previous ten.</summary>
        public const int MaxInARow = 60;

        /// <summary>Samples between two trials.</summary>
        public const int SamplesBetweenTrials = 24;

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
        /// <param name="committed">The committed bytes.</param>
        /// <param name="filled">The bytes in use.</param>
        /// <returns>The next state. Collect while <see cref="RemainingCollections"/> is not 0.</returns>
        public Pace Sample(long committed, long filled)
        {
            if (RemainingCollections == 0)
            {
                if (committed > Settled + Math.Max(Growth, Settled / 4))
                    return this with { RemainingCollections = MaxInARow };
                if (Used <= Start + Growth)
                    return this;
                return Quiet < SamplesBetweenTrials ? this with { Quiet = Quiet + 1 } : this with { RemainingCollections = First, IsTrial = true };
            }

            if (IsTrial)
            {
                if (filled < Used - Spare)
                    return this with { RemainingCollections = MaxInARow, IsTrial = false };
                return RemainingCollections == 1 ? Settle(committed, filled) : this with { RemainingCollections = RemainingCollections - 1 };
            }

            var isDone = RemainingCollections == 1 || (RemainingCollections <= MaxInARow - First && committed - filled <= Spare);
            return isDone ? Settle(committed, filled) : this with { RemainingCollections = RemainingCollections - 1 };
        }

        private Pace Settle(long committed, long filled) => new(committed) { Start = Start, Used = filled };
    }

    private sealed record Sample : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // The runtime option that turns the collections on.
    private const string Switch = "ClusterActors.ReturnMemory";

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(5);

    private Pace _pace;

    /// <summary>Whether this process allows the collections.</summary>
    public static bool IsAllowed => Allows(AppContext.TryGetSwitch(Switch, out var isOn) && isOn, GCSettings.LatencyMode);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props() => Akka.Actor.Props.Create<HeapActor>();

    /// <summary>
    /// The heap belongs to the application, so it has to ask for the collections, as the program <c>clusteractors</c> does. In
    /// batch mode, each one would block all threads.
    /// </summary>
    public static bool Allows(bool isAsked, GCLatencyMode mode) => isAsked && mode != GCLatencyMode.Batch;

    protected override void PreStart()
    {
        _pace = new Pace(Committed());
        Timers.StartPeriodicTimer(nameof(Sample), new Sample(), SampleInterval);
    }

    protected override void OnReceive(object message)
    {
        if (message is not Sample)
        {
            Unhandled(message);
            return;
        }

        _pace = _pace.Sample(Committed(), GC.GetGCMemoryInfo(GCKind.Any).HeapSizeBytes);
        if (_pace.RemainingCollections > 0)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }

    // The committed size dates from the last collection, and the heap may have grown since.
    private static long Committed() => Math.Max(GC.GetGCMemoryInfo(GCKind.Any).TotalCommittedBytes, GC.GetTotalMemory(forceFullCollection: false));
}
