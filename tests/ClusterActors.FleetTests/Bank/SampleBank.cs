using System.Net;
using System.Net.Http.Json;
using ClusterActors.Node.Tests.Operator;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.FleetTests.Bank;

/// <summary>A fleet of the sample Bank with two instances, which share a new table of accounts.</summary>
internal sealed class SampleBank : IAsyncDisposable
{
    private sealed record Row(string Id, long Balance);

    private sealed record Table(Row[] Richest);

    private readonly ScratchFolder _data = new();
    private readonly HttpClient _http = new(new HttpClientHandler { UseCookies = false, UseProxy = false, AllowAutoRedirect = false }) { Timeout = Eventually.Limit };
    private readonly int[] _clusterPorts = [FreePort.Next(), FreePort.Next()];
    private readonly Uri[] _addresses = [new($"http://127.0.0.1:{FreePort.Next()}"), new($"http://127.0.0.1:{FreePort.Next()}")];
    private readonly NodeProcess[] _instances;

    /// <param name="database">The fleet's PostgreSQL; null for the embedded store.</param>
    public SampleBank(string? database) => _instances = [.. _addresses.Select((_, index) => Start(index, database))];

    public static string Folder { get; } = Path.Combine(Repository.Root, "samples/Bank");

    public static string Program => Programs.Published("Bank");

    public string Context => string.Join("\n---\n", _instances.Select(instance => string.Join('\n', instance.Output.Split('\n').TakeLast(60))));

    /// <summary>Signs in as soon as the instance works, and returns the cookie.</summary>
    public async Task<string> SignInAsync(int instance, string user)
    {
        string? cookie = null;
        await Eventually.HoldsAsync(
            async () =>
            {
                if (!_instances[instance].Output.Contains("Now listening", StringComparison.Ordinal))
                    return false;
                using var reply = await _http.PostAsync(new Uri(_addresses[instance], $"login?name={user}"), null);
                cookie = reply.StatusCode == HttpStatusCode.OK ? reply.Headers.GetValues("Set-Cookie").Single().Split(';')[0] : null;
                return cookie is not null;
            },
            () => $"{user} signs in\n{Context}");
        return cookie!;
    }

    public async Task<HubConnection> ConnectAsync(int instance, string cookie)
    {
        var connection = new HubConnectionBuilder()
            .WithUrl(new Uri(_addresses[instance], "bank"), HttpTransportType.WebSockets, options =>
            {
                options.SkipNegotiation = true;
                options.Headers["Cookie"] = cookie;
                options.WebSocketConfiguration = socket => socket.Proxy = null;
            })
            .Build();
        connection.HandshakeTimeout = connection.ServerTimeout = Eventually.Limit;
        await connection.StartAsync();
        return connection;
    }

    /// <summary>Returns the balances in the table.</summary>
    public async Task<Dictionary<string, long>> ReadRowsAsync(int instance, string cookie)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(_addresses[instance], "admin/accounts")) { Headers = { { "Cookie", cookie } } };
        using var reply = await _http.SendAsync(request);
        return (await reply.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Table>())!.Richest.ToDictionary(row => row.Id, row => row.Balance);
    }

    /// <summary>Runs <c>clusteractors backup</c>, which must succeed, and returns all that it has printed.</summary>
    public async Task<string> BackupAsync(params string[] arguments)
    {
        var console = CapturedConsole.WithRealTime(width: 200);
        var code = await console.RunAsync(["backup", .. arguments, "--manager", $"127.0.0.1:{_clusterPorts[0]}", "--timeout", "60"]);
        Assert.True(code == 0, $"{console.Output}{console.Errors}\n{Context}");
        return console.Output + console.Errors;
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        foreach (var instance in _instances)
            await instance.DisposeAsync();
        _data.Dispose();
    }

    private NodeProcess Start(int index, string? database)
    {
        string[] settings =
        [
            "host=127.0.0.1", $"clustersPort={_clusterPorts[index]}", "akkaPort=0",
            .. database is not null ? [] : new[]
            {
                $"node=bank-{index}", $"dataDirectory={_data.Path}", "store.reserve=0",
                $"clustersServer={string.Join(',', _clusterPorts.Select(port => $"127.0.0.1:{port}"))}",
            },
        ];
        return NodeProcess.StartTool(
            "dotnet",
            Folder,
            [
                Program, $"--Urls={_addresses[index]}", $"--ConnectionStrings:Sqlite=Data Source={_data.Path}/bank.db", .. settings.Select(NodeProcess.OfHost),
                .. database is null ? [] : new[] { $"--ConnectionStrings:Fleet={database}" },
            ]);
    }
}
