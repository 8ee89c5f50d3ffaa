using ClusterActors.Actors.Configuration;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Core.Configuration;

/// <summary>Section <c>fleetStore</c>. Replication follows the section <c>backup</c>.</summary>
/// <param name="Partitions">The number of partitions of a new store. Key <c>partitions</c>.</param>
/// <param name="Memory">Bytes of memory for the entries of all partitions together. Key <c>memory</c>.</param>
/// <param name="Timeout">How long a call waits for its partition. Key <c>timeout</c>.</param>
/// <param name="HandOverTimeout">How long a stopping worker waits for its data to move. Key <c>handOverTimeout</c>.</param>
/// <param name="HoldsPartitions">Whether this worker accepts partitions. Key <c>holdPartitions</c>.</param>
internal sealed record FleetStoreSettings(int Partitions, int Memory, TimeSpan Timeout, TimeSpan HandOverTimeout, bool HoldsPartitions)
{
    private static readonly Lazy<FleetStoreSettings> Defaults = new(() => ConfigurationLoader.Load(file: null, []).Settings.FleetStore);

    /// <summary>The values of <c>reference.hocon</c>, for settings that a program has built itself.</summary>
    public static FleetStoreSettings Default => Defaults.Value;

    public static FleetStoreSettings Read(SettingsReader reader) => reader.Complete(new FleetStoreSettings(
        reader.Integer("partitions", 1, FleetPartitions.MaxCount),
        reader.MemorySize("memory", 8 << 20, 1 << 30),
        reader.Time("timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(10)),
        reader.Time("handOverTimeout", TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10)),
        reader.OnOff("holdPartitions")));
}
