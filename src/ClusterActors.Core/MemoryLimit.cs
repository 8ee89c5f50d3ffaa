namespace ClusterActors.Core;

/// <summary>Fits the default sizes of caches and queues to a process with little memory, as in a small container.</summary>
internal static class MemoryLimit
{
    // What .NET gives its heap in a container of 1 GiB. The defaults are meant for at least that.
    private const long Usual = 768L << 20;

    // The smallest size that the stores accept. It also holds several of the largest values.
    private const int Min = 8 << 20;

    /// <summary>The bytes that the heap may use. In a container, .NET makes that 75 % of the limit.</summary>
    public static long Available { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Whether the defaults are reduced.</summary>
    public static bool IsSmall => Available < Usual;

    /// <summary>Reduces a default size in proportion to the memory of this process.</summary>
    public static int Fit(int bytes) => Fit(bytes, Available);

    /// <summary>Reduces a default size in proportion to the available bytes, to whole MiB.</summary>
    public static int Fit(int bytes, long available) => available >= Usual ? bytes : Math.Max(Min, (int)(bytes * available / Usual) >> 20 << 20);
}
