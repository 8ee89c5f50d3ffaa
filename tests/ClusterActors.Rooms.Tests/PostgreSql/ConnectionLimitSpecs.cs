using ClusterActors.Core.Configuration;
using ClusterActors.Manager.Leadership;
using ClusterActors.PostgreSql;
using ClusterActors.Rooms.PostgreSql;
using ClusterActors.TestSupport;
using Npgsql;
using static ClusterActors.Rooms.Tests.PostgreSqlServer;

namespace ClusterActors.Rooms.Tests;

/// <summary>A server that has no connection left for the fleet's role, not even one that an instance has just closed.</summary>
[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class ConnectionLimitSpecs(ConnectionLimitSpecs.SmallDatabase database) : IClassFixture<ConnectionLimitSpecs.SmallDatabase>, IAsyncLifetime
{
    /// <summary>Other roles are refused while the superuser has <see cref="Unreserved"/> connections.</summary>
    public sealed class SmallDatabase : IAsyncLifetime
    {
        public PostgreSqlServer Server { get; } = new() { Options = $"-c fsync=off -c max_connections={Unreserved + 40} -c superuser_reserved_connections=40" };

        public Task InitializeAsync() => Task.CompletedTask;

        public Task DisposeAsync() => Server.DisposeAsync();
    }

    private const int Unreserved = 25;
    private const string Remedy = "raise max_connections";

    private readonly List<NpgsqlConnection> _others = [];
    private string _schema = "";

    private string Name => new NpgsqlConnectionStringBuilder(_schema).SearchPath!;

    private string Limited => $"{_schema};Username={Name};{Patient}";

    public async Task InitializeAsync()
    {
        _schema = await database.Server.CreateSchemaAsync();
        await ExecuteAsync(_schema, $"CREATE ROLE {Name} LOGIN; ALTER SCHEMA {Name} OWNER TO {Name}");
    }

    public Task DisposeAsync() => _schema == "" ? Task.CompletedTask : FreeAsync();

    [Fact]
    public async Task Running_instances_keep_their_lease_and_their_calls_and_a_new_one_names_the_remedy_until_it_joins()
    {
        await using var first = await StartAsync("first");
        await ReadyAsync(first);
        await using var second = await StartAsync("second");
        await ReadyAsync(second);
        await LoadAsync(1, first, second);
        var epoch = await ExecuteAsync(_schema, "SELECT epoch FROM clusteractors_lease");

        await ExhaustAsync("server");
        await using var late = await StartAsync("late");
        await Eventually.HoldsAsync(() => NamesRemedy(late.NotReadyReason) && late.Log.Any(NamesRemedy), () => $"it names the remedy: {late.NotReadyReason}");
        Assert.Equal(2L, await ExecuteAsync(
            _schema, $"SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = '{Name}' AND query LIKE 'WITH server%'"));

        // The load runs until both have written a heartbeat later than the lease would have lasted.
        var until = await ExecuteAsync(_schema, "SELECT (max(expires_at) + interval '11 s')::text FROM clusteractors_nodes");
        var round = 1;
        await Eventually.HoldsAsync(
            async () =>
            {
                await LoadAsync(++round, first, second);
                return await ExecuteAsync(_schema, $"SELECT count(*) FROM clusteractors_nodes WHERE expires_at > '{until}'") is 2L;
            },
            () => "the heartbeats continue");

        Assert.Equal(epoch, first.Context.Get<LeadershipGate>().Epoch);
        Assert.All([first, second], node =>
        {
            Assert.Null(node.NotReadyReason);
            Assert.Contains(node.Log, NamesRemedy);
            Assert.DoesNotContain(node.Log, line => line.Contains("could not renew its lease", StringComparison.Ordinal));
        });
        await FreeAsync();
        await ReadyAsync(late);
        await LoadAsync(++round, late, first);
    }

    [Fact]
    public async Task An_instance_starts_and_works_with_two_connections()
    {
        await ExecuteAsync(_schema, $"ALTER ROLE {Name} CONNECTION LIMIT 2");
        await using var node = await StartAsync("only");

        await ReadyAsync(node);

        await LoadAsync(1, node);
        Assert.NotNull(node.Context.Get<LeadershipGate>().Epoch);
    }

    [Theory]
    [InlineData("server", true)]
    [InlineData("role", true)]
    [InlineData("database", false)]
    public async Task A_pool_that_has_lost_its_last_connection_shares_that_of_the_other(string limit, bool losesControl)
    {
        using var fleet = Open();
        var (losing, other) = losesControl ? (fleet.Control, fleet.Data) : (fleet.Data, fleet.Control);
        await BackendAsync(losing);
        var kept = await BackendAsync(other);
        await ExhaustAsync(limit);

        await BreakAsync(losing);

        Assert.All(await Task.WhenAll(Enumerable.Range(0, 20).Select(number => BackendAsync(number % 2 == 0 ? losing : other))), id => Assert.Equal(kept, id));
        fleet.Data.ObjectTo = _ => "a copy";
        Assert.Equal("a copy", (await Assert.ThrowsAsync<NpgsqlException>(() => BackendAsync(fleet.Data))).Message);
        Assert.Equal(kept, await BackendAsync(fleet.Control));
    }

    [Theory]
    [InlineData("server", false)]
    [InlineData("role", false)]
    [InlineData("database", false)]
    [InlineData("role", true)]
    public async Task A_refusal_names_the_remedy(string limit, bool isRegistered)
    {
        var twoHosts = $"{Limited};Host=127.0.0.1:{FreePort.Next()},127.0.0.1:{database.Server.Port}";
        await using var source = NpgsqlDataSource.Create(twoHosts);
        using var fleet = new FleetDatabase(new PostgreSqlSettings(twoHosts, Name, 10), isRegistered ? new DatabaseHosts(source) : null);
        await ExhaustAsync(limit);

        Assert.Contains(Remedy, (await Assert.ThrowsAnyAsync<NpgsqlException>(() => fleet.OpenAsync(default))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Suspect_connections_stay_if_the_server_refuses_their_replacements()
    {
        using var fleet = Open();
        var before = (await BackendAsync(fleet.Control), await BackendAsync(fleet.Data));
        fleet.Data.Clear();
        await Eventually.HoldsAsync(() => fleet.Data.Hosts.Generation > 0, "the connections are suspect");

        await ExhaustAsync("role");

        Assert.Equal(before, (await BackendAsync(fleet.Control), await BackendAsync(fleet.Data)));
    }

    [Fact]
    public async Task A_connection_outlives_its_lifetime_until_the_server_accepts_another()
    {
        using var fleet = Open("Connection Lifetime=1");
        var old = await BackendAsync(fleet.Control);
        await ExhaustAsync("role");
        await HoldsAsync(_schema, $"state_change < now() - interval '1.1 s' FROM pg_stat_activity WHERE pid = {old}");

        Assert.Equal(old, await BackendAsync(fleet.Control));

        await FreeAsync();
        await Eventually.HoldsAsync(async () => await BackendAsync(fleet.Control) != old, () => "it is replaced");
        await HoldsAsync(_schema, $"count(*) = 0 FROM pg_stat_activity WHERE pid = {old}");
    }

    [Fact]
    public async Task A_lost_connection_changes_the_continuity_although_the_search_after_it_was_refused()
    {
        using var fleet = Open();
        await BackendAsync(fleet.Data);
        await ExhaustAsync("role");
        await BreakAsync(fleet.Data);
        await Assert.ThrowsAsync<PostgresException>(() => BackendAsync(fleet.Data));

        await FreeAsync();
        await BackendAsync(fleet.Data);

        await Eventually.HoldsAsync(() => fleet.Data.Hosts.Generation > 0, "the rooms are checked for lost writes");
    }

    private static bool NamesRemedy(string? text) => text?.Contains(Remedy, StringComparison.Ordinal) == true;

    private static async Task<int> BackendAsync(ConnectionPool pool) => (int)(await pool.CreateCommand("SELECT pg_backend_pid()").ExecuteScalarAsync())!;

    private static Task<NpgsqlException> BreakAsync(ConnectionPool pool) =>
        Assert.ThrowsAnyAsync<NpgsqlException>(() => pool.CreateCommand("SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep(60)").ExecuteScalarAsync());

    private static async Task ReadyAsync(DatabaseNode node)
    {
        await node.Context.Startup.Ready.WaitAsync(Eventually.Limit);
        await Eventually.HoldsAsync(() => node.NotReadyReason is null, () => $"it is ready: {node.NotReadyReason}");
    }

    private static Task LoadAsync(int round, params DatabaseNode[] nodes) => Task.WhenAll(Enumerable.Range(0, 16).Select(async number =>
    {
        var node = nodes[number % nodes.Length];
        Assert.Equal(round, await node.Rooms.Get<ScriptRoom>($"{number}").CallAsync(new Increment()));
        await node.Store.AddAsync($"{number}");
        Assert.Equal($"{round}", await node.Store.GetTextAsync($"{number}"));
    }));

    private FleetDatabase Open(string keywords = "") => new(new PostgreSqlSettings($"{Limited};{keywords}", Name, 10));

    // The pools close their spare connections within the test.
    private Task<DatabaseNode> StartAsync(string name) => DatabaseNode.StartAsync(
        $"{Limited};Connection Idle Lifetime=1", "clustersSwitch=1", "clustersRole=3", "clustersPort=0", "akkaPort=0", "authority.lease=10s", $"node={name}");

    private async Task ExhaustAsync(string limit)
    {
        if (limit != "server")
            await ExecuteAsync(_schema, $"ALTER {limit} {(limit == "role" ? Name : "postgres")} CONNECTION LIMIT 0");
        while (limit == "server" && _others.Count < Unreserved)
        {
            _others.Add(new NpgsqlConnection($"{_schema};{Patient};Pooling=false"));
            await _others[^1].OpenAsync();
        }
    }

    private async Task FreeAsync()
    {
        _others.ForEach(connection => connection.Dispose());
        await ExecuteAsync(_schema, $"ALTER ROLE {Name} CONNECTION LIMIT -1; ALTER DATABASE postgres CONNECTION LIMIT -1");
    }
}
