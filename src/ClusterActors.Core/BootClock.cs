using System.Runtime.InteropServices;

namespace ClusterActors.Core;

/// <summary>
/// The time since boot, including time spent suspended, so that a leader sees after a resume that its lease has expired.
/// Changes to the time of day do not affect it.
/// </summary>
/// <remarks>On systems other than Linux, macOS and Windows it falls back to a clock that stops during suspend.</remarks>
internal sealed partial class BootClock : TimeProvider
{
    // <time.h>: CLOCK_BOOTTIME on Linux; CLOCK_MONOTONIC counts through sleep on macOS.
    private const int LinuxBootTime = 7;
    private const int MacMonotonic = 6;
    private const long NanosecondsPerSecond = 1_000_000_000;

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public nint Seconds;
        public nint Nanoseconds;
    }

    private BootClock()
    {
    }

    public static BootClock Instance { get; } = new();

    /// <inheritdoc/>
    public override long TimestampFrequency => NanosecondsPerSecond;

    /// <inheritdoc/>
    public override long GetTimestamp()
    {
        if (OperatingSystem.IsWindows())
            return Environment.TickCount64 * (NanosecondsPerSecond / 1000);
        var clock = OperatingSystem.IsMacOS() ? MacMonotonic : LinuxBootTime;
        if ((OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()) && GetTime(clock, out var time) == 0)
            return ((long)time.Seconds * NanosecondsPerSecond) + time.Nanoseconds;
        return (long)(base.GetTimestamp() * ((double)NanosecondsPerSecond / base.TimestampFrequency));
    }

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out TimeSpec time);
}
