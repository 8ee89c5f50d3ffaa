using System.Globalization;
using System.Text;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Store.Files;

namespace ClusterActors.Replication.Replicas;

/// <summary>
/// The length of the lease that a worker's replicas grant (rule B5). A primary counts with its own <c>authority.lease</c>, which differs
/// during a rolling change of that setting. The replicas therefore grant the longest lease that any worker has named, and a file keeps
/// it for the next start. Thread-safe.
/// </summary>
/// <param name="own">This worker's <c>authority.lease</c>.</param>
/// <param name="path">The path of the file.</param>
/// <param name="log">Receives failures of the file.</param>
internal sealed class ReplicaLease(TimeSpan own, string path, ILoggingAdapter log)
{
    public const string FileName = "replica-lease";

    private const int MaxFileBytes = 64;

    private static readonly long MaxTicks = LeadershipLimits.MaxLease.Ticks;

    private readonly DurableFile _file = new(path, MaxFileBytes);
    private readonly Dictionary<string, TimeSpan> _longer = [];
    private readonly Lock _namesLock = new();
    private readonly Lock _fileLock = new();
    private long _wantedTicks = own.Ticks;
    private long _storedTicks;
    private bool _isLoaded;
    private TimeSpan? _shorterSince;
    private TimeSpan _retryAt = TimeSpan.MinValue;

    /// <summary>This worker's <c>authority.lease</c>.</summary>
    public TimeSpan Own => own;

    /// <summary>Records the lease of the worker at the other end of a new link. It replaces that of the worker's earlier run.</summary>
    public void Note(string node, TimeSpan lease)
    {
        lock (_namesLock)
        {
            if (lease > own)
                _longer[node] = lease;
            else
                _longer.Remove(node);
            Volatile.Write(ref _wantedTicks, _longer.Values.Append(own).Max().Ticks);
        }
    }

    /// <summary>Returns the longest lease that a replica may have granted before it was opened. It may block on the disk.</summary>
    public TimeSpan Outstanding()
    {
        lock (_fileLock)
        {
            Load();
            return TimeSpan.FromTicks(Math.Max(_storedTicks, Volatile.Read(ref _wantedTicks)));
        }
    }

    /// <summary>Returns the lease to grant now. It blocks on the disk when the length has changed.</summary>
    public TimeSpan Grant(TimeSpan now)
    {
        var wanted = Volatile.Read(ref _wantedTicks);
        if (wanted != Volatile.Read(ref _storedTicks) || _shorterSince.HasValue)
            Store(now);
        return TimeSpan.FromTicks(wanted);
    }

    private void Store(TimeSpan now)
    {
        lock (_fileLock)
        {
            Load();
            var wanted = TimeSpan.FromTicks(Volatile.Read(ref _wantedTicks));
            var stored = TimeSpan.FromTicks(_storedTicks);

            // The file keeps a longer lease until the last grant of that length has run out.
            _shorterSince = wanted < stored ? _shorterSince ?? now : null;
            if (wanted == stored || now - _shorterSince < stored || now < _retryAt)
                return;
            try
            {
                _file.Write(Encoding.ASCII.GetBytes(Math.Ceiling(wanted.TotalMilliseconds).ToString(CultureInfo.InvariantCulture)));
                Volatile.Write(ref _storedTicks, wanted.Ticks);
                _shorterSince = null;
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                _retryAt = now + TimeSpan.FromMinutes(1);
                log.Warning("{File} cannot be written: {Problem}. Do not change authority.lease until it can", path, failure.Message);
            }
        }
    }

    private void Load()
    {
        if (_isLoaded)
            return;
        _isLoaded = true;
        try
        {
            if (_file.Read() is { } bytes)
                Volatile.Write(ref _storedTicks, Math.Min(uint.Parse(bytes, CultureInfo.InvariantCulture) * TimeSpan.TicksPerMillisecond, MaxTicks));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException or FormatException or OverflowException)
        {
            log.Warning("{File} cannot be read: {Problem}. The replicas assume that authority.lease has not changed", path, failure.Message);
        }
    }
}
