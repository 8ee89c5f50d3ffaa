using System.Text.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Projections;

/// <summary>The stored record of the highest version that a projection has received. Later saves and passes get a higher one.</summary>
/// <remarks>
/// Versions follow the time, so this matters only after a clock was set back. A row then has a version from the future, and the record of its
/// room may have expired or been restored. It is not part of the <see cref="ProjectionPass"/>, because all workers write it.
/// </remarks>
internal sealed record HighestVersion(long Version)
{
    /// <returns>The version, which is 0 if the record is missing or damaged, and the record's own version for <see cref="TryWriteAsync"/>.</returns>
    public static async Task<(long Version, string? Expected)> ReadAsync(IRoomStore store, string name, CancellationToken cancellation)
    {
        var stored = await store.ReadAsync(KeyOf(name), cancellation).ConfigureAwait(false);
        return (ProjectionPass.Parse<HighestVersion>(stored)?.Version ?? 0, stored?.Version);
    }

    /// <returns>False if another worker has written since the read.</returns>
    public static async Task<bool> TryWriteAsync(IRoomStore store, string name, long version, string? expected, CancellationToken cancellation)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(new HighestVersion(version), RoomRelations.Format);
        return await store.TryWriteAsync(KeyOf(name), json, expected, lifetime: null, cancellation).ConfigureAwait(false) is not null;
    }

    private static RoomKey KeyOf(string name) => new(ProjectionPass.RecordType, $"{name}/highest");
}
