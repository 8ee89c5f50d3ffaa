using Microsoft.Extensions.Logging;
using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>The statements for the tables of one schema. They name it, so that no later change of the search path matters.</summary>
/// <param name="schema">The schema, quoted as an identifier.</param>
internal sealed class RoomTables(string schema)
{
    private const string SchemaOnly = "ClusterActors rooms of this schema only";

    // The schemas to consider, in order: the given one, or else the search path.
    private const string FindSchemas = """
        SELECT quote_ident(nspname), current_user, has_schema_privilege(oid, 'CREATE'),
            rooms IS NOT NULL AND alarms IS NOT NULL, coalesce(obj_description(rooms, 'pg_class'), '')
        FROM unnest(CASE WHEN $1 = '' THEN current_schemas(false) ELSE ARRAY[$1::name] END) WITH ORDINALITY AS path (name, position)
        JOIN pg_namespace ON nspname = name,
            to_regclass(format('%I.clusteractors_rooms', nspname)) AS rooms,
            to_regclass(format('%I.clusteractors_room_alarms', nspname)) AS alarms
        ORDER BY position
        """;

    private const string IsCurrent = "(expires_at IS NULL OR expires_at > now())";

    /// <summary>The script that creates the tables in the current schema.</summary>
    public static SchemaScript Script { get; } = new(typeof(RoomTables).Assembly);

    /// <summary>The schema, quoted as an identifier.</summary>
    public string Schema { get; } = schema;

    public string Read { get; } = $"SELECT record, version FROM {schema}.clusteractors_rooms WHERE type = $1 AND id = $2 AND {IsCurrent}";

    public string ReadVersion { get; } = $"SELECT version::text FROM {schema}.clusteractors_rooms WHERE type = $1 AND id = $2 AND {IsCurrent}";

    // The prefix is tested outside, so that the scan of the index ends after one page on every version of PostgreSQL.
    public string List { get; } = $"""
        SELECT record, version, id FROM
            (SELECT record, version, id FROM {schema}.clusteractors_rooms WHERE type = $1 AND id >= $2 AND id > $3 AND {IsCurrent} ORDER BY id LIMIT $4) AS page
        WHERE starts_with(id, $2) ORDER BY id
        """;

    public string NextType { get; } = $"SELECT type FROM {schema}.clusteractors_rooms WHERE type > $1 ORDER BY type LIMIT 1";

    public string Insert { get; } = $"""
        INSERT INTO {schema}.clusteractors_rooms AS room (type, id, version, record, expires_at) VALUES ($1, $2, $3, $4, now() + $5)
        ON CONFLICT (type, id) DO UPDATE SET version = $3, record = $4, expires_at = now() + $5 WHERE room.expires_at <= now() RETURNING 1
        """;

    public string Update { get; } = $"""
        UPDATE {schema}.clusteractors_rooms SET version = $3, record = $4, expires_at = now() + $5
        WHERE type = $1 AND id = $2 AND version = $6 AND {IsCurrent} RETURNING 1
        """;

    public string CallSave { get; } = $"CALL {schema}.clusteractors_rooms_save($1, $2, $3, $4, $5, $6, $7, NULL)";

    // For a schema without that procedure.
    public string UpdateMany { get; } = $"""
        UPDATE {schema}.clusteractors_rooms AS room SET version = saved.version, record = saved.record, expires_at = now() + lifetime
        FROM unnest($1, $2, $3, $4, $5, $6) AS saved (type, id, version, record, lifetime, expected)
        WHERE room.type = saved.type AND room.id = saved.id AND room.version = expected AND {IsCurrent} RETURNING saved.version
        """;

    /// <summary>The statements whose locks can last while the server waits for their client. Earlier versions word them alike.</summary>
    public string[] Writes => [Insert, Update, UpdateMany, AddAlarm, RemoveAlarm, RemoveExpired];

    public string RemoveExpired { get; } = $"""
        DELETE FROM {schema}.clusteractors_rooms WHERE (type, id) IN
            (SELECT type, id FROM {schema}.clusteractors_rooms WHERE expires_at <= now() LIMIT 1000 FOR UPDATE SKIP LOCKED) RETURNING 1
        """;

