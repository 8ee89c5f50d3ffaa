using System.Runtime.InteropServices;

namespace ClusterActors.Core.Hosting;

/// <summary>The resolution of .NET's timers, which follow the clock of <see cref="Environment.TickCount64"/>.</summary>
internal static partial class TimerTick
{
    // <time.h>: CLOCK_MONOTONIC_COARSE, which advances with the kernel's tick.
    private const int LinuxCoarseClock = 6;

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public nint Seconds;
        public nint Nanoseconds;
    }

    /// <summary>1 to 10 ms on Linux, depending on the kernel, 15.6 ms on Windows, and 1 ms elsewhere.</summary>
    public static TimeSpan OfSystem { get; } =
        OperatingSystem.IsWindows() ? TimeSpan.FromSeconds(1) / 64
        : OperatingSystem.IsLinux() && GetResolution(LinuxCoarseClock, out var tick) == 0 ? new TimeSpan(tick.Nanoseconds / TimeSpan.NanosecondsPerTick)
        : TimeSpan.FromMilliseconds(1);

    [LibraryImport("libc", EntryPoint = "clock_getres")]
    private static partial int GetResolution(int clock, out TimeSpec resolution);
}
