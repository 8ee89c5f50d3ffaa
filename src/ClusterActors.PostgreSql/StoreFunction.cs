using ClusterActors.Rooms.PostgreSql;
using Npgsql;

namespace ClusterActors.PostgreSql;

/// <summary>
/// Keeps the function that writes the fleet store on the tables of its own schema. It stores the name of that schema, so after a rename it
/// would write to whichever schema has the old name.
/// </summary>
internal static class StoreFunction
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
}
