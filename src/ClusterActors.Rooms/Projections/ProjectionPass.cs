using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Projections;

/// <summary>A delivery of all existing rooms to a projection. The store keeps the last one, so any worker can continue it.</summary>
/// <param name="Version">The <em>floor</em>: the pass delivers no room with a lower version, and later saves get a higher one.</param>
/// <param name="StartedAt">In Unix milliseconds.</param>
internal sealed record ProjectionPass(long Version, long StartedAt)
{
    public const string RecordType = "~projection";

    private const int MaxAttempts = 5;

    // While the versions are ahead of the clock, each save adds 1. This exceeds the saves that the stored highest version does not cover yet.
    private const long MarginAheadOfClock = 60_000_000;

    /// <summary>The id of the last room that it is done with.</summary>
    public string? After { get; init; }

    public long Delivered { get; init; }

    /// <summary>The rooms that have failed, and that it has left to markers.</summary>
    public long Failed { get; init; }

    /// <summary>In Unix milliseconds; <see langword="null"/> while it lasts.</summary>
    public long? EndedAt { get; init; }

    /// <summary>Whether a worker without the projection has been in the fleet since it began. Another pass follows when the last of them has gone.</summary>
    public bool HasOutsiders { get; init; }

    public RowRemoval Removal { get; init; }

    /// <summary>Whether version 0.17 has noticed a rollback, and has kept the rows of the rooms that were deleted during it.</summary>
    public bool FollowsRollback { get; init; }

    /// <summary>Whether only its failed rooms keep it from removing rows.</summary>
    [JsonIgnore]
    public bool AwaitsFailedRooms => Removal == RowRemoval.Waiting && !HasOutsiders;

    /// <summary>Whether it has yet to remove rows, or leaves that to the next pass.</summary>
    [JsonIgnore]
    public bool OwesRemoval => Removal == RowRemoval.Waiting || (Removal == RowRemoval.Due && EndedAt is null);

    /// <summary>Returns a version that is higher than another, and near the Unix time in microseconds, so that it also rises when a record is lost.</summary>
    public static long VersionAfter(long version, DateTimeOffset now) =>
        Math.Max(version + 1, (now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond);

    /// <summary>Returns a new pass in place of the last one, as an operator orders it.</summary>
    /// <param name="last">The stored one.</param>
    /// <param name="highest">The <see cref="HighestVersion"/>.</param>
    /// <param name="now">The time in Unix milliseconds.</param>
    public static ProjectionPass Restarted(ProjectionPass? last, long highest, long now)
    {
        var used = Math.Max(last?.Version ?? 0, highest);
        var isAhead = used > (now + Tolerances.ClockSkew) * TimeSpan.MicrosecondsPerMillisecond;
        var version = Math.Max(used + (isAhead ? MarginAheadOfClock : 1), now * TimeSpan.MicrosecondsPerMillisecond);
        return new(version, now) { HasOutsiders = last?.HasOutsiders ?? false };
    }

    /// <summary>Returns the pass that the fleet needs. It removes rows unless it is part of the projection's first rollout.</summary>
    /// <param name="last">The stored one.</param>
    /// <param name="hasOutsiders">Whether a worker lacks the projection now.</param>
    /// <param name="hasCanary">Whether the <see cref="ProjectionIndex.Canary"/> is stored.</param>
    /// <param name="highest">The <see cref="HighestVersion"/>.</param>
    /// <param name="now">The time in Unix milliseconds.</param>
    public static ProjectionPass Needed(ProjectionPass? last, bool hasOutsiders, bool hasCanary, long highest, long now)
    {
        if (last is not null && (hasOutsiders || (last is { HasOutsiders: false, FollowsRollback: false } && hasCanary)))
            return last with { HasOutsiders = hasOutsiders };
        var next = Restarted(last, highest, now) with { HasOutsiders = hasOutsiders };

        // A pass that is still forbidden has not ended with the projection on all workers, so its rollout goes on.
        var isFirstRollout = last is null or { Removal: RowRemoval.Forbidden, FollowsRollback: false };
        return isFirstRollout ? next with { Removal = RowRemoval.Forbidden } : next;
    }

    public static async Task<ProjectionPass?> ReadAsync(IRoomStore store, string name, CancellationToken cancellation) =>
        Parse<ProjectionPass>(await store.ReadAsync(new RoomKey(RecordType, name), cancellation).ConfigureAwait(false));

    /// <summary>Changes the stored pass, and returns the result. It writes nothing if that is the same.</summary>
    public static async Task<ProjectionPass?> ChangeAsync(
        IRoomStore store, string name, Func<ProjectionPass?, ProjectionPass?> change, CancellationToken cancellation)
    {
        var key = new RoomKey(RecordType, name);
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var stored = await store.ReadAsync(key, cancellation).ConfigureAwait(false);
            var before = Parse<ProjectionPass>(stored);
            var after = change(before);
            if (after == before)
                return after;
            var json = JsonSerializer.SerializeToUtf8Bytes(after, RoomRelations.Format);
            if (await store.TryWriteAsync(key, json, stored?.Version, lifetime: null, cancellation).ConfigureAwait(false) is not null)
                return after;
        }

        throw new InvalidOperationException($"Other workers keep changing the progress of the projection {name}.");
    }

    /// <summary>Reads a record of the <see cref="RecordType"/>. A damaged one counts as missing, and is replaced.</summary>
    public static T? Parse<T>(StoredRoom? stored)
        where T : class
    {
        try
        {
            return stored is null ? null : JsonSerializer.Deserialize<T>(stored.Json.Span, RoomRelations.Format);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the pass at its beginning again, with the same version.</summary>
    public ProjectionPass Repeated(long now) => new(Version, now);
}
