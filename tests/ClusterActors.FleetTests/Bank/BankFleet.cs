using System.Net;
using System.Net.Http.Json;
using ClusterActors.Client;
using ClusterActors.FleetTests.PostgreSql;
using ClusterActors.Protocol.Rooms;
using ClusterActors.TestBank;

namespace ClusterActors.FleetTests.Bank;

/// <summary>Three instances of the test bank in network namespaces, HAProxy in front of them, and a PostgreSQL server for the projection.</summary>
internal sealed class BankFleet(Safeguard without) : IAsyncDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Eventually.Limit };
    private readonly DatabaseServer _fleetDatabase = new();
    private readonly List<DatabaseRelay> _relays = [];
    private readonly List<string> _arguments = [$"--Without={without}"];
    private BankInstance[] _instances = [];
    private IsolatedNetwork? _network;
    private NodeProcess? _balancer;
    private bool _isOnPostgreSql;

    /// <summary>The load balancer.</summary>
    public Uri Address { get; } = new($"http://127.0.0.1:{FreePort.Next()}");

    public IReadOnlyList<BankInstance> Instances => _instances;

    /// <summary>The server with the table <c>books</c>.</summary>
    public DatabaseServer Rows { get; } = new();

    public string Context => string.Join('\n', _instances.Select(instance => instance.Context));

    /// <summary>Starts everything. Skips the test if the machine cannot run it.</summary>
    public async Task StartAsync(bool isOnPostgreSql)
    {
        Skip.If(await IsolatedNetwork.WhyNotAsync() is not null, await IsolatedNetwork.WhyNotAsync());
        Skip.IfNot(Tools.Has("haproxy"), "needs haproxy");
        _isOnPostgreSql = isOnPostgreSql;
        await Task.WhenAll(Rows.CreateAsync(), isOnPostgreSql ? _fleetDatabase.CreateAsync() : Task.CompletedTask);
        await Rows.ExecuteAsync("CREATE TABLE books (id text PRIMARY KEY, version bigint NOT NULL, balance bigint NOT NULL, last_line bigint NOT NULL)");
        var network = _network = await IsolatedNetwork.CreateAsync(3);
        _instances = [.. network.Hosts.Select((host, index) => new BankInstance($"app-{index}", host, network.Within(index)))];
        _arguments.Add($"--ConnectionStrings:Rows={ConnectionStringOf(Rows)};GSS Encryption Mode=Disable");
        _arguments.Add(isOnPostgreSql
            ? $"--ConnectionStrings:Fleet={ConnectionStringOf(_fleetDatabase)}"
            : NodeProcess.OfHost($"clustersServer={string.Join(',', _instances.Select(instance => instance.Manager))}"));
        Array.ForEach(_instances, Start);
        await IsWholeAsync();
        _balancer = NodeProcess.StartTool("haproxy", _files.Root, "-f", _files.Write("haproxy.cfg", HaProxy()));
    }

    public void Start(BankInstance instance)
    {
        string[] settings =
        [
            "akkaPort=0", "security.insecure=on", Timing.Short, "links.redialMax=1s",
            .. _isOnPostgreSql ? [] : new[] { $"node={instance.Name}", $"dataDirectory={instance.Folder}", "store.reserve=0" },
        ];
        instance.Start([.. _arguments, .. settings.Select(NodeProcess.OfHost)]);
    }

    /// <summary>Makes an instance hold a payment before its save and another before its reply. Returns how many it has caught.</summary>
    public async Task<int> SetTrapsAsync(BankInstance instance)
    {
        using var response = await _http.PostAsync(new Uri(instance.Http, "traps"), null);
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<bool[]>())!.Count(isCaught => isCaught);
    }

    /// <summary>Drops all packets between an instance and the others. The load balancer and the databases still reach it.</summary>
    public Task CutOffAsync(BankInstance instance) => _network!.IsolateAsync(Array.IndexOf(_instances, instance));

    public Task MendAsync() => _network!.MendAsync();

    /// <summary>Waits until all instances are healthy and run rooms.</summary>
    public async Task IsWholeAsync()
    {
        foreach (var instance in _instances)
            await UntilAsync($"{instance.Name} is healthy", () => SucceedsAsync(HttpMethod.Get, instance, "health"));
        await RunRoomsAsync(_instances);
    }

    /// <summary>Waits until the other instances have taken over all rooms.</summary>
    public async Task ServesWithoutAsync(BankInstance lost)
    {
        BankInstance[] others = [.. _instances.Except([lost])];
        await RunRoomsAsync(others);
        await UntilAsync($"all rooms reply without {lost.Name}", () => SucceedsAsync(HttpMethod.Post, others[0], "ping"));
    }

    /// <summary>Repeats a request until it has a reply.</summary>
    public async Task<T> ReadAsync<T>(BankInstance instance, string path)
        where T : class
    {
        T? result = null;
        await UntilAsync($"{instance.Name} answers {path}", async () =>
        {
            using var response = await _http.GetAsync(new Uri(instance.Http, path));
            result = response.IsSuccessStatusCode ? await response.Content.ReadFromJsonAsync<T>() : null;
            return result is not null;
        });
        return result!;
    }

    public Task UntilAsync(string what, Func<Task<bool>> condition) => Eventually.HoldsAsync(condition, () => $"{what}\n{Context}");

    public async ValueTask DisposeAsync()
    {
        if (_balancer is not null)
            await _balancer.DisposeAsync();
        foreach (var instance in _instances)
            await instance.DisposeAsync();
        _relays.ForEach(relay => relay.Dispose());
        if (_network is not null)
            await _network.DisposeAsync();
        await Rows.DisposeAsync();
        await _fleetDatabase.DisposeAsync();
        _http.Dispose();
        _files.Dispose();
    }

    private Task RunRoomsAsync(BankInstance[] instances) => UntilAsync($"exactly {instances.Length} instances run rooms", async () =>
    {
        await using var client = new ManagerClient([.. instances.Select(instance => instance.Manager)]);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        try
        {
            var view = await client.RoomsAsync(new RoomsRequest(), limit.Token);
            return view.Silent.Count == 0 && view.Workers.Count(worker => worker.HasLease) == instances.Length;
        }
        catch (Exception failure) when (failure is FleetException or OperationCanceledException)
        {
            return false;
        }
    });

    private async Task<bool> SucceedsAsync(HttpMethod method, BankInstance instance, string path)
    {
        try
        {
            using var request = new HttpRequestMessage(method, new Uri(instance.Http, path));
            using var response = await _http.SendAsync(request);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    // A server listens on loopback, which the namespaces reach through a relay at this process's own address.
    private string ConnectionStringOf(DatabaseServer server)
    {
        var host = _network!.Hosts[0];
        _relays.Add(new DatabaseRelay(IPAddress.Parse($"{host[..host.LastIndexOf('.')]}.1"), server.Port));
        return _relays[^1].ConnectionString;
    }

    // The health check is that of the manual. There is no affinity.
    private string HaProxy() => $"""
        global
            maxconn 200
        listen bank
            mode http
            bind {Address.Authority}
            timeout connect 2s
            timeout client 100s
            timeout server 100s
            timeout check 2s
            balance roundrobin
            option redispatch 1
            retry-on conn-failure 503
            option httpchk GET /health
            http-check expect status 200,503
            default-server check inter 500ms fall 3 on-marked-down shutdown-sessions
        {string.Join('\n', _instances.Select(instance => $"    server {instance.Name} {instance.Http.Authority}"))}

        """;
}
