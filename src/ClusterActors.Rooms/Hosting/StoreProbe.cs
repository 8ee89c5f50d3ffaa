using System.Text.Json;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Hosting;

/// <summary>Finds out which store this worker has, and keeps checking that it can be reached.</summary>
/// <remarks>The identity of a store is a random id in a record that the first worker creates. The fleet store needs none.</remarks>
internal sealed class StoreProbe(RoomContext context, bool isAlone)
{
    private sealed record Probed(string? StoreId, Exception? Failure);

    private const int ProbesPerTolerance = 5;

    // No registered type can have this name.
    private static readonly RoomKey Identity = new("$store", "identity");
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    // The fleet store first replies when enough workers have started and have elected a leader.
    private static readonly TimeSpan StartTolerance = TimeSpan.FromMinutes(1);

    // Longer than a failover of the store, and short enough that the waiting calls still succeed on another worker.
    private readonly TimeSpan _tolerance = TimeSpan.FromSeconds(Math.Clamp(context.Options.CallTimeout.TotalSeconds / 3, 1, 10));
    private long _reachedAt = context.Clock.Timestamp;
    private int _probes;
    private bool _hasReached;

    public TimeSpan Interval => _tolerance / ProbesPerTolerance;

    /// <summary>Probes once, and updates the <see cref="HostingState"/>. Calls must not overlap.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var writes = context.Hosting.State is { StoreId: null } or { Outage: not null };
        var probed = await ProbeAsync(_probes++, writes).ConfigureAwait(false);
        if (!stopping.IsCancellationRequested)
            OnProbed(probed);
    }

    /// <param name="store">The store.</param>
    /// <param name="writes">Whether to write the record back, which shows that this worker may write.</param>
    /// <param name="cancellation">Stops waiting.</param>
    private static async Task<string> IdentifyAsync(IRoomStore store, bool writes, CancellationToken cancellation)
    {
        while (true)
        {
            var stored = await store.ReadAsync(Identity, cancellation).ConfigureAwait(false);
            var json = stored?.Json ?? JsonSerializer.SerializeToUtf8Bytes(new { id = Guid.NewGuid() });
            var version = stored is null || writes
                ? await store.TryWriteAsync(Identity, json, stored?.Version, null, cancellation).ConfigureAwait(false)
                : null;
            if (stored is not null || version is not null)
                return JsonElement.Parse(json.Span).GetProperty("id").ToString();
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private void OnProbed(Probed probed)
    {
        if (probed.StoreId is { } id)
        {
            _reachedAt = context.Clock.Timestamp;
            _hasReached = true;
            context.Hosting.Change(state => state.Reached(id, isAlone));
        }
        else if (context.Hosting.State.StoreId is null || context.Clock.Since(_reachedAt) >= ToleranceFor(probed.Failure))
        {
            var cause = probed.Failure is OperationCanceledException ? $"no reply within {ProbeTimeout.TotalSeconds} s" : probed.Failure!.Message;
            context.Hosting.Change(state => state with { Outage = $"this worker cannot use the store of its rooms: {cause}" });
        }
    }

    private TimeSpan ToleranceFor(Exception? failure) =>
        !_hasReached && failure is OperationCanceledException && context.Node.Store is FleetRoomStore ? StartTolerance : _tolerance;

    private async Task<Probed> ProbeAsync(int number, bool writes)
    {
        using var timeout = context.Clock.NewTimeout(ProbeTimeout);
        var store = context.Node.Store;
        try
        {
            if (store is not IBuiltInRoomStore builtIn)
                return new Probed(await IdentifyAsync(store, writes, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false), null);
            await builtIn.ProbeAsync(number, timeout.Token).ConfigureAwait(false);
            return new Probed(RoomHosting.FleetStore, null);
        }
        catch (Exception failure)
        {
            return new Probed(null, failure);
        }
    }
}
