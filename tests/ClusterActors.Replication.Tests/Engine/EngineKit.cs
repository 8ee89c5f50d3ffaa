using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Hosting;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Engine;

/// <summary>Engines in temporary directories. The test's thread stands in for the store loop.</summary>
internal sealed class EngineKit(ActorSystem system) : IDisposable
{
    public const int SegmentBytes = 64 * 1024;
    public const int MemoryBytes = 8 << 20;

    public static readonly LogTerm Term = new(1, 1);

    private readonly StoreLoopDispatcher _loop = StoreLoopDispatcher.Register(system);
    private readonly TemporaryFiles _files = new();
    private int _directories;

    public long FreeBytes { get; set; } = long.MaxValue;

    public static StoreMetadata NewMetadata() => StoreFile.New() with { Term = Term, Promised = Term.Ownership };

    /// <summary>Appends and syncs one put per key. The value is the key, padded.</summary>
    public static void Write(StoreDisk disk, IEnumerable<string> keys, bool commits = true, int valueBytes = 0)
    {
        var records = new GroupWriter(Term, disk.Log.Index.Last.Sequence + 1);
        foreach (var key in keys)
            records.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(key.PadRight(valueBytes)), 0);
        disk.Log.Append(records.Finish());
        var last = disk.Log.Sync();
        if (commits)
            disk.ApplyThrough(last);
    }

    /// <summary>Applies the whole log of a store, and returns its keys.</summary>
    public static string[] KeysOf(StorePlace place)
    {
        using var disk = place.Open(NoLogger.Instance)!;
        disk.ApplyThrough(disk.Log.Index.Last.Sequence);
        return [.. disk.Entries.List([], [], int.MaxValue, int.MaxValue, (_, _) => false).Names.Select(name => Encoding.UTF8.GetString(name.Key.Span))];
    }

    public string NewDirectory() => Path.Combine(_files.Root, $"fleet-{++_directories}");

    public StoreEngine Open(string directory, params string[] required) =>
        StoreEngine.Open(
            new EngineOptions(directory, SegmentBytes, MemoryBytes, _loop)
            {
                FreeBytes = () => FreeBytes,
                Required = [.. required.Select(name => new[] { name })],
            },
            NoLogger.Instance);

    /// <summary>Returns a copy of a directory as a power loss leaves it now: with the synced log, and without RocksDB's write buffers.</summary>
    public string LosePower(StoreEngine engine)
    {
        using var idle = new ManualResetEventSlim();
        engine.Offload(idle.Set);
        idle.Wait();
        var (from, copy) = (engine.Options.Directory, NewDirectory());
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories).Where(file => Path.GetFileName(file) != "LOCK"))
        {
            var target = Path.Combine(copy, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        return copy;
    }

    public void Dispose() => _files.Dispose();
}
