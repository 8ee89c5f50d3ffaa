using System.Runtime.InteropServices;
using ClusterActors.Store.Files;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Store.Log;

/// <summary>An <see cref="ILogFile"/> in the file system.</summary>
internal sealed partial class LogFile(string path, SafeFileHandle handle) : ILogFile
{
    private const int Interrupted = 4;
    private const int DontNeed = 4;

    private TailWriter? _tail;

    // Whether there are unsynced writes other than those buffered in the tail.
    private bool _isUnsynced = true;

    public long Length
    {
        get
        {
            try
            {
                return RandomAccess.GetLength(handle);
            }
            catch (IOException failure)
            {
                throw new LogFailedException("read", path, failure);
            }
        }
    }

    public int Read(Span<byte> bytes, long offset)
    {
        try
        {
            var read = 0;
            while (read < bytes.Length && RandomAccess.Read(handle, bytes[read..], offset + read) is > 0 and var more)
                read += more;
            return read;
        }
        catch (Exception failure) when (LogDisk.IsRefusal(failure))
        {
            throw new LogFailedException("read", path, failure);
        }
    }

    public void Write(ReadOnlySpan<byte> bytes, long offset)
    {
        _isUnsynced = true;
        try
        {
            RandomAccess.Write(handle, bytes, offset);
        }
        catch (Exception failure) when (LogDisk.IsRefusal(failure))
        {
            throw new LogFailedException("write", path, failure);
        }
    }

    public void Append(ReadOnlySpan<byte> bytes, long offset)
    {
        try
        {
            _tail ??= new TailWriter(handle, Length);
            _tail.Append(bytes, offset);
        }
        catch (Exception failure) when (LogDisk.IsRefusal(failure))
        {
            throw new LogFailedException("write", path, failure);
        }
    }

    public void Flush()
    {
        try
        {
            _isUnsynced |= _tail?.Flush() == true;
        }
        catch (Exception failure) when (LogDisk.IsRefusal(failure))
        {
            throw new LogFailedException("write", path, failure);
        }
    }

    public void Sync()
    {
        if (!_isUnsynced && TryFlushDurably())
            return;
        Flush();
        try
        {
            if (OperatingSystem.IsLinux())
                SyncData();
            else
                FileSync.Sync(handle, path);
            _isUnsynced = false;
        }
        catch (Exception failure) when (LogDisk.IsRefusal(failure))
        {
            throw new LogSyncException(path, failure);
        }
    }

    public void Dispose()
    {
        try
        {
            Flush();
        }
        catch (LogFailedException)
        {
            // These bytes were never reported as durable.
        }

        _tail?.Dispose();
        handle.Dispose();
    }

    // Writes and syncs with one system call, which covers only its own bytes.
    private bool TryFlushDurably()
    {
        try
        {
            return _tail?.TryFlushDurably() == true;
        }
        catch (Exception failure) when (LogDisk.IsRefusal(failure))
        {
            throw new LogSyncException(path, failure);
        }
    }

    // fdatasync avoids the second write that fsync makes for the file's timestamps.
    private void SyncData()
    {
        while (DataSync(handle) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error == Interrupted)
                continue;

            // Linux keeps the pages that it could not write, as clean ones. The next opening must read what the disk has.
            _ = Advise(handle, 0, 0, DontNeed);
            throw new IOException(new Win32Exception(error).Message);
        }
    }

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle descriptor, nint offset, nint length, int advice);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int DataSync(SafeFileHandle descriptor);
}
