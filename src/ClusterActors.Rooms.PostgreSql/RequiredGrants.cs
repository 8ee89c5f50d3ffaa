using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>The privileges that the statements of a package use. An instance that lacks one must not become ready, and fail only later.</summary>
/// <param name="privileges">For each table or function, its privileges with commas between them.</param>
internal sealed class RequiredGrants(Dictionary<string, string> privileges)
{
    // It reads only the catalog, so it needs no privilege itself. What does not exist yet is left out.
    private const string FindMissing = """
        SELECT current_user, string_agg(format('GRANT %s ON %s TO %I;', lacking, target, current_user), ' ' ORDER BY target) FROM (
            SELECT target, string_agg(privilege, ', ' ORDER BY privilege) AS lacking FROM pg_namespace AS own, LATERAL (
                SELECT format('SCHEMA %I', nspname) AS target, 'USAGE' AS privilege WHERE NOT has_schema_privilege(own.oid, 'USAGE')
                UNION ALL
                SELECT format('%I.%I', nspname, relname), privilege
                FROM unnest($2, $3) AS wanted (name, list) JOIN pg_class ON relname = name, unnest(string_to_array(list, ', ')) AS privilege
                WHERE relnamespace = own.oid AND privilege <> 'EXECUTE' AND NOT has_table_privilege(pg_class.oid, privilege)
                UNION ALL
                SELECT format('FUNCTION %I.%I', nspname, proname), 'EXECUTE' FROM pg_proc
                WHERE pronamespace = own.oid AND proname = ANY ($2) AND NOT has_function_privilege(pg_proc.oid, 'EXECUTE')) AS missing
            WHERE nspname = (parse_ident($1))[1] GROUP BY target) AS grants
        """;

    /// <summary>The privileges on the tables of the rooms.</summary>
    public static RequiredGrants OfRooms { get; } = new(new()
    {
        ["clusteractors_rooms"] = "SELECT, INSERT, UPDATE, DELETE",
        ["clusteractors_room_alarms"] = "SELECT, INSERT, DELETE",
    });

    /// <summary>Returns these privileges together with further ones.</summary>
    public RequiredGrants And(Dictionary<string, string> further) => new(privileges.Concat(further).ToDictionary(StringComparer.Ordinal));

    /// <summary>Checks the privileges of the connection's role.</summary>
    /// <param name="connection">An open connection.</param>
    /// <param name="schema">The schema, quoted as an identifier.</param>
    /// <exception cref="InvalidOperationException">The role lacks a privilege. The message ends with the statements that grant all missing ones.</exception>
    public async Task CheckAsync(NpgsqlConnection connection, string schema)
    {
        await using var find = new NpgsqlCommand(FindMissing, connection)
        {
            Parameters = { new() { Value = schema }, new() { Value = privileges.Keys.ToArray() }, new() { Value = privileges.Values.ToArray() } },
        };
        await using var row = await find.ExecuteReaderAsync().ConfigureAwait(false);
        await row.ReadAsync().ConfigureAwait(false);
        if (row.GetValue(1) is string grants)
            throw new InvalidOperationException($"The role {row.GetString(0)} lacks privileges in the schema {schema}. Run this as its owner: {grants}");
    }
}
