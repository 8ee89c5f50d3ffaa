using System.Globalization;
using System.Net;
using System.Text.Json;

namespace ClusterActors.FleetTests.Harness;

/// <summary>
/// A network of namespaces, one for each server, around a bridge in a namespace of its own; the tests' own process is linked to it too. Any
/// direction between two servers can be cut: what is sent then vanishes. Linux and root only.
/// </summary>
public sealed class IsolatedNetwork : IAsyncDisposable
{
    private static readonly Lazy<Task<string?>> Reason = new(TryAsync);
    private static int _last;

    private readonly string _name;
    private readonly string _net;
    private readonly List<string> _spaces = [];
    private readonly List<(int From, int To)> _cuts = [];

    private IsolatedNetwork()
    {
        // Names and addresses that no other run has: 198.18.0.0/15 is set apart for tests (RFC 2544).
        var number = Interlocked.Increment(ref _last);
        _name = string.Create(CultureInfo.InvariantCulture, $"ca{Environment.ProcessId % 1_000_000}n{number}");
        _net = string.Create(CultureInfo.InvariantCulture, $"198.{18 + (number % 2)}.{(Environment.ProcessId + (number / 2)) % 256}");
    }

    /// <summary>The address of each server.</summary>
    public IReadOnlyList<string> Hosts { get; private set; } = [];

    /// <summary>The address at which the servers reach the tests' own process.</summary>
    public string TestHost => $"{_net}.1";

    /// <summary>Why there can be none here; null when there can.</summary>
    public static Task<string?> WhyNotAsync() => Reason.Value;

    /// <summary>Makes one for a number of servers.</summary>
    public static async Task<IsolatedNetwork> CreateAsync(int servers)
    {
        var network = new IsolatedNetwork();
        try
        {
            await network.BuildAsync(servers);
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    /// <summary>The program that starts a server in its place.</summary>
    public IReadOnlyList<string> Within(int server) => ["ip", "netns", "exec", Space(server)];

    /// <summary>Runs a command in a server's namespace, and returns its output.</summary>
    public Task<string> RunAsync(int server, params string[] command) => IpAsync(["netns", "exec", Space(server), .. command]);

    /// <summary>Limits both directions of a server's link, with a queue of 50 ms.</summary>
    public async Task LimitAsync(int server, int kilobitsPerSecond)
    {
        string[] shape = ["root", "tbf", "rate", $"{kilobitsPerSecond}kbit", "burst", "32kb", "latency", "50ms"];
        await RunAsync(server, ["tc", "qdisc", "replace", "dev", "eth0", .. shape]);
        await IpAsync(["netns", "exec", $"{_name}-hub", "tc", "qdisc", "replace", "dev", $"to-{server}", .. shape]);

        // Most Linux systems have this congestion control. Others treat a narrow link quite differently.
        await IpAsync("-n", Space(server), "route", "replace", $"{_net}.0/24", "dev", "eth0", "congctl", "cubic");
    }

    /// <summary>Returns the bytes that the network has carried so far.</summary>
    public async Task<long> CountBytesAsync()
    {
        var links = JsonElement.Parse(await IpAsync("-n", $"{_name}-hub", "-json", "-stats", "link", "show", "type", "veth"));
        return links.EnumerateArray().Sum(link => link.GetProperty("stats64").GetProperty("rx").GetProperty("bytes").GetInt64());
    }

    /// <summary>What one sends to the other vanishes.</summary>
    public async Task CutAsync(int from, int to)
    {
        _cuts.Add((from, to));
        await IpAsync("-n", Space(from), "route", "add", "blackhole", $"{Hosts[to]}/32");
    }

    /// <summary>Drops all packets between one server and the others. The test still reaches it.</summary>
    public async Task IsolateAsync(int server)
    {
        foreach (var other in Enumerable.Range(0, Hosts.Count).Where(other => other != server))
        {
            await CutAsync(server, other);
            await CutAsync(other, server);
        }
    }

    /// <summary>Nothing is cut any more.</summary>
    public async Task MendAsync()
    {
        foreach (var (from, to) in _cuts)
            await IpAsync("-n", Space(from), "route", "del", "blackhole", $"{Hosts[to]}/32");
        _cuts.Clear();
    }

    /// <summary>Removes all of it; the ends of a pair go with their namespace.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var space in _spaces)
            await Tools.RunAsync("ip", "/", "netns", "del", space);
    }

    private static async Task<string?> TryAsync()
    {
        if (!OperatingSystem.IsLinux())
            return "namespaces are of Linux";
        if (Environment.UserName != "root" || !Tools.Has("ip") || !Tools.Has("unshare"))
            return "namespaces need root and the programs ip and unshare";

        // Root in a container may not be allowed to.
        var space = $"ca{Environment.ProcessId}-try";
        var (made, network) = await Tools.RunAsync("ip", "/", "netns", "add", space);
        await Tools.RunAsync("ip", "/", "netns", "del", space);
        var (mounted, mount) = await Tools.RunAsync("unshare", "/", "--mount", "mount", "-t", "tmpfs", "none", "/mnt");
        return made == 0 && mounted == 0 ? null : $"no namespaces can be made here: {network} {mount}";
    }

    private static async Task<string> IpAsync(params string[] arguments)
    {
        var (code, output) = await Tools.RunAsync("ip", "/", arguments);
        Assert.True(code == 0, $"ip {string.Join(' ', arguments)}: {output}");
        return output;
    }

    private string Space(int server) => $"{_name}-{server}";

    private async Task BuildAsync(int servers)
    {
        var hub = $"{_name}-hub";
        await AddSpaceAsync(hub);
        await IpAsync("-n", hub, "link", "add", "bridge", "type", "bridge");
        await IpAsync("-n", hub, "link", "set", "bridge", "up");
        for (var server = 0; server < servers; server++)
        {
            var space = Space(server);
            await AddSpaceAsync(space);
            await IpAsync("-n", hub, "link", "add", $"to-{server}", "type", "veth", "peer", "name", "eth0", "netns", space);
            await IpAsync("-n", hub, "link", "set", $"to-{server}", "master", "bridge", "up");
            await IpAsync("-n", space, "addr", "add", $"{_net}.{server + 2}/24", "dev", "eth0");
            await IpAsync("-n", space, "link", "set", "eth0", "up");
        }

        await IpAsync("link", "add", _name, "type", "veth", "peer", "name", "to-tests", "netns", hub);
        await IpAsync("-n", hub, "link", "set", "to-tests", "master", "bridge", "up");
        await IpAsync("addr", "add", $"{TestHost}/24", "dev", _name);
        await IpAsync("link", "set", _name, "up");
        Hosts = [.. Enumerable.Range(2, servers).Select(last => IPAddress.Parse($"{_net}.{last}").ToString())];
    }

    private async Task AddSpaceAsync(string space)
    {
        await IpAsync("netns", "add", space);
        _spaces.Add(space);
        await IpAsync("-n", space, "link", "set", "lo", "up");
    }
}
