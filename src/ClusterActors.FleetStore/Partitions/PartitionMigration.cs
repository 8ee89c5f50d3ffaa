using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// Moves stores that have a directory of their own, as the partitions of version 0.7 do, into the engine. A directory is removed
/// only when its store is durable there, so a crash repeats at most that store. It runs before any store is served.
/// </summary>
/// <param name="engine">The engine.</param>
/// <param name="reserveBytes">The setting <c>store.reserve</c>.</param>
/// <param name="log">Receives the progress.</param>
internal sealed class PartitionMigration(StoreEngine engine, long reserveBytes, ILoggingAdapter log)
{
    /// <summary>Moves one store, if its directory exists.</summary>
    /// <exception cref="StoreBrokenException">The store is damaged. Nothing was changed.</exception>
    /// <exception cref="IOException">A disk operation failed, or the disk has too little space. The directory is unchanged.</exception>
    public void Move(DirectoryPlace source)
    {
        var target = engine.PlaceOf(Path.GetFileName(source.Directory));
        using (var disk = source.Open(log))
        {
            if (disk is null)
                return;
            if (!IsSame(disk, target))
                Copy(disk, target);
        }

        DirectoryMove.Remove(source.Directory);
    }

    private bool IsSame(StoreDisk disk, EnginePlace target) =>
        engine.Find(target.Name) is { } store && StoreFile.Parse(store.Log.Metadata) == disk.File && store.Log.Index.Last == disk.Log.Index.Last;

    private void Copy(StoreDisk disk, EnginePlace target)
    {
        var bytes = new DirectoryInfo(disk.Place.Directory).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        var needed = bytes + (reserveBytes / 2);
        if (engine.Options.FreeBytes() is var free && free < needed)
            throw new IOException($"moving {disk.Place.Directory} into the storage engine needs {needed} free bytes, but the disk has {free}. Free some space");
        if (target.Exists)
            log.Error("{Directory} replaces another store of that name, which is moved to {Aside}", disk.Place.Directory, target.SetAside());
        try
        {
            using var view = disk.Entries.OpenView();
            using var incoming = target.Receive();
            incoming.Copy(view, disk.Log.After(view.Applied.Sequence));
            incoming.Complete(disk.File).Dispose();
        }
        catch (Exception damage) when (damage is EntriesDamagedException or LogDamagedException)
        {
            throw new StoreBrokenException(damage.Message);
        }

        log.Info("Moved {Directory} into the storage engine", disk.Place.Directory);
    }
}
