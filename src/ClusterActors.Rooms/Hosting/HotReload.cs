using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using ClusterActors.Rooms.Hosting;

[assembly: MetadataUpdateHandler(typeof(HotReload))]

namespace ClusterActors.Rooms.Hosting;

/// <summary>Tells the rooms of this process that <c>dotnet watch</c> or a debugger has changed the running code. Thread-safe.</summary>
internal static class HotReload
{
    private static readonly ConditionalWeakTable<RoomRuntime, object?> Runtimes = [];

    /// <summary>Registers a runtime for as long as it lives. Does nothing in a process whose code cannot change.</summary>
    public static void Track(RoomRuntime runtime)
    {
        if (MetadataUpdater.IsSupported)
            Runtimes.Add(runtime, null);
    }

    /// <summary>
    /// Called by name after .NET has cleared its own caches. Any changed type may be a part of a state, a call or a view, so the list is not used.
    /// </summary>
    public static void UpdateApplication(Type[]? updatedTypes)
    {
        foreach (var (runtime, _) in Runtimes)
            runtime.ReloadCode();
    }
}
