using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Transport.Polling.Epoll;

/// <summary>
/// Linux epoll, edge-triggered: a socket is registered once for reading and writing and never modified, so that pausing and
/// resuming a connection costs no system call.
/// </summary>
/// <remarks>
/// Ready sockets are served in batches: receive from all, handle all, then send for all. A system call evicts code and
/// branch history from the CPU caches, so batching reloads them once per batch instead of once per message.
/// </remarks>
internal sealed unsafe class EpollPoller : IPoller
{
    private const int Capacity = 256;
    private const int BatchSize = 32;
    private const ulong WakeToken = ulong.MaxValue;
    private const uint Ending = NativeMethods.ReadHangUp | NativeMethods.HangUp | NativeMethods.Error;

    private readonly byte* _events;
    private readonly SafeFileHandle _epoll;
    private readonly SafeFileHandle _wake;
    private readonly Stack<int> _free = new();
    private readonly byte[] _readAheadBuffer = GC.AllocateUninitializedArray<byte>(BatchSize * EpollChannel.MaxReadAhead, pinned: true);
    private EpollChannel?[] _channels = new EpollChannel?[64];
    private uint _generation;
    private int _ready;
    private int _next;
    private bool _disposed;

    public EpollPoller()
    {
        _epoll = Owned(NativeMethods.EpollCreate(NativeMethods.EpollCloseOnExec), "epoll_create1");
        try
        {
            _wake = Owned(NativeMethods.EventDescriptor(0, NativeMethods.EventCloseOnExec | NativeMethods.EventNonBlocking), "eventfd");
        }
        catch
        {
            _epoll.Dispose();
            throw;
        }

        _events = (byte*)NativeMemory.Alloc((nuint)(Capacity * NativeMethods.EventSize));
        Add((int)_wake.DangerousGetHandle(), NativeMethods.In, WakeToken);
        for (var slot = _channels.Length - 1; slot >= 0; slot--)
            _free.Push(slot);
    }

    public IChannel Register(Socket socket, IChannelHandler handler)
    {
        var channel = new EpollChannel(socket, handler);
        Watch(channel);
        return channel;
    }

    public void Detach(IChannel channel) => Forget((EpollChannel)channel);

    // No edges are lost: a new registration reports the socket's current state.
    public void Attach(IChannel channel)
    {
        if (channel is EpollChannel { IsOpen: true, IsWatched: false } detached)
            Watch(detached);
    }

    public void Wait(int milliseconds)
    {
        _next = 0;
        _ready = NativeMethods.EpollWait(_epoll, _events, Capacity, milliseconds);
        if (_ready < 0 && !NativeMethods.LastWasInterrupted)
            throw new Win32Exception(Marshal.GetLastPInvokeError(), "epoll_wait failed");
    }

    public void WaitFor(TimeSpan atMost)
    {
        if (atMost.Ticks % TimeSpan.TicksPerMillisecond == 0)
        {
            Wait((int)atMost.TotalMilliseconds);
            return;
        }

        // epoll_wait(2) has millisecond resolution, and not every libc has a finer variant. Use ppoll on the epoll descriptor.
        var readable = new NativeMethods.Polled { Descriptor = (int)_epoll.DangerousGetHandle(), Events = NativeMethods.Readable };
        var time = new NativeMethods.Time { Seconds = (nint)atMost.TotalSeconds, Nanoseconds = (nint)(atMost.Ticks % TimeSpan.TicksPerSecond * 100) };
        Wait(0);
        if (_ready == 0 && NativeMethods.Poll(&readable, 1, &time, 0) > 0)
            Wait(0);
    }

    public bool Dispatch()
    {
        var end = Math.Min(_ready, _next + BatchSize);
        if (end - _next > 1)
            ReceiveAhead(end);
        for (; _next < end; _next++)
        {
            if (TokenOf(_next) == WakeToken)
                ClearWake();
            else if (ChannelOf(_next) is { } channel)
                Dispatch(channel, FlagsOf(_next));
        }

        return _next < _ready;
    }

