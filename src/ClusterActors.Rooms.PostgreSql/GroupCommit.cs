using System.Threading.Channels;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>Runs the statements that are waiting as one transaction, so that many rooms share a round trip and a sync. Thread-safe.</summary>
internal sealed class GroupCommit : IDisposable
{
    private sealed record Statement(RoomKey Room, string Sql, Action<NpgsqlParameterCollection> AddParameters, CancellationToken Cancellation)
    {
        public TaskCompletionSource<int> Rows { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    // The second connection sends while the first one waits for its sync. More would only make the groups smaller.
    private const int Connections = 2;
    private const int MaxGroup = 128;
    private const int MaxWaiting = 10_000;

    private readonly Channel<Statement> _waiting = Channel.CreateBounded<Statement>(MaxWaiting);
    private readonly NpgsqlDataSource _source;

    public GroupCommit(NpgsqlDataSource source)
    {
        _source = source;
        for (var connection = 0; connection < Connections; connection++)
            _ = RunAsync();
    }

    /// <summary>Runs a statement that changes only rows of one room.</summary>
    /// <returns>The number of rows that it has changed, once the transaction is committed.</returns>
    public async Task<int> ExecuteAsync(RoomKey room, string sql, Action<NpgsqlParameterCollection> addParameters, CancellationToken cancellation)
    {
        var statement = new Statement(room, sql, addParameters, cancellation);
        await _waiting.Writer.WriteAsync(statement, cancellation).ConfigureAwait(false);
        return await statement.Rows.Task.WaitAsync(cancellation).ConfigureAwait(false);
    }

    public void Dispose() => _waiting.Writer.TryComplete();

    private async Task RunAsync()
    {
        var group = new List<Statement>();
        while (await _waiting.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            while (group.Count < MaxGroup && _waiting.Reader.TryRead(out var statement))
            {
                if (!statement.Cancellation.IsCancellationRequested)
                    group.Add(statement);
            }

            // Transactions that lock rooms in the same order rarely deadlock.
            group.Sort(static (first, second) => string.CompareOrdinal(first.Room.Id, second.Room.Id));
            if (group.Count > 0)
                await CommitAsync(group).ConfigureAwait(false);
            group.Clear();
        }
    }

    private async Task CommitAsync(List<Statement> group)
    {
        try
        {
            await using var batch = _source.CreateBatch();
            foreach (var statement in group)
            {
                var command = new NpgsqlBatchCommand(statement.Sql);
                statement.AddParameters(command.Parameters);
                batch.BatchCommands.Add(command);
            }

            await batch.ExecuteNonQueryAsync().ConfigureAwait(false);
            for (var index = 0; index < group.Count; index++)
                group[index].Rows.TrySetResult(batch.BatchCommands[index].RecordsAffected);
        }
        catch (PostgresException failure) when (group.Count > 1 && IsRollback(failure))
        {
            foreach (var statement in group)
                await CommitAsync([statement]).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            foreach (var statement in group)
                statement.Rows.TrySetException(failure);
        }
    }

    /// <summary>Whether one statement may have rolled back all: a data error, a violated constraint or a deadlock.</summary>
    private static bool IsRollback(PostgresException failure) =>
        failure.SqlState is ['2', '2' or '3', ..] or PostgresErrorCodes.DeadlockDetected or PostgresErrorCodes.SerializationFailure;
}
