namespace ClusterActors.Core.Hosting;

/// <summary>How much of a memory limit is in use, in bytes.</summary>
/// <param name="Used">The bytes that cannot be paged out. They include garbage until it is collected.</param>
/// <param name="Limit">The limit.</param>
/// <param name="Name">What is limited, for a message: "container" or "heap".</param>
internal readonly record struct MemoryUse(long Used, long Limit, string Name)
{
    private const long MaxReserve = 256 << 20;

    /// <summary>What must stay free for the program's mapped files, the garbage collector and the work in flight.</summary>
    public long Reserve => Math.Min(Limit / 6, MaxReserve);

    /// <summary>What is free besides the reserve. It is negative if a part of the reserve is in use.</summary>
    public long Spare => Limit - Used - Reserve;

    public override string ToString() => FormattableString.Invariant($"{Used >> 20} of the {Name}'s {Limit >> 20} MiB are in use");
}

/// <summary>The memory of this process, both managed and native. Thread-safe.</summary>
internal interface IProcessMemory
{
    /// <summary>The bytes that the managed code has allocated since the start. Reading it takes nanoseconds.</summary>
    long Allocated { get; }

    /// <summary>Reads the limit that has the least memory to spare.</summary>
    MemoryUse Read();

    /// <summary>Collects all garbage and returns the free memory to the operating system. It pauses the process.</summary>
    void Collect();
}
