using System.Globalization;
using System.Net;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>Instances of the sample Auction that all have the same folder, command and environment, behind a load balancer's health checks.</summary>
internal sealed partial class AuctionInstances : IAsyncDisposable
{
    private const string Issuer = "test";

    private readonly ScratchFolder _secrets = new();
    private readonly ScratchFolder _folder = new();
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly List<NodeProcess> _all = [];
    private readonly HttpClient _http = new();
    private readonly string[] _command;
    private volatile NodeProcess[] _ready = [];

    /// <param name="database">The connection string.</param>
    /// <param name="worker">The handler's assembly; by default that of this build.</param>
    public AuctionInstances(string database, string? worker = null)
    {
        const string Bearer = "Authentication__Schemes__Bearer__";
        var secret = Path.Combine(_secrets.Path, "fleet.secret");
        File.WriteAllText(secret, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        worker ??= Programs.Built("samples/Auction/Worker", "Auction.Worker");
        _command =
        [
            // Nothing can be written to this home, where ASP.NET Core would keep a key that the sample does not use.
            "HOME=/dev/null", $"TMPDIR={_folder.Path}", "DOTNET_EnableDiagnostics=0",
            $"ClusterActors__postgreSql__connectionString={database}", $"ClusterActors__security__secretFile={secret}",
            $"ClusterActors__worker__handler=Auction.Worker.AuctionHandler, {worker}",

            // The instances share one machine, and the test must stay on loopback.
            "ClusterActors__host=127.0.0.1", "ClusterActors__port=0", "ClusterActors__http__port=0",
            $"{Bearer}Authority=", $"{Bearer}ValidIssuer={Issuer}", $"{Bearer}SigningKeys__0__Issuer={Issuer}", $"{Bearer}SigningKeys__0__Value={Convert.ToBase64String(_key)}",
        ];
    }

    /// <summary>The program of the instances that start from now on.</summary>
    public string Program { get; set; } = Programs.Node;

    /// <summary>The instances to which the load balancer sends clients, the oldest first.</summary>
    public IReadOnlyList<NodeProcess> Ready => _ready;

    /// <summary>What the instances have written to their working and temporary directory.</summary>
    public string[] WrittenFiles => Directory.GetFileSystemEntries(_folder.Path, "*", SearchOption.AllDirectories);

    public string Context() => string.Join("\n\n", _all.Select(node => string.Join('\n', node.Output.Split('\n').TakeLast(40))));

    public string TokenOf(string user) => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Issuer = Issuer,
        Audience = "auction",
        Subject = new ClaimsIdentity([new Claim("sub", user)]),
        SigningCredentials = new SigningCredentials(new SymmetricSecurityKey(_key), SecurityAlgorithms.HmacSha256),
    });

    /// <summary>Starts instances at the same time, and waits until they are ready.</summary>
    public async Task StartAsync(int count = 1)
    {
        string[] command = [.. _command, "dotnet", Program, "run", "--env"];
        var nodes = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => NodeProcess.RunToolAsync("env", _folder.Path, command)));
        _all.AddRange(nodes);
        foreach (var node in nodes)
            await Eventually.HoldsAsync(() => IsReadyAsync(node), () => $"an instance is ready\n{Context()}");
        _ready = [.. _ready, .. nodes];
    }

    public async Task StopAsync(Signal signal, params NodeProcess[] nodes)
    {
        _ready = [.. _ready.Except(nodes)];
        Array.ForEach(nodes, node => node.Send(signal));
        var codes = await Task.WhenAll(nodes.Select(node => node.EndAsync()));
        Assert.True(signal == Signal.Kill || codes.All(code => code == 0), Context());
    }

    /// <summary>Returns the ready instance that last logged that it became the leader.</summary>
    public NodeProcess Leader() => _ready.MaxBy(node =>
        LeaderLine().Matches(node.Output).Select(line => long.Parse(line.Groups[1].Value, CultureInfo.InvariantCulture)).DefaultIfEmpty().Max())!;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _all)
            await node.DisposeAsync();
        _http.Dispose();
        _folder.Dispose();
        _secrets.Dispose();
    }

    [GeneratedRegex(@"it holds management authority at epoch (\d+)")]
    private static partial Regex LeaderLine();

    [GeneratedRegex(@"dashboard +(http://\S+/)")]
    private static partial Regex DashboardLine();

    private async Task<bool> IsReadyAsync(NodeProcess node)
    {
        if (DashboardLine().Match(node.Output) is not { Success: true } line)
            return false;
        using var response = await _http.GetAsync(new Uri($"{line.Groups[1].Value}readyz"));
        return response.StatusCode == HttpStatusCode.OK;
    }
}
