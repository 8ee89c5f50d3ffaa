using ClusterActors.Rooms.PostgreSql;
using Npgsql;

namespace ClusterActors.Rooms.Tests;

public class MultiplexingSpecs
{
    [Theory]
    [InlineData("Host=localhost")]
    [InlineData("Host=localhost;multiplexing=true")]
    public void A_data_source_never_multiplexes(string connectionString)
    {
        using var source = Assert.Single(ConnectionDefaults.CreateBuilders(ConnectionDefaults.Parse(connectionString)!, configure: null)).Build();

        Assert.False(new NpgsqlConnectionStringBuilder(source.ConnectionString).Multiplexing);
    }
}
