using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Core;

/// <summary>
/// Lets one thread sleep until another has work for it. It does not spin first. With sparse work, spinning costs more than
/// the work, and on a busy machine the thread would use up its time slice and then wait with work pending.
/// </summary>
/// <remarks>
/// On Linux it uses an eventfd(2). The runtime's events have a mutex that the signalling thread still holds when the
/// sleeper wakes, which costs a second sleep and wake-up.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The descriptor closes itself, and an event without a wait handle holds nothing.")]
internal sealed partial class WakeUpEvent
{
    private const int CloseOnExec = 0x80000;
    private const int Interrupted = 4;

    private readonly SafeFileHandle? _descriptor = Open();
    private readonly ManualResetEventSlim _event = new(false, spinCount: 0);
    private int _asleep;

    /// <summary>Wakes the thread if it sleeps. Call it after publishing the work.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _asleep, 0) == 0)
            return;
        if (_descriptor is null)
            _event.Set();
        else
            _ = Write(_descriptor, 1, sizeof(ulong));
    }

    /// <summary>Sleeps until signalled, unless a last check of <paramref name="isIdle"/> finds work.</summary>
    public void Wait(Func<bool> isIdle)
    {
        // A signal after this line sees the flag and wakes the thread. Earlier work is found by the check below.
        Interlocked.Exchange(ref _asleep, 1);
        if (isIdle() || Interlocked.Exchange(ref _asleep, 0) == 0)
            Sleep();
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

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static partial nint Read(SafeFileHandle descriptor, out ulong count, nint length);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(SafeFileHandle descriptor, in ulong count, nint length);
}
