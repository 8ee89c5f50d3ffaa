using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Storage;

/// <summary>Reads one table of a room that may be running, without starting it.</summary>
/// <param name="room">The room.</param>
/// <param name="read">Reads a record of the store, within a time limit.</param>
internal sealed class TableScan(RoomKey room, Func<RoomKey, Task<StoredRoom?>> read)
{
    /// <summary>Returns the rows after a key, in their order. If the room merges its runs meanwhile, it continues with the newer rows.</summary>
    /// <param name="table">The name of the table.</param>
    /// <param name="after">The key; empty for all rows.</param>
    /// <exception cref="InvalidDataException">A segment is missing or damaged.</exception>
    public async IAsyncEnumerable<StoredRow> ReadAsync(string table, string after = "")
    {
        for (var log = await ReadLogAsync().ConfigureAwait(false); log?.Sizes.ContainsKey(table) == true;)
        {
            var rows = new StoredRows(room, read).ReadAsync(log, table, after).GetAsyncEnumerator();
            await using var _ = rows.ConfigureAwait(false);
            while (await MoveNextAsync(log).ConfigureAwait(false))
            {
                after = rows.Current.Key;
                yield return rows.Current;
            }

            // At the end, it replaces the log with the one in which to continue, if any.
            async ValueTask<bool> MoveNextAsync(TableLog present)
            {
                try
                {
                    if (await rows.MoveNextAsync().ConfigureAwait(false))
                        return true;
                    log = null;
                }
                catch (InvalidDataException)
                {
                    log = await ReadLogAsync().ConfigureAwait(false);
                    if (log is not null && !present.Runs.ExceptBy(log.Runs.Select(run => run.Id), run => run.Id).Any())
                        throw;
                }

                return false;
            }
        }
    }

    private async Task<TableLog?> ReadLogAsync() =>
        await read(room).ConfigureAwait(false) is { } stored ? RoomRecordJson.Read(stored.Json, out _).Tables : null;
}