    public void Wake()
    {
        var one = 1ul;
        try
        {
            _ = NativeMethods.Write(_wake, (byte*)&one, sizeof(ulong));
        }
        catch (ObjectDisposedException)
        {
            // The poller is disposed. Unlike a raw descriptor, the safe handle prevents a write to an unrelated file.
        }
    }

    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        _epoll.Dispose();
        _wake.Dispose();
        NativeMemory.Free(_events);
    }

    /// <summary>Stops watching a channel.</summary>
    internal void Forget(EpollChannel channel)
    {
        if (!channel.IsWatched)
            return;
        _ = NativeMethods.EpollControl(_epoll, NativeMethods.ControlDelete, channel.Descriptor, _events);
        Release(channel.Token);
        channel.WatchedBy(null, 0);
    }

    private static SafeFileHandle Owned(int descriptor, string call) => descriptor >= 0
        ? new SafeFileHandle(descriptor, ownsHandle: true)
        : throw new Win32Exception(Marshal.GetLastPInvokeError(), $"{call} failed");

    private void Watch(EpollChannel channel)
    {
        var slot = TakeSlot();
        var token = ((ulong)++_generation << 32) | (uint)slot;
        try
        {
            Add(channel.Descriptor, NativeMethods.In | NativeMethods.Out | NativeMethods.ReadHangUp | NativeMethods.EdgeTriggered, token);
        }
        catch
        {
            Release(token);
            throw;
        }

        _channels[slot] = channel;
        channel.WatchedBy(this, token);
    }

    private void Release(ulong token)
    {
        var slot = (int)(uint)token;
        _channels[slot] = null;
        _free.Push(slot);
    }

    private static void Dispatch(EpollChannel channel, uint flags)
    {
        if ((flags & (NativeMethods.In | Ending)) != 0)
        {
            channel.Handler.OnReadable((flags & Ending) != 0);
            channel.ReleaseReadAhead();
        }

        if ((flags & NativeMethods.Out) == 0 || !channel.AwaitsWritable || !channel.IsWatched)
            return;
        channel.AwaitsWritable = false;
        channel.Handler.OnWritable(0);
    }

    private void ReceiveAhead(int end)
    {
        for (int i = _next, used = 0; i < end; i++)
        {
            if ((FlagsOf(i) & (NativeMethods.In | Ending)) == NativeMethods.In && ChannelOf(i) is { } channel)
                used += channel.ReceiveAhead(_readAheadBuffer.AsMemory(used, EpollChannel.MaxReadAhead));
        }
    }

    private uint FlagsOf(int index) => Unsafe.ReadUnaligned<uint>(_events + (index * NativeMethods.EventSize));

    private ulong TokenOf(int index) => Unsafe.ReadUnaligned<ulong>(_events + (index * NativeMethods.EventSize) + NativeMethods.EventDataOffset);

    // An earlier handler in this round may have closed the channel, and its slot may have been reused.
    private EpollChannel? ChannelOf(int index) =>
        TokenOf(index) is not WakeToken and var token && _channels[(int)(uint)token] is { } channel && channel.Token == token ? channel : null;

    private void ClearWake()
    {
        ulong count;
        _ = NativeMethods.Read(_wake, (byte*)&count, sizeof(ulong));
    }

    private void Add(int descriptor, uint flags, ulong token)
    {
        var entry = stackalloc byte[16];
        Unsafe.WriteUnaligned(entry, flags);
        Unsafe.WriteUnaligned(entry + NativeMethods.EventDataOffset, token);
        if (NativeMethods.EpollControl(_epoll, NativeMethods.ControlAdd, descriptor, entry) < 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError(), "epoll_ctl failed");
    }

    private int TakeSlot()
    {
        if (_free.TryPop(out var slot))
            return slot;
        var first = _channels.Length;
        Array.Resize(ref _channels, first * 2);
        for (slot = _channels.Length - 1; slot > first; slot--)
            _free.Push(slot);
        return first;
    }
}

/// <summary>The few Linux calls the epoll poller needs (epoll(7), eventfd(2), send(2)).</summary>
internal static partial class NativeMethods
{
    public const int EpollCloseOnExec = 0x80000;
    public const int ControlAdd = 1;
    public const int ControlDelete = 2;
    public const uint In = 0x1;
    public const uint Out = 0x4;
    public const uint Error = 0x8;
    public const uint HangUp = 0x10;
    public const uint ReadHangUp = 0x2000;
    public const uint EdgeTriggered = 1u << 31;
    public const int EventCloseOnExec = 0x80000;
    public const int EventNonBlocking = 0x800;
    public const int NoSignal = 0x4000;
    public const int DontWait = 0x40;

    public const short Readable = 1;

    private const int Interrupted = 4;
    private const int Again = 11;
    private const int BrokenPipe = 32;
    private const int ConnectionReset = 104;
    private const int TimedOut = 110;

    /// <summary><c>struct pollfd</c>.</summary>
    public struct Polled
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }

    /// <summary><c>struct timespec</c>.</summary>
    public struct Time
    {
        public nint Seconds;
        public nint Nanoseconds;
    }

    /// <summary>Size of <c>struct epoll_event</c>: packed on x86-64 only.</summary>
    public static int EventSize { get; } = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;

    /// <summary>Offset of the user data in <c>struct epoll_event</c>.</summary>
    public static int EventDataOffset { get; } = EventSize - 8;

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    public static partial int EpollCreate(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    public static unsafe partial int EpollControl(SafeFileHandle epoll, int operation, int descriptor, byte* epollEvent);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    public static unsafe partial int EpollWait(SafeFileHandle epoll, byte* events, int capacity, int milliseconds);

    [LibraryImport("libc", EntryPoint = "ppoll", SetLastError = true)]
    public static unsafe partial int Poll(Polled* descriptors, nuint count, Time* atMost, nint signals);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    public static partial int EventDescriptor(uint initial, int flags);

    // No SetLastError: these two run for every message, so the caller reads errno directly, and only on failure.
    [LibraryImport("libc", EntryPoint = "recv")]
    public static unsafe partial nint Receive(int descriptor, byte* buffer, nuint length, int flags);

    [LibraryImport("libc", EntryPoint = "send")]
    public static unsafe partial nint Send(int descriptor, byte* buffer, nuint length, int flags);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    public static unsafe partial nint Read(SafeFileHandle descriptor, byte* buffer, nuint length);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    public static unsafe partial nint Write(SafeFileHandle descriptor, byte* buffer, nuint length);

    /// <summary>Whether a signal interrupted the last call, so that it should be retried.</summary>
    public static bool LastWasInterrupted => Marshal.GetLastPInvokeError() == Interrupted;

    /// <summary>Maps an errno to the equivalent portable code.</summary>
    public static SocketError ToSocketError(int errno) => errno switch
    {
        Interrupted => SocketError.Interrupted,
        Again => SocketError.WouldBlock,
        BrokenPipe or ConnectionReset => SocketError.ConnectionReset,
        TimedOut => SocketError.TimedOut,
        _ => SocketError.SocketError,
    };
}
