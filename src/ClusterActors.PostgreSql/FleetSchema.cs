using System.Globalization;
using System.Text.RegularExpressions;
using ClusterActors.Rooms.PostgreSql;
using Npgsql;

namespace ClusterActors.PostgreSql;

/// <summary>Creates and migrates the schema of a fleet. S1 to S5 are the rules in <c>src/ClusterActors.PostgreSql/RULES.md</c>.</summary>
internal static partial class FleetSchema
{
    // S1. Version 0.8 recorded no revision.
    private const string FindRevision = """
        SELECT coalesce(substring(obj_description(pg_proc.oid, 'pg_proc') FROM '^revision (\d+)')::integer, 1),
            pg_has_role(proowner, 'USAGE') AND has_schema_privilege(pronamespace, 'CREATE')
        FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace
        WHERE nspname = (parse_ident($1))[1] AND proname = 'clusteractors_store_write'
        """;

    /// <summary>The script with all migrations, and with the tables of the rooms.</summary>
    public static SchemaScript Script { get; } = new(typeof(FleetSchema).Assembly);

    /// <summary>The privileges that a node checks at its start (S5).</summary>
    public static RequiredGrants Grants { get; } = RequiredGrants.OfRooms.And(new()
    {
        ["clusteractors_nodes"] = "SELECT, INSERT, UPDATE, DELETE",
        ["clusteractors_lease"] = "SELECT, INSERT, UPDATE",
        ["clusteractors_store"] = "SELECT, INSERT, UPDATE, DELETE",
        ["clusteractors_store_clock"] = "SELECT, UPDATE",
        ["clusteractors_store_changes"] = "SELECT, INSERT, DELETE",
        ["clusteractors_store_write"] = "EXECUTE",
    });

    /// <summary>The number of the last migration in <see cref="Script"/>.</summary>
    public static int LatestRevision { get; } =
        RecordedRevision().Matches(Script.Text).Max(match => int.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture));

    /// <summary>Creates what is missing, and applies the newer migrations if the role may (S4).</summary>
    /// <param name="connection">An open connection.</param>
    /// <param name="schema">The schema, quoted as an identifier.</param>
    /// <returns>The revision that the schema has afterwards.</returns>
    /// <exception cref="InvalidOperationException">The role may not create what is missing.</exception>
    public static async Task<int> MigrateAsync(NpgsqlConnection connection, string schema)
    {
        await Script.CreateMissingAsync(connection, schema, missing => ExplainDenial(schema, missing)).ConfigureAwait(false);
        var (revision, mayMigrate) = await FindRevisionAsync(connection, schema).ConfigureAwait(false);
        if (revision >= LatestRevision || !mayMigrate)
            return revision;
        try
        {
            await Script.RunAsync(connection, schema).ConfigureAwait(false);
            return LatestRevision;
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            // The role owns the function, but not a table that the script changes.
            return revision;
        }
    }

    private static async Task<(int Revision, bool MayMigrate)> FindRevisionAsync(NpgsqlConnection connection, string schema)
    {
        await using var find = new NpgsqlCommand(FindRevision, connection) { Parameters = { new() { Value = schema } } };
        await using var row = await find.ExecuteReaderAsync().ConfigureAwait(false);
        await row.ReadAsync().ConfigureAwait(false);
        return (row.GetInt32(0), row.GetBoolean(1));
    }

    private static string ExplainDenial(string schema, string? missing) =>
        $"The schema {schema} {(missing is null ? "does not exist" : $"lacks {missing}")}, and this role may not create that. "
        + "Run schema.sql from the package ClusterActors.PostgreSql as its first lines describe.";

    [GeneratedRegex(@"COMMENT ON FUNCTION clusteractors_store_write IS 'revision (\d+)'")]
    private static partial Regex RecordedRevision();
}
