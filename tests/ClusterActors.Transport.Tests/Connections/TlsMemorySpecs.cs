using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ClusterActors.TestSupport;
using ClusterActors.Transport.Tls;
using Xunit;
using TlsSession = ClusterActors.Transport.Tls.TlsSession;

namespace ClusterActors.Transport.Tests.Connections;

/// <summary>The native memory of idle TLS sessions, measured in a separate process so that other tests do not disturb it.</summary>
public sealed class TlsMemorySpecs
{
    /// <summary>The argument that makes the test program call <see cref="Measure"/>.</summary>
    internal const string Command = "tls-memory";

    private const int Sessions = 50;

    [SkippableFact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Idle_sessions_hold_no_record_buffers()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Only OpenSSL on Linux releases its buffers.");
        var dotnet = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet");
        using var limit = new CancellationTokenSource(Eventually.Limit);

        var output = (await Process.RunAndCaptureTextAsync(dotnet, [typeof(Program).Assembly.Location, Command], limit.Token)).StandardOutput;

        // A client takes 19 KiB, an accepted link 32 KiB and a dialed link 47 KiB. The two buffers would add 33 KiB.
        Assert.Collection(
            output.Split(' ').Select(bytes => long.Parse(bytes, CultureInfo.InvariantCulture) / 1024),
            client => Assert.InRange(client, 1, 40),
            accepted => Assert.InRange(accepted, 1, 55),
            dialed => Assert.InRange(dialed, 1, 70));
    }

    /// <summary>Prints the native bytes that one idle session of each role holds.</summary>
    internal static int Measure()
    {
        using var authority = new TestAuthority();
        var certificate = SslStreamCertificateContext.Create(authority.Issue(), null, offline: true);
        var clients = Connect(new TlsRole.Public(certificate));
        var links = Connect(new TlsRole.Listener(certificate, TakesPlain: false));
        long[] bytes =
        [
            FreedBy(clients.Select(pair => pair.Server)),
            FreedBy(links.Select(pair => pair.Server)),
            FreedBy(links.Select(pair => pair.Client)),
        ];
        GC.KeepAlive(clients);
        Console.Write(string.Join(' ', bytes));
        return 0;
    }

    private static List<(TlsSession Client, TlsSession Server)> Connect(TlsRole role)
    {
        var pairs = new List<(TlsSession, TlsSession)>();
        var buffer = new byte[16];
        while (pairs.Count < Sessions)
        {
            var (client, server) = (new TlsSession(TlsRole.Dialer.Instance), new TlsSession(role));
            for (var round = 0; round < 4; round++)
            {
                Pass(client, server);
                Pass(server, client);
            }

            foreach (var (from, to) in new[] { (client, server), (server, client) })
            {
                from.Encrypt("hello"u8);
                Pass(from, to);
                Assert.Equal(5, to.Decrypt(buffer));
            }

            pairs.Add((client, server));
        }

        return pairs;
    }

    private static void Pass(TlsSession from, TlsSession to)
    {
        to.Arrived.Write(from.Leaving.Pending);
        from.Leaving.Consume(from.Leaving.Length);
        to.Advance(ended: false);
    }

    private static long FreedBy(IEnumerable<TlsSession> sessions)
    {
        var before = NativeBytes();
        foreach (var session in sessions)
            session.Dispose();
        return (before - NativeBytes()) / Sessions;
    }

    private static unsafe long NativeBytes()
    {
        const int BytesInUse = 7; // uordblks
        GC.Collect();
        GC.WaitForPendingFinalizers();
        var read = (delegate* unmanaged<MallocInfo>)NativeLibrary.GetExport(NativeLibrary.Load("libc.so.6"), "mallinfo2");
        var info = read();
        return (long)info[BytesInUse];
    }

    // struct mallinfo2 of glibc.
    [InlineArray(10)]
    private struct MallocInfo
    {
        private nuint _first;
    }
}
