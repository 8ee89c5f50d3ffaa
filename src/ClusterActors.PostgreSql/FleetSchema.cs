using System.Data;
using System.Text.RegularExpressions;
using ClusterActors.Rooms.PostgreSql;
using Npgsql;

namespace ClusterActors.PostgreSql;

/// <summary>Creates a fleet's schema from <c>schema.sql</c>.</summary>
internal static partial class FleetSchema
{
    // IF NOT EXISTS alone fails when two sessions create a table concurrently. The timeout frees the lock of a frozen instance.
    private const string Lock = $"SELECT set_config('idle_in_transaction_session_timeout', '5s', true); {RoomTables.Lock}";

    private const string FindMissing = """
        SELECT (SELECT count(*) = 1 FROM pg_namespace WHERE nspname = $1), (SELECT string_agg(wanted, ', ') FROM unnest($2) AS wanted
            WHERE NOT EXISTS (SELECT FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE nspname = $1 AND relname = wanted)
            AND NOT EXISTS (SELECT FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace WHERE nspname = $1 AND proname = wanted))
        """;

    // Version 0.8 gave the function no comment. Only its owner may replace it, and it keeps working otherwise.
    private const string FindOutdated = """
        SELECT FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace
        WHERE nspname = $1 AND proname = 'clusteractors_store_write' AND obj_description(pg_proc.oid, 'pg_proc') IS NULL
            AND pg_has_role(proowner, 'USAGE') AND has_schema_privilege(pronamespace, 'CREATE')
        """;

    /// <summary>The script that creates the tables in the current schema.</summary>
    public static string Script { get; } = RoomTables.ReadScript(typeof(FleetSchema).Assembly);

    /// <summary>Runs the script, unless the schema has everything that it creates.</summary>
    /// <param name="source">The database.</param>
    /// <param name="name">The name of the schema.</param>
    /// <param name="quoted">The same, quoted as an identifier.</param>
    /// <exception cref="InvalidOperationException">The role may not create what is missing.</exception>
    public static async Task CreateAsync(ConnectionPool source, string name, string quoted)
    {
        await StoreFunction.BindAsync(source, name).ConfigureAwait(false);
        source.Hosts.LeaveTraces();
        await using var connection = await source.OpenConnectionAsync().ConfigureAwait(false);
        if (await FindMissingAsync(connection, name).ConfigureAwait(false) is (_, null))
        {
            await UpgradeAsync(connection, name, quoted).ConfigureAwait(false);
            return;
        }

        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted).ConfigureAwait(false);
        await RunAsync(connection, Lock).ConfigureAwait(false);
        if (await FindMissingAsync(connection, name).ConfigureAwait(false) is not (var hasSchema, { } missing))
            return;
        try
        {
            await RunAsync(connection, $"{(hasSchema ? "" : $"CREATE SCHEMA {quoted};")} SET LOCAL search_path = {quoted}; {Script}").ConfigureAwait(false);
        }
        catch (PostgresException failure) when (failure.SqlState is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.InvalidSchemaName)
        {
            throw new InvalidOperationException(
                $"The schema {quoted} {(hasSchema ? $"lacks {missing}" : "does not exist")}, and this role may not create that. "
                + "Run schema.sql from the package ClusterActors.PostgreSql as its first lines describe.",
                failure);
        }

        await transaction.CommitAsync().ConfigureAwait(false);
    }

    /// <summary>Replaces the function of version 0.8. The rest of the script would lock the tables of a running fleet.</summary>
    private static async Task UpgradeAsync(NpgsqlConnection connection, string name, string quoted)
    {
        await using var find = new NpgsqlCommand($"SELECT EXISTS ({FindOutdated})", connection) { Parameters = { new() { Value = name } } };
        if (await find.ExecuteScalarAsync().ConfigureAwait(false) is false)
            return;
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted).ConfigureAwait(false);
        await RunAsync(connection, $"{Lock}; SET LOCAL search_path = {quoted}; {Function().Match(Script).Value}").ConfigureAwait(false);
        await transaction.CommitAsync().ConfigureAwait(false);
    }

    private static async Task<(bool HasSchema, string? Missing)> FindMissingAsync(NpgsqlConnection connection, string name)
    {
        string[] wanted = [.. Created().Matches(Script).Select(match => match.Groups[1].Value)];
        await using var command = new NpgsqlCommand(FindMissing, connection) { Parameters = { new() { Value = name }, new() { Value = wanted } } };
        await using var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
        await reader.ReadAsync().ConfigureAwait(false);
        return (reader.GetBoolean(0), reader.GetValue(1) as string);
    }

    private static async Task RunAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync().ConfigureAwait(false);
    }

    [GeneratedRegex(@"^CREATE [A-Z ]+ (?:IF NOT EXISTS|FUNCTION) (\w+)", RegexOptions.Multiline)]
    private static partial Regex Created();

    [GeneratedRegex("CREATE OR REPLACE FUNCTION .+COMMENT ON FUNCTION [^;]+;", RegexOptions.Singleline)]
    private static partial Regex Function();
}
