using System.Globalization;
using System.Text;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Rooms;
using ClusterActors.Rooms.PostgreSql;
using ClusterActors.Rooms.Storage;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace ClusterActors.PostgreSql.Store;

/// <summary>The rooms in the fleet's schema. While they are idle, it answers from the poll and sends no statement of its own.</summary>
internal sealed class DatabaseRoomStore(FleetDatabase database, StorePoller poller, ILogger log)
    : PostgreSqlRoomStore(database.Data, ownsPool: false, schema: null, log), IBuiltInRoomStore
{
    private readonly Task<RoomTables> _tables = Task.FromResult(new RoomTables(database.Schema));

    public Task ProbeAsync(int number, CancellationToken cancellation) =>
        poller.Problem is { } problem ? Task.FromException(Unavailable(problem)) : Task.CompletedTask;

    /// <remarks>It can miss an entry that was added in the last second. The scanners' passes overlap by more than that.</remarks>
    public override Task<IReadOnlyList<AlarmEntry>> ListAlarmsAsync(
        int shard, (long Due, long Token) after, long until, int limit, CancellationToken cancellation) =>
        poller.FirstAlarmOf(shard) > until ? Task.FromResult<IReadOnlyList<AlarmEntry>>([]) : base.ListAlarmsAsync(shard, after, until, limit, cancellation);

    /// <summary>Serves a request of <c>backup import</c> for a key with which an export file names a room or an alarm.</summary>
    /// <returns>Null for any other request.</returns>
    public Task<StoreResponse>? ImportAsync(StoreRequest request)
    {
        var key = Encoding.UTF8.GetString(request.Key.Span);
        if (request.Operation == StoreOperation.Remove && FleetRoomStore.RoomOf(key) is { Type: SegmentRecords.Type } segment)
            return RemoveAsync(segment);
        if (request.Operation is not (StoreOperation.Get or StoreOperation.Put))
            return null;
        return FleetRoomStore.RoomOf(key) is { } room ? ImportAsync(request, room)
            : FleetRoomStore.AlarmOf(key, request.Operation == StoreOperation.Put ? Encoding.UTF8.GetString(request.Value.Span) : "/") is { } alarm ?
                ImportAsync(request, alarm)
            : null;
    }

    protected override Task<string?> ReadServerStartAsync(CancellationToken cancellation) => Task.FromResult(poller.ServerStart);

    protected override Task<RoomTables> OpenAsync(CancellationToken cancellation) =>
        database.OpenAsync(cancellation) is { IsCompletedSuccessfully: false } opening ? TablesAfterAsync(opening) : _tables;

    private static IOException Unavailable(string problem) => new($"PostgreSQL is unavailable: {problem}");

    private static StoreResponse Done(ReadOnlyMemory<byte> value = default, EntryVersion version = default) =>
        new(0, StoreStatus.Done) { Value = value, Version = version };

    private static EntryVersion VersionOf(string version) => new(1, 0, long.Parse(version, CultureInfo.InvariantCulture));

    private async Task<RoomTables> TablesAfterAsync(Task opening)
    {
        await opening.ConfigureAwait(false);
        return await _tables.ConfigureAwait(false);
    }

    private async Task<StoreResponse> RemoveAsync(RoomKey segment) =>
        await ReadVersionAsync(segment, CancellationToken.None).ConfigureAwait(false) is not { } version ? new StoreResponse(0, StoreStatus.NotFound)
        : await SegmentRecords.TryRemoveAsync(this, segment, version, CancellationToken.None).ConfigureAwait(false) ? Done()
        : StoreResponse.Failed(0, StoreStatus.Retry, $"the segment {segment} is being written");

    private async Task<StoreResponse> ImportAsync(StoreRequest request, RoomKey room)
    {
        if (request.Operation == StoreOperation.Get)
        {
            var stored = await ReadAsync(room, CancellationToken.None).ConfigureAwait(false);
            return stored is null ? new StoreResponse(0, StoreStatus.NotFound) : Done(stored.Json, VersionOf(stored.Version));
        }

        var version = request.Condition.IsAbsent ? null : await ReadVersionAsync(room, CancellationToken.None).ConfigureAwait(false);
        if (!request.Condition.Holds(version is null ? null : VersionOf(version)))
            return new StoreResponse(0, StoreStatus.Conflict);
        try
        {
            var lifetime = request.LifetimeMs == 0 ? (TimeSpan?)null : TimeSpan.FromMilliseconds(request.LifetimeMs);
            return await TryWriteAsync(room, request.Value, version, lifetime, CancellationToken.None).ConfigureAwait(false) is not null ? Done()
                : !request.Condition.IsAny ? new StoreResponse(0, StoreStatus.Conflict)
                : StoreResponse.Failed(0, StoreStatus.Retry, $"the room {room} keeps saving its state");
        }
        catch (PostgresException failure) when (failure.SqlState is PostgresErrorCodes.InvalidTextRepresentation or PostgresErrorCodes.CharacterNotInRepertoire)
        {
            return StoreResponse.Failed(0, StoreStatus.Invalid, $"it is not the record of a room: {failure.MessageText}");
        }
    }

    private async Task<StoreResponse> ImportAsync(StoreRequest request, AlarmEntry alarm)
    {
        var next = await base.ListAlarmsAsync(alarm.Shard, (alarm.Due, alarm.Token - 1), alarm.Due, 1, CancellationToken.None).ConfigureAwait(false);
        var room = next is [var found] && found.Token == alarm.Token ? found.Room.ToString() : null;
        if (request.Operation == StoreOperation.Get)
            return room is null ? new StoreResponse(0, StoreStatus.NotFound) : Done(Encoding.UTF8.GetBytes(room));
        if (room is not null && request.Condition.IsAbsent)
            return new StoreResponse(0, StoreStatus.Conflict);
        await AddAlarmAsync(alarm, CancellationToken.None).ConfigureAwait(false);
        return Done();
    }
}
