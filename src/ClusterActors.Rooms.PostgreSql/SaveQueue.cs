using ClusterActors.Core.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>
/// Writes the saves that are waiting with one statement, at most once a beat. It declines the saves of a group that the server has rolled
/// back, so that a locked row or an invalid record affects only its own room. Thread-safe.
/// </summary>
/// <remarks>It has no loop. The thread that adds a save or ends a group sends the next group, so a save costs no work item of its own.</remarks>
internal sealed class SaveQueue(ConnectionPool pool, Beat beat, ILogger log)
{
    /// <summary>The largest record that shares a statement, whose parameters the server holds in memory together.</summary>
    private const int MaxRecordBytes = 64 * 1024;

    // The second connection sends while the first one waits for its sync. More would only make the groups smaller.
    private const int Connections = 2;
    private const int MaxGroup = 128;
    private const int MaxWaiting = 10_000;

    private readonly SaveProcedure _procedure = new(pool, log);

    // Guards the beat and the fields below.
    private readonly Lock _lock = new();
    private readonly Queue<PendingSave> _waiting = new();
    private int _inFlight;
    private bool _isHolding;

    public void Add(PendingSave save)
    {
        if (TryEnqueue(save))
            SendNext();
        else
            save.TrySetResult(SaveOutcome.Declined);
    }

    private static async Task<long[]> UpdateAsync(PooledCommand command, List<PendingSave> group)
    {
        PendingSave.AddColumns(command.Add(group[0].Tables.UpdateMany), group);
        await using var rows = await command.ExecuteReaderAsync().ConfigureAwait(false);
        if (await rows.ReadAsync().ConfigureAwait(false) && rows.GetBoolean(0))
            throw command.ReadOnly();
        await rows.NextResultAsync().ConfigureAwait(false);
        List<long> written = [];
        while (await rows.ReadAsync().ConfigureAwait(false))
            written.Add(rows.GetInt64(0));

        // This waits for the commit.
        await rows.NextResultAsync().ConfigureAwait(false);
        return [.. written];
    }

    private static async Task<long[]> CallAsync(PooledCommand command, List<PendingSave> group)
    {
        command.Parameters.Add(new NpgsqlParameter<string> { TypedValue = group[0].Tables.Schema });
        PendingSave.AddColumns(command.Parameters, group);
        await using var row = await command.ExecuteReaderAsync().ConfigureAwait(false);
        await row.ReadAsync().ConfigureAwait(false);
        return row.GetFieldValue<long[]>(0);
    }

    private bool TryEnqueue(PendingSave save)
    {
        lock (_lock)
        {
            if (save.Json.Length > MaxRecordBytes || _waiting.Count >= MaxWaiting)
                return false;
            _waiting.Enqueue(save);
            return true;
        }
    }

    private void SendNext()
    {
        TimeSpan hold;
        while (TakeGroup(out hold) is { } group)
            _ = SendAsync(group);
        if (hold > TimeSpan.Zero)
            _ = HoldAsync(hold);
    }

    /// <summary>Returns the saves to send now, if any.</summary>
    /// <param name="hold">How long the caller must wait before it ends the hold; zero if it has not begun one.</param>
    private List<PendingSave>? TakeGroup(out TimeSpan hold)
    {
        hold = TimeSpan.Zero;
        lock (_lock)
        {
            if (_isHolding || _inFlight == Connections || _waiting.Count == 0)
                return null;

            // A full group gains nothing from a hold.
            hold = _waiting.Count < MaxGroup ? beat.Hold() : TimeSpan.Zero;
            _isHolding = hold > TimeSpan.Zero;
            if (_isHolding)
                return null;
            var group = new List<PendingSave>(Math.Min(_waiting.Count, MaxGroup));
            while (group.Count < MaxGroup && _waiting.TryDequeue(out var save))
            {
                if (!save.Task.IsCompleted)
                    group.Add(save);
            }

            if (group.Count == 0)
                return null;
            beat.Note(group.Count);
            _inFlight++;
            return group;
        }
    }

    private async Task HoldAsync(TimeSpan hold)
    {
        await Task.Delay(hold).ConfigureAwait(false);
        lock (_lock)
            _isHolding = false;
        SendNext();
    }

    private async Task SendAsync(List<PendingSave> group)
    {
        var tables = group[0].Tables;
        var calls = _procedure.IsCallable(tables);
        long[]? written = null;
        Exception? failure = null;
        try
        {
            await using var command = calls
                ? new PooledCommand(pool, tables.CallSave, setsIsolation: false, setsPlanner: false)
                : pool.CreateCommand(StatementQueue.BeginWrites);
            written = await (calls ? CallAsync(command, group) : UpdateAsync(command, group)).ConfigureAwait(false);
        }
        catch (PostgresException rollback) when (calls ? SaveProcedure.ConcernsOneSave(rollback) : StatementQueue.ConcernsOneStatement(rollback))
        {
            if (calls)
                _procedure.NoteFailure(tables, rollback);
        }
        catch (Exception unknown)
        {
            pool.NoteFailure(failure = unknown);
        }

        lock (_lock)
            _inFlight--;
        SendNext();
        foreach (var save in group)
        {
            if (failure is not null)
                save.TrySetException(failure);
            else
                save.TrySetResult(written is null ? SaveOutcome.Declined : written.Contains(save.Version) ? SaveOutcome.Written : SaveOutcome.Conflict);
        }
    }
}
