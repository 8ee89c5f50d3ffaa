using ClusterActors.Core.Configuration;
using ClusterActors.PostgreSql;
using ClusterActors.TestSupport;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;
using static ClusterActors.Rooms.Tests.StoreSql;

namespace ClusterActors.Rooms.Tests;

/// <summary>The script and the instances of this version, on the schemas that the released versions have created.</summary>
[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class SchemaMigrationSpecs(IncidentDatabase database) : IClassFixture<IncidentDatabase>, IAsyncLifetime
{
    private const string Revision = "SELECT coalesce(obj_description('clusteractors_store_write'::regproc), 'none')";
    private const string OfRooms = "FROM pg_class WHERE oid = 'clusteractors_rooms'::regclass";

    private string _schema = "";

    private string Name => new NpgsqlConnectionStringBuilder(_schema).SearchPath!;

    public async Task InitializeAsync() => _schema = await database.Server.CreateSchemaAsync();

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("0.8")]
    [InlineData("0.9")]
    public async Task Instances_that_own_the_schema_migrate_it_and_keep_its_entries(string release)
    {
        await ExecuteAsync(_schema, $"{ScriptOf(release)}; {Create("a")}");

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => OpenAsync()));

        Assert.Equal("revision 3", await ExecuteAsync(_schema, Revision));
        Assert.Equal("conflict", await ExecuteAsync(_schema, Create("a")));
    }

    [Theory]
    [InlineData("0.8", "none")]
    [InlineData("0.9", "revision 2")]
    public async Task An_instance_that_may_not_migrate_warns_and_works_with_the_old_function(string release, string revision)
    {
        await ExecuteAsync(_schema, ScriptOf(release));
        await using var node = await DatabaseNode.StartAsync(await GrantAsync());
        await using var changes = node.Store.WatchAsync("").GetAsyncEnumerator();
        Assert.Equal(StoreChangeKind.Reset, await NextAsync());

        await node.Store.PutAsync("a", "1", TimeSpan.FromSeconds(1));

        Assert.Equal([StoreChangeKind.Put, StoreChangeKind.Expired], [await NextAsync(), await NextAsync()]);
        Assert.Equal(revision, await ExecuteAsync(_schema, Revision));
        Assert.Single(node.Log, line => line.Contains("this role may not migrate it", StringComparison.Ordinal));

        async Task<StoreChangeKind> NextAsync()
        {
            Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit));
            return changes.Current.Kind;
        }
    }

    [Fact]
    public async Task Neither_an_instance_nor_the_script_replaces_the_function_of_a_later_version()
    {
        await ExecuteAsync(_schema, $"{PostgreSqlServices.SchemaSql}; COMMENT ON FUNCTION clusteractors_store_write IS 'revision 100'");

        await OpenAsync();
        await ExecuteAsync(_schema, PostgreSqlServices.SchemaSql);

        Assert.Equal("revision 100", await ExecuteAsync(_schema, Revision));
    }

    [Theory]
    [InlineData("0.8")]
    [InlineData("0.9")]
    [InlineData(null)]
    public async Task The_script_as_one_transaction_and_the_writers_do_not_wait_for_each_other(string? release)
    {
        await ExecuteAsync(_schema, release is null ? PostgreSqlServices.SchemaSql : ScriptOf(release));
        await ExecuteAsync(_schema, Create("a"));
        await using var writer = await OpenTransaction.BeginAsync(_schema, $"{Create("b")}; INSERT INTO clusteractors_rooms VALUES ('t', 'a', 1, '1')");

        await using var script = await OpenTransaction.BeginAsync(_schema, $"SET LOCAL lock_timeout = 1; {PostgreSqlServices.SchemaSql}");
        await writer.CommitAsync();

        Assert.Equal("done", await ExecuteAsync(_schema, $"INSERT INTO clusteractors_rooms VALUES ('t', 'b', 1, '1'); {Create("c")}"));
        await script.CommitAsync();
        Assert.Equal("revision 3", await ExecuteAsync(_schema, Revision));
    }

    [Fact]
    public async Task A_batch_waits_for_one_that_the_function_of_version_0_9_runs_without_the_lock_of_the_clock()
    {
        // That function takes the lock whenever its clock is behind.
        await ExecuteAsync(
            _schema, $"{ScriptOf("0.9")}; UPDATE clusteractors_store_clock SET version = extract(epoch FROM now() + interval '1 day') * 1000000");
        await using var old = await OpenTransaction.BeginAsync(_schema, Create("a"));
        await OpenAsync();

        var second = await OpenTransaction.BlockedAsync(_schema, Create("a"));
        await old.CommitAsync();

        Assert.Equal("conflict", await second);
    }

    [Fact]
    public async Task The_grants_that_the_script_lists_suffice_where_functions_are_not_public()
    {
        await ExecuteAsync(_schema, $"{PostgreSqlServices.SchemaSql}; REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA {Name} FROM PUBLIC");

        Assert.Equal("done", await ExecuteAsync(await GrantAsync(), Create("a")));
    }

    [Fact]
    public async Task An_instance_without_grants_is_not_ready_and_names_statements_that_suffice()
    {
        await ExecuteAsync(_schema, $"{PostgreSqlServices.SchemaSql}; REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA {Name} FROM PUBLIC; CREATE ROLE {Name} LOGIN");
        await using var node = await DatabaseNode.StartAsync($"{_schema};Username={Name}");

        await Eventually.HoldsAsync(() => node.NotReadyReason?.Contains("lacks privileges", StringComparison.Ordinal) == true, "it names the cause");

        var reason = node.NotReadyReason!;
        Assert.Contains($"GRANT EXECUTE ON FUNCTION {Name}.clusteractors_store_write TO {Name};", reason, StringComparison.Ordinal);
        await ExecuteAsync(_schema, reason[reason.IndexOf("GRANT", StringComparison.Ordinal)..]);
        await Eventually.HoldsAsync(() => node.NotReadyReason is null, "it is ready");
        await node.Store.PutAsync("a", "1");
        await node.Store.RemoveAsync("a");
        await node.Rooms.Get<ClubRoom>("a").AsServer().CallAsync(new ClubRoom.Add("ann"));
    }

    [Fact]
    public async Task A_write_without_a_grant_fails_with_the_remedy_and_works_after_the_grant()
    {
        await ExecuteAsync(_schema, PostgreSqlServices.SchemaSql);
        var restricted = await GrantAsync();
        await using var node = await DatabaseNode.StartAsync(restricted);
        await node.Store.PutAsync("a", "0");
        await ExecuteAsync(_schema, $"REVOKE EXECUTE ON FUNCTION clusteractors_store_write FROM PUBLIC, {Name}");

        var failure = await Assert.ThrowsAsync<FleetStoreException>(async () => await node.Store.PutAsync("a", "1"));

        Assert.Contains("the grants that schema.sql lists", failure.Message, StringComparison.Ordinal);
        Assert.False(failure.MayHaveHappened);
        await ExecuteAsync(_schema, $"GRANT EXECUTE ON FUNCTION clusteractors_store_write TO {Name}");
        await node.Store.PutAsync("a", "1");
    }

    [Theory]
    [InlineData("0.9")]
    [InlineData(null)]
    public async Task A_second_run_of_the_script_waits_for_the_first_and_succeeds(string? release)
    {
        if (release is not null)
            await ExecuteAsync(_schema, ScriptOf(release));
        await using var first = await OpenTransaction.BeginAsync(_schema, PostgreSqlServices.SchemaSql);

        var second = await OpenTransaction.BlockedAsync(_schema, PostgreSqlServices.SchemaSql);
        await first.CommitAsync();

        await second;
        Assert.Equal("revision 3", await ExecuteAsync(_schema, Revision));
    }

    [Fact]
    public async Task A_new_table_of_rooms_has_a_fillfactor_that_an_earlier_script_keeps()
    {
        await OpenAsync();
        await ExecuteAsync(_schema, ScriptOf("0.9"));

        Assert.Equal("{fillfactor=70}", await ExecuteAsync(_schema, $"SELECT reloptions::text {OfRooms}"));
    }

    [Theory]
    [InlineData("RESET (fillfactor)")]
    [InlineData("SET (fillfactor = 50)")]
    public async Task An_existing_table_of_rooms_keeps_its_file_and_the_fillfactor_that_was_set_beside_a_writer(string change)
    {
        const string Storage = $"SELECT concat(relfilenode, reloptions) {OfRooms}";
        await ExecuteAsync(_schema, ScriptOf("0.9"));
        await using var writer = await OpenTransaction.BeginAsync(_schema, "INSERT INTO clusteractors_rooms VALUES ('t', 'a', 1, '1')");
        var before = await ExecuteAsync(_schema, $"ALTER TABLE clusteractors_rooms {change}; {Storage}");

        await OpenAsync();

        Assert.Equal(before, await ExecuteAsync(_schema, Storage));
    }

    [Fact]
    public async Task An_instance_restores_a_missing_index()
    {
        await ExecuteAsync(_schema, $"{PostgreSqlServices.SchemaSql}; DROP INDEX clusteractors_store_expiry");

        await OpenAsync();

        Assert.Equal(true, await ExecuteAsync(_schema, "SELECT to_regclass('clusteractors_store_expiry') IS NOT NULL"));
    }

    /// <summary>Creates a role with the grants from the first lines of the script, and returns its connection string.</summary>
    private async Task<string> GrantAsync()
    {
        var grants = PostgreSqlServices.SchemaSql.Split('\n').Where(line => line.StartsWith("--   GRANT", StringComparison.Ordinal))
            .Select(line => line[2..].Replace("clusteractors TO", $"{Name} TO", StringComparison.Ordinal).Replace("shop", Name, StringComparison.Ordinal));
        await ExecuteAsync(_schema, $"CREATE ROLE {Name} LOGIN; {string.Concat(grants)}");
        return $"{_schema};Username={Name}";
    }

    private async Task OpenAsync()
    {
        using var fleet = new FleetDatabase(new PostgreSqlSettings($"{_schema};{Patient}", Name, 10));
        await fleet.OpenAsync(default);
    }
}
