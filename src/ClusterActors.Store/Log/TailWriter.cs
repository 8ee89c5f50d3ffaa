using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Store.Log;

/// <summary>
/// Writes the end of a log file. Appends are buffered and written with one call in whole blocks, with direct I/O where
/// possible. A sync then has no dirty pages to find and write back, which takes a quarter of its time and a third of its CPU
/// time.
/// </summary>
/// <remarks>
/// The first write to preallocated space updates file system metadata, and a sync waits for that. Writing zeros ahead
/// spreads this cost over many batches.
/// </remarks>
/// <param name="file">The regular handle of the file, which has only zeros after its data.</param>
/// <param name="size">The length of the file.</param>
internal sealed partial class TailWriter(SafeFileHandle file, long size) : IDisposable
{
    private const int Block = 4096;
    private const int FirstBytes = 16 * Block;
    private const int MaxRetainedBytes = 256 * Block;
    private const int ZerosAhead = 64 * Block;
    private const int Interrupted = 4;
    private const int InvalidArgument = 22;
    private const int NoSuchCall = 38;
    private const int NotSupported = 95;

    // RWF_DSYNC of pwritev2(2): returns when the bytes are on the disk.
    private const int DataSync = 2;

    // struct iovec
    private unsafe struct Part
    {
        public byte* Start;
        public nuint Length;
    }

    private static readonly Memory<byte> Zeros = Blocks(ZerosAhead);

    private SafeFileHandle _target = OpenDirect(file) ?? file;
    private Memory<byte> _bytes = Blocks(FirstBytes);

    // The block-aligned file offset of the buffer, the bytes in the buffer, and how many of them are written.
    private long _start;
    private int _count;
    private int _written;
    private long _zeroedTo;
    private bool _writesDurably = OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "pwritev2", out _);
    private bool _isBroken;

    /// <summary>Buffers bytes. An offset that does not continue the previous append starts a new tail.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Append(ReadOnlySpan<byte> bytes, long offset)
    {
        if (offset != _start + _count)
            Begin(offset);
        if (_bytes.Length - _count < bytes.Length)
            Grow(_count + bytes.Length);
        bytes.CopyTo(_bytes.Span[_count..]);
        _count += bytes.Length;
    }

    /// <summary>Passes buffered bytes to the operating system. Returns whether there were any.</summary>
    /// <exception cref="IOException">The write failed. Nothing more is written.</exception>
    public bool Flush() => Flush(durably: false);

    /// <summary>
    /// Writes and syncs buffered bytes with one call. Returns false if that is unsupported and a sync is still needed.
    /// </summary>
    /// <exception cref="IOException">The write failed. Nothing more is written.</exception>
    public bool TryFlushDurably()
    {
        if (!_writesDurably || _target == file || _isBroken || _start + RoundUp(_count) > size)
            return false;
        Flush(durably: true);
        return _writesDurably;
    }

    private bool Flush(bool durably)
    {
        if (_written == _count || _isBroken)
            return false;
        _isBroken = true;
        var length = RoundUp(_count);
        if (_start + length <= size)
        {
            _bytes.Span[_count..length].Clear();
            if (durably)
                WriteDurably(_bytes.Span[..length], _start);
            else
                Write(_bytes.Span[..length], _start);
            WriteAhead(_start + length);
        }
        else
        {
            // The last block is cut off by the end of the file.
            RandomAccess.Write(file, _bytes.Span[_written.._count], _start + _written);
        }

        _isBroken = false;
        KeepLastBlock();
        return true;
    }

    /// <summary>Closes the direct handle and leaves the file open.</summary>
    public void Dispose()
    {
        if (_target != file)
            _target.Dispose();
    }

    private static int RoundUp(int bytes) => (bytes + Block - 1) / Block * Block;

    private static Memory<byte> Blocks(int bytes)
    {
        var array = GC.AllocateArray<byte>(bytes + Block, pinned: true);
        var skipped = (int)(-Marshal.UnsafeAddrOfPinnedArrayElement(array, 0) & (Block - 1));
        return array.AsMemory(skipped, bytes);
    }

    private static SafeFileHandle? OpenDirect(SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux())
            return null;
        const int ReadWrite = 2;
        const int CloseOnExec = 0x80000;
        var direct = RuntimeInformation.ProcessArchitecture is Architecture.Arm64 or Architecture.Arm ? 0x10000 : 0x4000;

        // Reopen by descriptor, because the file has been renamed since it was created.
        var handle = OpenFile($"/proc/self/fd/{file.DangerousGetHandle()}", ReadWrite | CloseOnExec | direct);
        return handle < 0 ? null : new SafeFileHandle(handle, ownsHandle: true);
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenFile(string path, int flags);

    [LibraryImport("libc", EntryPoint = "pwritev2", SetLastError = true)]
    private static unsafe partial nint WriteWith(SafeFileHandle descriptor, Part* parts, int count, long offset, int flags);

    private void Begin(long offset)
    {
        Flush();
        _start = offset / Block * Block;
        _count = _written = (int)(offset - _start);
        _zeroedTo = 0;
        for (var read = 0; read < _count;)
        {
            var more = RandomAccess.Read(file, _bytes.Span[read.._count], _start + read);
            if (more == 0)
                throw new EndOfStreamException($"the file ends before {offset}");
            read += more;
        }
    }

    private void Grow(int bytes)
    {
        var larger = Blocks(Math.Max(RoundUp(bytes), _bytes.Length * 2));
        _bytes.Span[.._count].CopyTo(larger.Span);
        _bytes = larger;
    }

    private void Write(ReadOnlySpan<byte> blocks, long offset)
    {
        try
        {
            RandomAccess.Write(_target, blocks, offset);
        }
        catch (IOException refused) when (_target != file && refused.HResult == InvalidArgument)
        {
            // Some file systems accept O_DIRECT on open but reject the writes.
            _target.Dispose();
            _target = file;
            RandomAccess.Write(file, blocks, offset);
        }
    }

    private void WriteDurably(Span<byte> blocks, long offset)
    {
        for (var written = 0; written < blocks.Length;)
        {
            var rest = blocks[written..];
            var result = TryWriteDurably(rest, offset + written);
            if (result > 0)
            {
                written += (int)result;
                continue;
            }

            var error = result == 0 ? 0 : Marshal.GetLastPInvokeError();
            if (error == Interrupted)
                continue;
            if (error is not (InvalidArgument or NotSupported or NoSuchCall))
                throw new IOException(result == 0 ? "the disk accepted no bytes" : new Win32Exception(error).Message);
            _writesDurably = false;
            Write(rest, offset + written);
            return;
        }
    }

    private unsafe nint TryWriteDurably(Span<byte> bytes, long offset)
    {
        fixed (byte* start = bytes)
        {
            var part = new Part { Start = start, Length = (nuint)bytes.Length };
            return WriteWith(_target, &part, 1, offset, DataSync);
        }
    }

    private void WriteAhead(long end)
    {
        if (end < _zeroedTo)
            return;
        var count = (int)Math.Min(ZerosAhead, (size - end) / Block * Block);
        if (count > 0)
            Write(Zeros.Span[..count], end);
        _zeroedTo = end + count;
    }

    private void KeepLastBlock()
    {
        var whole = _count / Block * Block;
        var rest = _bytes.Span[whole.._count];
        if (_bytes.Length > MaxRetainedBytes)
            _bytes = Blocks(FirstBytes);
        rest.CopyTo(_bytes.Span);
        _start += whole;
        _count = _written = rest.Length;
    }
}
