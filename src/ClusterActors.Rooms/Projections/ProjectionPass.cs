using System.Text.Json;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Projections;

/// <summary>A delivery of all existing rooms to a projection. The store keeps the last one, so any worker can continue it.</summary>
/// <param name="Version">The <em>floor</em>: the pass delivers no room with a lower version, and later saves get a higher one.</param>
/// <param name="StartedAt">In Unix milliseconds.</param>
internal sealed record ProjectionPass(long Version, long StartedAt)
{
    private const string RecordType = "~projection";
    private const int MaxAttempts = 5;

    /// <summary>The id of the last room that it is done with.</summary>
    public string? After { get; init; }

    public long Delivered { get; init; }

    /// <summary>The rooms that have failed, and that it has left to markers.</summary>
    public long Failed { get; init; }

    /// <summary>In Unix milliseconds; <see langword="null"/> while it lasts.</summary>
    public long? EndedAt { get; init; }

    /// <summary>Whether a worker without the projection has been in the fleet since it began. Another pass follows when the last of them has gone.</summary>
    public bool HasOutsiders { get; init; }

    /// <summary>Returns a version that is higher than another, and near the Unix time in microseconds, so that it also rises when a record is lost.</summary>
    public static long VersionAfter(long version) =>
        Math.Max(version + 1, (TimeProvider.System.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>Returns a new pass in place of the last one.</summary>
    public static ProjectionPass Restarted(ProjectionPass? last, long now) =>
        new(Math.Max((last?.Version ?? 0) + 1, now * TimeSpan.MicrosecondsPerMillisecond), now) { HasOutsiders = last?.HasOutsiders ?? false };

    /// <summary>Returns the pass that the fleet needs.</summary>
    /// <param name="last">The stored one.</param>
    /// <param name="hasOutsiders">Whether a worker lacks the projection now.</param>
    /// <param name="hasWitness">Whether the <see cref="ProjectionIndex.Witness"/> is stored.</param>
    /// <param name="now">The time in Unix milliseconds.</param>
    public static ProjectionPass Needed(ProjectionPass? last, bool hasOutsiders, bool hasWitness, long now) =>
        (last is null || (!hasOutsiders && (last.HasOutsiders || !hasWitness)) ? Restarted(last, now) : last) with { HasOutsiders = hasOutsiders };

    public static async Task<ProjectionPass?> ReadAsync(IRoomStore store, string name, CancellationToken cancellation) =>
        Parse(await store.ReadAsync(new RoomKey(RecordType, name), cancellation).ConfigureAwait(false));

    /// <summary>Changes the stored pass, and returns the result. It writes nothing if that is the same.</summary>
    public static async Task<ProjectionPass?> ChangeAsync(
        IRoomStore store, string name, Func<ProjectionPass?, ProjectionPass?> change, CancellationToken cancellation)
    {
        var key = new RoomKey(RecordType, name);
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var stored = await store.ReadAsync(key, cancellation).ConfigureAwait(false);
            var before = Parse(stored);
            var after = change(before);
            if (after == before)
                return after;
            var json = JsonSerializer.SerializeToUtf8Bytes(after, RoomRelations.Format);
            if (await store.TryWriteAsync(key, json, stored?.Version, lifetime: null, cancellation).ConfigureAwait(false) is not null)
                return after;
        }

        throw new InvalidOperationException($"Other workers keep changing the progress of the projection {name}.");
    }

    // A new pass replaces a damaged record.
    private static ProjectionPass? Parse(StoredRoom? stored)
    {
        try
        {
            return stored is null ? null : JsonSerializer.Deserialize<ProjectionPass>(stored.Json.Span, RoomRelations.Format);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
