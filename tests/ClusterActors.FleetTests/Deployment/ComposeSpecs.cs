using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using ClusterActors.Client;
using ClusterActors.Rooms.Tests;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>The nodes of the Compose files, each with the image's command and its own variables, in a network namespace.</summary>
[Trait("Category", "Gate")]
public sealed class ComposeSpecs : IAsyncLifetime, IDisposable
{
    private const string Put = "op=put&key=a&value=written";

    private readonly TemporaryFiles _files = new();
    private readonly List<NodeProcess> _nodes = [];
    private IsolatedNetwork? _network;
    private PostgreSqlServer? _database;

    private IReadOnlyList<string> Hosts => _network!.Hosts;

    private string OwnHost => Hosts[0][..Hosts[0].LastIndexOf('.')] + ".1";

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
        if (_database is not null)
            await _database.DisposeAsync();
        if (_network is not null)
            await _network.DisposeAsync();
    }

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    public async Task A_manager_sends_a_client_to_the_published_port_of_a_worker()
    {
        var services = await CreateNetworkAsync("compose.yaml");
        await StartAsync(services, variable => variable);

        await AskUntilAsync(Hosts[0], 9090, "action=0", "lease=");
        var allocation = await Fleet.AllocateAsync(new ServerAddress(Hosts[0], 9090));

        Assert.Equal("127.0.0.1", allocation.Url?.Host);
        var (worker, port) = (Array.FindIndex(services, service => service.Name == allocation.Node), allocation.Url!.Port);
        Assert.Contains($"\"127.0.0.1:{port}:{port}\"", services[worker].Text, StringComparison.Ordinal);
        await AskUntilAsync(Hosts[worker], port, Put, "ok=1");
    }

    [SkippableFact]
    public async Task The_instances_on_PostgreSQL_serve_the_same_data()
    {
        var services = await CreateNetworkAsync("compose.postgresql.yaml");
        _database = new PostgreSqlServer { Options = $"-c listen_addresses=127.0.0.1,{OwnHost}" };
        var (admin, role) = (await _database.CreateSchemaAsync(), PostgreSqlServer.GuardedRole);
        await PostgreSqlServer.ExecuteAsync(admin, $"CREATE ROLE {role} LOGIN PASSWORD '{ComposeService.Password}'");
        await PostgreSqlServer.ExecuteAsync(admin, $"CREATE DATABASE fleet OWNER {role}");

        await StartAsync(services, variable => variable.Replace("Username=fleet", $"Username={role};Port={_database.Port}", StringComparison.Ordinal));

        await AskUntilAsync(Hosts[0], 9090, Put, "ok=1");
        foreach (var host in Hosts)
            await AskUntilAsync(host, 9090, "op=get&key=a", "value=written");
    }

    [Fact]
    public async Task Check_config_warns_of_the_default_handler_on_PostgreSQL()
    {
        await using var check = NodeProcess.Start(
            "check-config", "hocon/docker.hocon", "--set", "security.openData=on", "--set", "postgreSql.connectionString=\"Host=127.0.0.1\"");

        Assert.Equal(0, await check.EndAsync());
        Assert.Contains("Warning: worker.handler = data", check.Output, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_worker_without_the_secret_says_so_while_it_waits_for_its_managers()
    {
        var services = await CreateNetworkAsync("compose.yaml");

        var worker = Start(services, services.Length - 1, ["CLUSTERS_ROLE=1", "HANDLER=echo", "CLUSTERS_SERVER=manager-1:9292"]);

        await Eventually.HoldsAsync(() => worker.Output.Contains("This node has no secret", StringComparison.Ordinal), () => worker.Output);
    }

    private static Task AskUntilAsync(string host, int port, string request, string expected)
    {
        var reply = "";
        return Eventually.HoldsAsync(IsExpectedAsync, () => $"the reply to {request} has {expected}: {reply}");

        async Task<bool> IsExpectedAsync()
        {
            using var limit = new CancellationTokenSource(Eventually.Limit);
            using var socket = new ClientWebSocket { Options = { Proxy = null } };
            await socket.ConnectAsync(new Uri($"ws://{host}:{port}/"), limit.Token);
            await socket.SendAsync(Encoding.UTF8.GetBytes(request), WebSocketMessageType.Text, endOfMessage: true, limit.Token);
            var buffer = new byte[4096];
            reply = Encoding.UTF8.GetString(buffer, 0, (await socket.ReceiveAsync(buffer, limit.Token)).Count);
            return reply.Contains(expected, StringComparison.Ordinal);
        }
    }

    private async Task<ComposeService[]> CreateNetworkAsync(string file)
    {
        var obstacle = await IsolatedNetwork.WhyNotAsync();
        Skip.If(obstacle is not null, obstacle);
        var services = ComposeService.NodesOf(file);
        _network = await IsolatedNetwork.CreateAsync(services.Length);
        return services;
    }

    private Task<NodeProcess[]> StartAsync(ComposeService[] services, Func<string, string> adapt)
    {
        var secret = _files.Write("fleet.secret", Guid.NewGuid().ToString());
        return Task.WhenAll(services.Select((service, index) => NodeProcess.ReadyAsync(Start(services, index, service.Variables.Select(Local)))));

        string Local(string variable) => adapt(variable).Replace("/run/secrets/fleet", secret, StringComparison.Ordinal);
    }

    private NodeProcess Start(ComposeService[] services, int index, IEnumerable<string> variables)
    {
        var names = string.Concat(Hosts.Zip(services, (host, service) => $"{host} {service.Name}\n"));
        var hostsFile = _files.Write($"hosts-{index}", $"127.0.0.1 localhost\n{OwnHost} postgres\n{names}");
        var command = File.ReadLines(Path.Combine(Repository.Root, "docker", "Dockerfile")).Single(line => line.StartsWith("CMD ", StringComparison.Ordinal));
        string[] call =
        [
            .. _network!.Within(index), "unshare", "--mount", "sh", "-c", "mount --bind \"$0\" /etc/hosts && exec \"$@\"", hostsFile,
            "env", $"DATA_DIRECTORY={Path.Combine(_files.Root, $"data-{index}")}", .. variables,
            "dotnet", Programs.Node, .. JsonSerializer.Deserialize<string[]>(command["CMD ".Length..])!,
        ];
        _nodes.Add(NodeProcess.StartTool(call[0], Repository.Root, call[1..]));
        return _nodes[^1];
    }
}
