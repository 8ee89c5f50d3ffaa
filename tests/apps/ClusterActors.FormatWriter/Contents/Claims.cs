using Npgsql;

namespace ClusterActors.FormatWriter.Contents;

/// <summary>The claim of a segment whose entries a crash has kept from being written.</summary>
/// <remarks>Only a database can stop a room between those two writes, so the embedded store gets no claim.</remarks>
public sealed class Claims : Content
{
    // The script drops the schema "writer" before it takes the dump.
    private const string SkipWrites = """
        CREATE SCHEMA writer;
        CREATE FUNCTION writer.skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
        CREATE TRIGGER skip BEFORE UPDATE ON clusteractors.clusteractors_rooms
            FOR EACH ROW WHEN (OLD.type = '~history' AND OLD.id LIKE '%/claimed}%') EXECUTE FUNCTION writer.skip()
        """;

    public override async Task WriteBeforeCrashAsync(WritingNode node)
    {
        if (node.Database is null)
            return;
        await using var source = NpgsqlDataSource.Create(node.Database);
        await using var command = source.CreateCommand(SkipWrites);
        await command.ExecuteNonQueryAsync();
        await node.Room<ChatRoom>("claimed").CallAsync(new Append(70));
    }
}
