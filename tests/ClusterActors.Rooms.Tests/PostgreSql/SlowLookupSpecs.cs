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
    [SkippableFact]
    public async Task Only_a_connection_after_a_slow_lookup_has_a_longer_timeout()
    {
        var settings = ConnectionDefaults.Parse($"{await server.CreateSchemaAsync()};Host=localhost;Timeout=120")!;
        var (reply, isSlow) = (new TaskCompletionSource<IPAddress[]>(), false);
        using var hosts = new DatabaseHosts(settings, names: new NameLookup(_ => isSlow ? reply.Task : Task.FromResult<IPAddress[]>([IPAddress.Loopback])));
        await Eventually.HoldsAsync(async () => await TimeoutOfNextAsync() == 120, () => "a connection has the configured timeout");

        isSlow = true;
        var opening = TimeoutOfNextAsync();
        await Eventually.HoldsAsync(() => hosts.LookupProblem is not null, "the lookup counts as slow");
        Assert.Equal("the DNS lookup of 'localhost' is slow; check the name servers", hosts.LookupProblem);
        reply.SetResult([IPAddress.Loopback]);

        Assert.Equal(140, await opening);
        Assert.Equal(0, hosts.Generation);
        await Eventually.HoldsAsync(async () => await TimeoutOfNextAsync() == 120, () => "the configured timeout applies again");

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
