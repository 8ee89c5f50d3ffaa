using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ClusterActors.Rooms.PostgreSql;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Dialing;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Subject", "PostgreSQL")]
public sealed class SlowLookupSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    [SkippableTheory]
    [InlineData(1, 120)]
    [InlineData(2, 140)]
    public async Task Only_a_connection_after_two_slow_lookups_has_a_longer_timeout(int slowLookups, int timeout)
    {
        var settings = ConnectionDefaults.Parse($"{await server.CreateSchemaAsync()};Host=localhost;Timeout=120")!;
        var (reply, lookups, configured) = (new TaskCompletionSource<IPAddress[]>(), 0, 0);
        using var hosts = new DatabaseHosts(settings, _ => configured++, new NameLookup(ResolveAsync));
        Assert.Equal(120, await TimeoutOfNextAsync());

        lookups = slowLookups;
        var opening = TimeoutOfNextAsync();
        await Eventually.HoldsAsync(() => hosts.LookupProblem is not null, "the lookup counts as slow");
        Assert.Equal("the DNS lookup of 'localhost' is slow; check the name servers", hosts.LookupProblem);
        reply.SetResult([IPAddress.Loopback]);

        Assert.Equal(timeout, await opening);
        Assert.Equal(1, configured);
        Assert.Equal(0, hosts.Generation);
        await Eventually.HoldsAsync(async () => await TimeoutOfNextAsync() == 120, () => "the configured timeout applies again");

        async Task<IPAddress[]> ResolveAsync(string name)
        {
            if (Interlocked.Decrement(ref lookups) < 0)
                return [IPAddress.Loopback];
            var started = Stopwatch.GetTimestamp();
            await Eventually.HoldsAsync(() => Stopwatch.GetElapsedTime(started) > DatabaseHosts.SlowAfter, "the lookup is slow");
            return await reply.Task;
        }

        async Task<int> TimeoutOfNextAsync()
        {
            await using var connection = (await hosts.OpenAsync()).Connection;
            return connection.ConnectionTimeout;
        }
    }

    [Fact]
    public async Task A_failed_lookup_names_the_host()
    {
        var names = new NameLookup(_ => Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound)));
        using var hosts = new DatabaseHosts(ConnectionDefaults.Parse($"Host=localhost:{server.Port}")!, names: names);

        var failure = await Assert.ThrowsAsync<NpgsqlException>(() => hosts.OpenAsync());

        Assert.StartsWith("the DNS lookup of 'localhost' failed", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db", "db")]
    [InlineData("db:5433", "db")]
    [InlineData("10.0.0.1:5433", null)]
    [InlineData("::1", null)]
    [InlineData("[::1]:5433", null)]
    [InlineData("/run/postgresql", null)]
    [InlineData("@postgresql", null)]
    public void Only_names_are_looked_up(string host, string? name) => Assert.Equal(name, NamedHost.NameIn(host));
}
