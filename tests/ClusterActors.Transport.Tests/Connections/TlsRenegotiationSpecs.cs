using System.ComponentModel;
using System.Diagnostics;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Tests.Harness;
using ClusterActors.Transport.Tls;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

/// <summary>A TLS 1.2 client cannot start a second handshake. The client is <c>openssl</c>, because .NET cannot ask for one.</summary>
public sealed class TlsRenegotiationSpecs() : TlsContract(TestEngine.Sockets)
{
    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_renegotiates_is_disconnected(bool isClientPort)
    {
        var role = isClientPort ? new TlsRole.Public(Certificate) : Role;
        var port = Host.Listen(connection => Echo(With(connection, role)));
        using var client = StartClient(port.Endpoint.ToString());
        try
        {
            await Journal.NextAsync<ConnectionNews.Opened>();
            await client.StandardInput.WriteLineAsync("before");
            Assert.True(await ReadsAsync(client.StandardOutput, "before"), "the first handshake failed");

            await client.StandardInput.WriteLineAsync("R");
            Assert.True(await ReadsAsync(client.StandardError, "RENEGOTIATING"), "the client did not renegotiate");

            // The client's input stays open, so only the server can end the connection.
            Assert.Equal(ConnectionEnd.Broken, (await Journal.NextAsync<ConnectionEvents.Disconnected>()).End);
        }
        finally
        {
            client.Kill();
        }
    }

    private static Process StartClient(string endpoint)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("openssl", ["s_client", "-tls1_2", "-connect", endpoint])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        }
        catch (Win32Exception)
        {
            throw new SkipException("The program openssl is not installed.");
        }
    }

    private static async Task<bool> ReadsAsync(StreamReader output, string expected)
    {
        while (await output.ReadLineAsync().WaitAsync(Eventually.Limit) is { } line)
        {
            if (line == expected)
                return true;
        }

        return false;
    }
}