    public string AddAlarm { get; } =
        $"INSERT INTO {schema}.clusteractors_room_alarms (shard, due, token, type, id) VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING RETURNING 1";

    public string RemoveAlarm { get; } = $"DELETE FROM {schema}.clusteractors_room_alarms WHERE shard = $1 AND due = $2 AND token = $3 RETURNING 1";

    public string ListAlarms { get; } = $"""
        SELECT due, token, type, id FROM {schema}.clusteractors_room_alarms
        WHERE shard = $1 AND (due, token) > ($2, $3) AND due <= $4 ORDER BY due, token LIMIT $5
        """;

    /// <summary>Finds the tables, or creates them.</summary>
    /// <param name="source">The database.</param>
    /// <param name="named">The schema; <see langword="null"/> for the first of the search path.</param>
    /// <param name="log">Receives a warning if a later schema of the search path has tables.</param>
    /// <exception cref="InvalidOperationException">The schema does not exist, or the role lacks a grant or may not create the tables.</exception>
    public static async Task<RoomTables> OpenAsync(ConnectionPool source, string? named, ILogger log)
    {
        source.Hosts.LeaveTraces();
        await using var connection = await source.OpenConnectionAsync().ConfigureAwait(false);
        var schemas = await FindAsync(connection, named).ConfigureAwait(false);
        if (schemas is not [var first, ..])
        {
            throw new InvalidOperationException(named is null
                ? "The search path has no schema that exists and that this role may use. Create one, and grant USAGE on it."
                : $"The schema \"{named}\" does not exist in the database {connection.Database}. Create it, and grant USAGE on it.");
        }

        // Version 0.7 used the tables of any schema in the path, and its rooms must not vanish.
        if (!first.HasTables && schemas.Find(other => other.HasTables) is { } later)
        {
            var chosen = later.IsExclusive && first.MayCreate ? first : later;
            log.LogWarning(
                "The search path begins with the schema {First}, and {Later} has tables for rooms. This worker uses {Chosen}. "
                    + "Fleets must not share tables; to choose, pass the schema to AddPostgreSqlRoomStore",
                first.Name, later.Name, chosen.Name);
            first = chosen;
        }

        await RequiredGrants.OfRooms.CheckAsync(connection, first.Name).ConfigureAwait(false);
        if (!first.HasTables)
            await Script.CreateMissingAsync(connection, first.Name, _ => ExplainDenial(first)).ConfigureAwait(false);
        return new RoomTables(first.Name);
    }

    private static async Task<List<Candidate>> FindAsync(NpgsqlConnection connection, string? named)
    {
        await using var command = new NpgsqlCommand(FindSchemas, connection) { Parameters = { new NpgsqlParameter<string> { TypedValue = named ?? "" } } };
        await using var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
        var schemas = new List<Candidate>();
        while (await reader.ReadAsync().ConfigureAwait(false))
            schemas.Add(new(reader.GetString(0), reader.GetString(1), reader.GetBoolean(2), reader.GetBoolean(3), reader.GetString(4) == SchemaOnly));
        return schemas;
    }

    private static string ExplainDenial(Candidate schema) =>
        $"The schema {schema.Name} has no tables for rooms, and the role {schema.Role} may not create them. Run schema.sql from the package "
        + "ClusterActors.Rooms.PostgreSql there, and grant the role SELECT, INSERT, UPDATE and DELETE on both tables.";

    /// <param name="Name">The name, quoted as an identifier.</param>
    /// <param name="Role">The current role.</param>
    /// <param name="MayCreate">Whether that role may create tables in it.</param>
    /// <param name="HasTables">Whether it has both tables.</param>
    /// <param name="IsExclusive">Whether they come from <see cref="Script"/>, and not from version 0.7.</param>
    private sealed record Candidate(string Name, string Role, bool MayCreate, bool HasTables, bool IsExclusive);
}
