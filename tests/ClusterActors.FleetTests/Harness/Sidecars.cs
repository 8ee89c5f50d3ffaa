using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;

namespace ClusterActors.FleetTests.Harness;

/// <summary>A connection that a sidecar has opened to another machine.</summary>
/// <param name="Server">The server of the sidecar.</param>
/// <param name="From">The sidecar's end.</param>
/// <param name="To">The dialed address.</param>
/// <param name="Bytes">What it has carried in both directions.</param>
internal sealed record ProxiedConnection(int Server, IPEndPoint From, IPEndPoint To, long Bytes);

/// <summary>
/// Gives each server of an <see cref="IsolatedNetwork"/> a TCP proxy for its connections to the other servers and the database, as a service mesh does.
/// The proxy acknowledges all bytes, so a server's kernel cannot notice that a connection is lost. The test reaches the servers directly.
/// </summary>
internal sealed partial class Sidecars(IsolatedNetwork network, int databasePort) : IAsyncDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly List<Process> _proxies = [];
    private readonly int _outboundPort = FreePort.Next();
    private readonly int _inboundPort = FreePort.Next();

    public static bool AreAvailable => Tools.Has("haproxy") && Tools.Has("nft") && Tools.Has("ss");

    /// <summary>Starts the proxies. Call it before the servers connect.</summary>
    public async Task StartAsync()
    {
        // The address 0.0.0.0 stands for the one that was dialed. The user tells the proxy's sockets from those of the server, which runs as root.
        var config = _files.Write("sidecar.cfg", $"""
            global
              maxconn 500
              nbthread 1
              user nobody
            listen mesh
              bind :{_outboundPort},:{_inboundPort}
              timeout connect 10s
              timeout client 1h
              timeout server 1h
              server original 0.0.0.0

            """);
        foreach (var (server, host) in network.Hosts.Index())
        {
            _proxies.Add(Tools.Start("env", _files.Root, [.. network.Within(server), "haproxy", "-db", "-f", config]));
            await Eventually.HoldsAsync(async () => (await network.RunAsync(server, "ss", "-tlnH")).Contains($":{_inboundPort} "), () => "HAProxy listens");
            await network.RunAsync(server, "nft", $$"""
                add table ip mesh
                add chain ip mesh outbound { type nat hook output priority -100; }
                add rule ip mesh outbound ip daddr {{network.TestHost}} tcp dport != {{databasePort}} accept
                add rule ip mesh outbound meta skuid 0 ip daddr != { {{host}}, 127.0.0.0/8 } ip protocol tcp redirect to :{{_outboundPort}}
                add chain ip mesh inbound { type nat hook prerouting priority -100; }
                add rule ip mesh inbound ip saddr != {{network.TestHost}} ip protocol tcp redirect to :{{_inboundPort}}
                """);
        }
    }

    /// <summary>Returns the open connections between the machines, the busiest first.</summary>
    public async Task<List<ProxiedConnection>> ListAsync()
    {
        var connections = new List<ProxiedConnection>();
        foreach (var (server, host) in network.Hosts.Index())
        {
            var sockets = await network.RunAsync(server, "ss", "-4teinHO", "state", "established", $"not dst {host} and not sport = :{_inboundPort}");
            connections.AddRange(SocketOfProxy().Matches(sockets).Select(socket => new ProxiedConnection(
                server,
                IPEndPoint.Parse(socket.Groups["from"].Value),
                IPEndPoint.Parse(socket.Groups["to"].Value),
                ByteCount().Matches(socket.Value).Sum(count => long.Parse(count.Groups[1].Value, null)))));
        }

        return [.. connections.OrderByDescending(connection => connection.Bytes)];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var proxy in _proxies)
        {
            proxy.Kill();
            await proxy.WaitForExitAsync();
            proxy.Dispose();
        }

        _files.Dispose();
    }

    // The sockets of root have no uid.
    [GeneratedRegex(@"(?<from>[\d.]+:\d+) +(?<to>[\d.]+:\d+) .*\buid:.*")]
    private static partial Regex SocketOfProxy();

    [GeneratedRegex(@"bytes_(?:acked|received):(\d+)")]
    private static partial Regex ByteCount();
}
