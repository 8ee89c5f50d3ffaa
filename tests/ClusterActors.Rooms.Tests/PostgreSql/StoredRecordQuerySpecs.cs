using System.Text;

namespace ClusterActors.Rooms.Tests;

/// <summary>The queries of docs/operate/leaving.md.</summary>
[Trait("Category", "Slow")]
public sealed class StoredRecordQuerySpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    [SkippableFact]
    public async Task The_character_NUL_in_a_state_or_a_key_fails_no_query_and_changes_no_other_text()
    {
        var database = await server.CreateSchemaAsync();
        using var page = new StreamReader(typeof(StoredRecordQuerySpecs).Assembly.GetManifestResourceStream("leaving.md")!, Encoding.UTF8);
        var queries = (await page.ReadToEndAsync()).Split("```sql")[1].Replace("clusteractors.", "", StringComparison.Ordinal).Split(';');
        await PostgreSqlServer.ExecuteAsync(
            database,
            """
            CREATE TABLE clusteractors_rooms AS
            SELECT 'note' AS type, 'a' AS id, '{"state":"a\u0000b \\u0000 \\\u0000"}'::json AS record, NULL::timestamptz AS expires_at;
            CREATE TABLE clusteractors_store AS
            SELECT key, key AS value, NULL::timestamptz AS expires_at FROM unnest(ARRAY['\x610062', '\xc3a4']::bytea[]) AS key;
            """);

        var state = await PostgreSqlServer.ExecuteAsync(database, $"SELECT state #>> '{{}}' FROM ({queries[0]}) AS rooms");
        var keys = await PostgreSqlServer.ExecuteAsync(database, $"SELECT string_agg(key, ' ' ORDER BY value) FROM ({queries[1]}) AS entries");

        Assert.Equal((@"ab \u0000 \", @"a\000b ä"), (state, keys));
    }
}
