using System.Data;
using System.Reflection;
using System.Text.RegularExpressions;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>The <c>schema.sql</c> of a package. Creates its tables safely while other instances do the same.</summary>
internal sealed partial class SchemaScript
{
    // IF NOT EXISTS alone fails when two sessions create a table concurrently. The number is "ClActRms" in ASCII.
    public const string Lock = "SELECT pg_advisory_xact_lock(4858329993435049331)";

    // The timeout frees the lock of a frozen instance.
    private const string TimedLock = $"SELECT set_config('idle_in_transaction_session_timeout', '5s', true); {Lock}";

    private const string FindMissing = """
        SELECT own.oid IS NOT NULL, (SELECT string_agg(wanted, ', ') FROM unnest($2) AS wanted
            WHERE NOT EXISTS (SELECT FROM pg_class WHERE relnamespace = own.oid AND relname = wanted)
            AND NOT EXISTS (SELECT FROM pg_proc WHERE pronamespace = own.oid AND proname = wanted))
        FROM unnest(parse_ident($1)) AS name LEFT JOIN pg_namespace AS own ON nspname = name
        """;

    public SchemaScript(Assembly package)
    {
        using var reader = new StreamReader(package.GetManifestResourceStream("ClusterActors.schema.sql")!);
        Text = reader.ReadToEnd();
    }

    /// <summary>The SQL that creates the tables in the current schema.</summary>
    public string Text { get; }

    /// <summary>Runs the script in a schema, while no other instance changes it.</summary>
    /// <param name="connection">An open connection.</param>
    /// <param name="schema">The schema, quoted as an identifier.</param>
    /// <param name="from">The text at which to begin.</param>
    public async Task RunAsync(NpgsqlConnection connection, string schema, string from = "")
    {
        var part = Text[Text.IndexOf(from, StringComparison.Ordinal)..];
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted).ConfigureAwait(false);
        await ExecuteAsync(connection, TimedLock).ConfigureAwait(false);
        await ExecuteAsync(connection, $"SET LOCAL search_path = {schema}; {part}").ConfigureAwait(false);
        await transaction.CommitAsync().ConfigureAwait(false);
    }

    /// <summary>Runs the script, unless the schema has everything that it creates.</summary>
    /// <param name="connection">An open connection.</param>
    /// <param name="schema">The schema, quoted as an identifier. It is created too if it is missing.</param>
    /// <param name="explainDenial">Returns the error message, given the names of what is missing, or null if the schema is.</param>
    /// <exception cref="InvalidOperationException">The role may not create what is missing.</exception>
    public async Task CreateMissingAsync(NpgsqlConnection connection, string schema, Func<string?, string> explainDenial)
    {
        if (await FindMissingAsync(connection, schema).ConfigureAwait(false) is (_, null))
            return;
        await using var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted).ConfigureAwait(false);
        await ExecuteAsync(connection, TimedLock).ConfigureAwait(false);
        if (await FindMissingAsync(connection, schema).ConfigureAwait(false) is not (var hasSchema, { } missing))
            return;
        try
        {
            await ExecuteAsync(connection, $"{(hasSchema ? "" : $"CREATE SCHEMA {schema};")} SET LOCAL search_path = {schema}; {Text}").ConfigureAwait(false);
        }
        catch (PostgresException failure) when (failure.SqlState is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.InvalidSchemaName)
        {
            throw new InvalidOperationException(explainDenial(hasSchema ? missing : null), failure);
        }

        await transaction.CommitAsync().ConfigureAwait(false);
    }

    // The server splits the statements, because Npgsql does not if the application has turned off Npgsql.EnableSqlRewriting.
    private static async Task ExecuteAsync(NpgsqlConnection connection, string statements)
    {
        await using var batch = new NpgsqlBatch(connection)
        {
            BatchCommands =
            {
                new("SELECT set_config('clusteractors.script', $1, true)") { Parameters = { new() { Value = statements } } },
                new("DO $$ BEGIN EXECUTE current_setting('clusteractors.script'); END $$"),
            },
        };
        await batch.ExecuteNonQueryAsync().ConfigureAwait(false);
    }

    private async Task<(bool HasSchema, string? Missing)> FindMissingAsync(NpgsqlConnection connection, string schema)
    {
        string[] wanted = [.. Created().Matches(Text).Select(match => match.Groups[1].Value)];
        await using var command = new NpgsqlCommand(FindMissing, connection) { Parameters = { new() { Value = schema }, new() { Value = wanted } } };
        await using var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
        await reader.ReadAsync().ConfigureAwait(false);
        return (reader.GetBoolean(0), reader.GetValue(1) as string);
    }

    [GeneratedRegex(@"^ *CREATE [A-Z ]+ (?:IF NOT EXISTS|FUNCTION) (\w+)", RegexOptions.Multiline)]
    private static partial Regex Created();
}
