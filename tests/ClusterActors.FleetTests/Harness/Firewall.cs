namespace ClusterActors.FleetTests.Harness;

/// <summary>Drops packets at the servers of an <see cref="IsolatedNetwork"/>, with nftables. The test still reaches every server.</summary>
/// <param name="network">The network.</param>
/// <param name="databasePort">A port of <see cref="IsolatedNetwork.TestHost"/> whose traffic counts as traffic between servers.</param>
internal sealed class Firewall(IsolatedNetwork network, int databasePort)
{
    private const string Faults = "faults";

    private readonly List<ProxiedConnection> _lost = [];
    private int _generation;

    /// <summary>Drops a share of the packets in both directions.</summary>
    public Task LoseAsync(int server, int percent) => ReplaceAsync(server, Faults, $"numgen random mod 100 < {percent} drop");

    /// <summary>Drops what some servers send to a server. Its own packets still reach them.</summary>
    public Task BlockAsync(int server, IEnumerable<int> senders) =>
        ReplaceAsync(server, Faults, [.. senders.Select(sender => $"ip saddr {network.Hosts[sender]} drop")]);

    /// <summary>Drops the packets to one port of a server.</summary>
    public Task ClosePortAsync(int server, int port) => ReplaceAsync(server, Faults, $"ip daddr {network.Hosts[server]} tcp dport {port} drop");

    /// <summary>Drops the packets of a server's open connections for ever, and lets new connections pass, as a firewall does after its restart.</summary>
    public Task ForgetConnectionsAsync(int server)
    {
        var mark = ++_generation;
        return ReplaceAsync(server, "connections", $"tcp flags syn ct mark set {mark}", $"ct mark {mark} accept", "ip protocol tcp drop");
    }

    /// <summary>Drops the packets of one connection for ever, as a firewall does that has evicted its entry.</summary>
    public Task LoseAsync(ProxiedConnection connection)
    {
        _lost.Add(connection);
        var rules = from lost in _lost
                    where lost.Server == connection.Server
                    from way in new[] { (lost.From, lost.To), (From: lost.To, To: lost.From) }
                    select $"ip saddr {way.From.Address} tcp sport {way.From.Port} ip daddr {way.To.Address} tcp dport {way.To.Port} drop";
        return ReplaceAsync(connection.Server, "lost", [.. rules]);
    }

    /// <summary>Ends a server's fault. Forgotten and lost connections do not return.</summary>
    public Task OpenAsync(int server) => ReplaceAsync(server, Faults);

    private async Task ReplaceAsync(int server, string table, params string[] rules)
    {
        List<string> script = [$"add table ip {table}", $"flush table ip {table}"];

        // The rules see a packet as it is on the link: before it is redirected to a sidecar, or after it has left one.
        AddChain("prerouting", -150, "iif lo accept", $"ip saddr {network.TestHost} tcp sport != {databasePort} accept");
        AddChain("output", 0, "oif lo accept", "ip daddr 127.0.0.1 accept", $"ip daddr {network.TestHost} tcp dport != {databasePort} accept");
        await network.RunAsync(server, "nft", string.Join("; ", script));

        void AddChain(string hook, int priority, params string[] exemptions)
        {
            script.Add($"add chain ip {table} {hook} {{ type filter hook {hook} priority {priority}; }}");
            script.AddRange(exemptions.Concat(rules).Select(rule => $"add rule ip {table} {hook} {rule}"));
        }
    }
}
