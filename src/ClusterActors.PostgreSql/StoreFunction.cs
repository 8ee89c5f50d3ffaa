using System.Text.RegularExpressions;
using ClusterActors.Rooms.PostgreSql;
using Npgsql;

namespace ClusterActors.PostgreSql;

/// <summary>
/// Keeps the function that writes the fleet store up to date, and on the tables of its own schema. It stores the name of that schema, so
/// after a rename it would write to whichever schema has the old name.
/// </summary>
internal static partial class StoreFunction
{
    // CASE fixes the order: the stored path is set for this statement only, and then resolves a table as the function would.
    private const string FindStray = """
        SELECT format('ALTER FUNCTION %I.%I(%s) SET search_path = %I', nspname, proname, oidvectortypes(proargtypes), nspname)
        FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace, unnest(proconfig) AS setting
        WHERE nspname = $1 AND proname = 'clusteractors_store_write' AND CASE
            WHEN nspname <> $1 OR NOT starts_with(setting, 'search_path=') THEN false
            WHEN set_config('search_path', substr(setting, 13), true) IS NOT NULL THEN pg_namespace.oid IS DISTINCT FROM
                (SELECT relnamespace FROM pg_class WHERE pg_class.oid = to_regclass(replace(proname, '_write', '_clock'))) END
        """;

    // Version 0.8 gave the function no comment. Only its owner may replace it, and it keeps working otherwise.
    private const string FindOutdated = """
        SELECT FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace
        WHERE nspname = (parse_ident($1))[1] AND proname = 'clusteractors_store_write' AND obj_description(pg_proc.oid, 'pg_proc') IS NULL
            AND pg_has_role(proowner, 'USAGE') AND has_schema_privilege(pronamespace, 'CREATE')
        """;

    /// <summary>Replaces the function of version 0.8. The rest of the script would lock the tables of a running fleet.</summary>
    /// <param name="connection">An open connection.</param>
    /// <param name="schema">The schema, quoted as an identifier.</param>
    public static async Task UpgradeAsync(NpgsqlConnection connection, string schema)
    {
        await using var find = new NpgsqlCommand($"SELECT EXISTS ({FindOutdated})", connection) { Parameters = { new() { Value = schema } } };
        if (await find.ExecuteScalarAsync().ConfigureAwait(false) is true)
            await SchemaScript.ChangeAsync(connection, schema, Definition().Match(FleetDatabase.Script.Text).Value).ConfigureAwait(false);
    }

    /// <summary>Points the function at its own schema, unless it leads there already.</summary>
    /// <param name="source">The database.</param>
    /// <param name="schema">The name of the schema.</param>
    /// <exception cref="InvalidOperationException">The role may not change the function.</exception>
    public static async Task BindAsync(ConnectionPool source, string schema)
    {
        await using var find = source.CreateCommand(FindStray);
        find.Parameters.Add(new NpgsqlParameter<string> { TypedValue = schema });
        if (await find.ExecuteScalarAsync().ConfigureAwait(false) is not string repair)
            return;
        try
        {
            // Two sessions must not change a function concurrently.
            await using var alter = source.CreateCommand(SchemaScript.Lock);
            alter.Add(repair);
            await alter.ExecuteScalarAsync().ConfigureAwait(false);
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.InsufficientPrivilege)
        {
            throw new InvalidOperationException(
                $"The schema \"{schema}\" was renamed, and its function would still write to the schema with the old name. Run this as its owner: {repair}",
                failure);
        }
    }

    [GeneratedRegex("UPDATE clusteractors_store_clock SET watched_until .+COMMENT ON FUNCTION [^;]+;", RegexOptions.Singleline)]
    private static partial Regex Definition();
}
