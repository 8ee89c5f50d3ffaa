using ClusterActors.Actors;
using ClusterActors.Core.Configuration;
using ClusterActors.PostgreSql.Admission;
using ClusterActors.Rooms.PostgreSql;
using Npgsql;

namespace ClusterActors.PostgreSql;

/// <summary>A node's connections to the fleet's database. Nothing may be left in a session, because PgBouncer shares them. Thread-safe.</summary>
/// <remarks>
/// After a timeout Npgsql asks the server to cancel the command, and that request can wait for a frozen server too. A caller with a
/// deadline therefore also limits its wait with <see cref="Task.WaitAsync(TimeSpan)"/>.
/// </remarks>
internal sealed class FleetDatabase : IDisposable
{
    private readonly string _name;
    private Lazy<Task>? _opened;

    /// <param name="settings">The node's settings.</param>
    /// <param name="hosts">The database, if it is not simply that of the connection string. This object disposes of it.</param>
    /// <exception cref="StartupException">The connection string is invalid.</exception>
    public FleetDatabase(PostgreSqlSettings settings, DatabaseHosts? hosts = null)
    {
        hosts ??= new DatabaseHosts(ConnectionDefaults.Parse(settings.ConnectionString)
            ?? throw new StartupException($"postgreSql.connectionString: {ConnectionDefaults.InvalidConnectionString}"));
        _name = settings.Schema;
        Schema = $"\"{settings.Schema.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
        Data = new ConnectionPool(hosts, settings.MaxConnections - 1);
        Control = new ConnectionPool(hosts, 1) { Sibling = Data };
        Data.Sibling = Control;
    }

    /// <summary>The fleet's schema, quoted as an identifier.</summary>
    public string Schema { get; }

    /// <summary>The number of the schema's last migration, as <see cref="OpenAsync"/> has left it; 0 before that.</summary>
    public int Revision { get; private set; }

    /// <summary>The pool of the fleet store and the rooms.</summary>
    public ConnectionPool Data { get; }

    /// <summary>One connection for the lease and the heartbeats, so that no load can delay them.</summary>
    public ConnectionPool Control { get; }

    /// <summary>Keeps this node out of another application's schema; null on a standalone node, which lists itself nowhere.</summary>
    public FleetAdmission? Admission { get; init; }

    /// <summary>Whether the last poll has found that transactions are <c>read committed</c> by default.</summary>
    public bool IsReadCommitted { get; set; }

    /// <summary>
    /// Creates a statement that an idle node repeats. It sets the isolation level only if the default differs, which halves the statements
    /// of an idle fleet. After a change of the default, it can fail to serialize until the next poll.
    /// </summary>
    public PooledCommand CreateRepeated(ConnectionPool pool, string sql) => new(pool, sql, setsIsolation: !IsReadCommitted);

    /// <summary>Waits until the schema and its tables exist, and creates or migrates them. After a failure, the next call tries again.</summary>
    /// <exception cref="NpgsqlException">The database cannot be reached.</exception>
    /// <exception cref="InvalidOperationException">The role lacks a grant, or may not create what is missing.</exception>
    /// <exception cref="StartupException">Another application is running on the schema.</exception>
    public Task OpenAsync(CancellationToken cancellation)
    {
        if (Volatile.Read(ref _opened) is var last && last?.Value is null or { IsCompleted: true, IsCompletedSuccessfully: false })
            Interlocked.CompareExchange(ref _opened, new(CreateAsync), last);
        return Volatile.Read(ref _opened)!.Value.WaitAsync(cancellation);
    }

    public void Dispose()
    {
        Data.Dispose();
        Control.Dispose();
        Data.Hosts.Dispose();
    }

    private async Task CreateAsync()
    {
        Data.Hosts.LeaveTraces();
        await using (var connection = await Data.OpenConnectionAsync().ConfigureAwait(false))
        {
            await FleetSchema.Grants.CheckAsync(connection, Schema).ConfigureAwait(false);
            await StoreFunction.BindAsync(Data, _name).ConfigureAwait(false);
            Revision = await FleetSchema.MigrateAsync(connection, Schema).ConfigureAwait(false);
        }

        if (Admission is not null)
            await Admission.EnterAsync(this, CancellationToken.None).ConfigureAwait(false);
    }
}
