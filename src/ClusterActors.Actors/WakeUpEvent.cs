using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Actors;

/// <summary>
/// Where one thread sleeps until others have something for it. It sleeps at once: looking for work for a while first costs more than the work where
/// that leaves gaps, and on a machine that is busy the thread would wait for its next turn, with work at hand.
/// </summary>
/// <remarks>
/// On Linux it sleeps on an eventfd(2). The runtime's own events are guarded by a mutex which whoever rings still holds when the sleeper wakes, so
/// that the sleeper is put to sleep and woken once more.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The descriptor closes itself, and an event without a wait handle holds nothing.")]
internal sealed partial class WakeUpEvent
{
    private const int CloseOnExec = 0x80000;
    private const int Interrupted = 4;
    private const short Readable = 1;

    private struct Polled
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }

    private struct Time
    {
        public nint Seconds;
        public nint Nanoseconds;
    }

    private readonly SafeFileHandle? _descriptor = Open();
    private readonly ManualResetEventSlim _event = new(false, spinCount: 0);
    private int _asleep;

    /// <summary>There is something: wakes the thread, if it sleeps. To be called after what there is can be seen.</summary>
    public void Ring()
    {
        if (Interlocked.Exchange(ref _asleep, 0) == 0)
            return;
        if (_descriptor is null)
            _event.Set();
        else
            _ = Write(_descriptor, 1, sizeof(ulong));
    }

    /// <summary>Sleeps until somebody rings.</summary>
    /// <param name="isNothing">Whether there is still nothing; looked at once more before the thread sleeps.</param>
    public void Wait(Func<bool> isNothing)
    {
        // Whoever rings after this line sees the flag and wakes the thread; what was there before is seen below.
        Interlocked.Exchange(ref _asleep, 1);
        if (isNothing() || Interlocked.Exchange(ref _asleep, 0) == 0)
            Sleep();
    }

    /// <summary>Sleeps until somebody rings, or for a time: less than a second.</summary>
    /// <param name="isNothing">Whether there is still nothing; looked at once more before the thread sleeps.</param>
    /// <param name="atMost">How long.</param>
    public void Wait(Func<bool> isNothing, TimeSpan atMost)
    {
        Interlocked.Exchange(ref _asleep, 1);
        if (isNothing())
            Sleep(atMost);

        // Whoever took the flag has rung or is about to, and that must not be heard the next time.
        if (Interlocked.Exchange(ref _asleep, 0) == 0)
            Sleep();
    }

    private void Sleep(TimeSpan atMost)
    {
        if (_descriptor is null)
        {
            _event.Wait(atMost);
            return;
        }

        var readable = new Polled { Descriptor = (int)_descriptor.DangerousGetHandle(), Events = Readable };
        _ = Poll(ref readable, 1, new Time { Nanoseconds = (nint)atMost.TotalNanoseconds }, 0);
    }

    private void Sleep()
    {
        if (_descriptor is null)
        {
            _event.Wait();
            _event.Reset();
            return;
        }

        while (Read(_descriptor, out _, sizeof(ulong)) < 0 && Marshal.GetLastPInvokeError() == Interrupted)
        {
        }
    }

    private static SafeFileHandle? Open() =>
        OperatingSystem.IsLinux() && EventDescriptor(0, CloseOnExec) is >= 0 and var descriptor ? new SafeFileHandle(descriptor, ownsHandle: true) : null;

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int EventDescriptor(uint initial, int flags);

    [LibraryImport("libc", EntryPoint = "ppoll")]
    private static partial int Poll(ref Polled descriptors, nuint count, in Time atMost, nint signals);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static partial nint Read(SafeFileHandle descriptor, out ulong count, nint length);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(SafeFileHandle descriptor, in ulong count, nint length);
}
