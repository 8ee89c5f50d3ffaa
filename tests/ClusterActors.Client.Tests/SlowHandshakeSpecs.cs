using System.Text;
using ClusterActors.Protocol.Access;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Client.Tests;

/// <summary>A client on a busy machine, whose handshake arrives after the server has given up.</summary>
public class SlowHandshakeSpecs
{
    private static readonly byte[] Late = Encoding.ASCII.GetBytes("CshBBrain\r\nError:the handshake was not complete within 5 s\r\n");

    private readonly FakeTimeProvider _time = new();
    private readonly ClientSettings _settings = new() { Timeout = TimeSpan.FromSeconds(40), HandshakeTimeout = TimeSpan.FromSeconds(40) };

    private ClientSettings WithKey => SharedSecret.TryCreate("0123456789abcdefghij"u8, out var secret, out var reason)
        ? _settings with { Key = new AccessKey(secret, AccessScope.Operator, "ann") }
        : throw new InvalidOperationException(reason);

    [Fact]
    public async Task A_late_handshake_is_repeated()
    {
        await using var server = ScriptedServer.Start(RefuseAfter(6), connection => Managers.Allocate(connection, new ServerAddress("10.0.0.7", 9090)));
        await using var client = new ManagerClient([server.Address], _settings, _time);

        Assert.Equal("alpha", (await client.AllocateAsync()).Node);
    }

    [Fact]
    public async Task A_late_TLS_handshake_is_repeated_until_the_timeout_and_is_no_sign_of_a_missing_secret()
    {
        await using var server = ScriptedServer.Start(RefuseAfter(15), RefuseAfter(15), async connection =>
        {
            await connection.ReadAsync(1);
            _time.Advance(TimeSpan.FromSeconds(15));
            await connection.ReadToEndAsync();
        });
        await using var client = new ManagerClient([server.Address], WithKey, _time);

        var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.AllocateAsync());

        Assert.Contains("did not complete the TLS handshake within 40 s", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_that_refuses_TLS_immediately_has_no_secret()
    {
        await using var server = ScriptedServer.Start(RefuseAfter(6), RefuseAfter(0));
        await using var client = new ManagerClient([server.Address], WithKey, _time);

        var failure = await Assert.ThrowsAsync<ManagerUnreachableException>(() => client.AllocateAsync());

        Assert.Contains("it has no secret", failure.Message, StringComparison.Ordinal);
        await server.PlayedAsync();
    }

    private Func<ScriptedConnection, Task> RefuseAfter(int seconds) => async connection =>
    {
        await connection.ReadAsync(1);
        _time.Advance(TimeSpan.FromSeconds(seconds));
        await connection.SendAsync(Late);
        await connection.ReadToEndAsync();
    };
}
