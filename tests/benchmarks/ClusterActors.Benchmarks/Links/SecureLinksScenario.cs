using System.Diagnostics;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Benchmarks.Links;

/// <summary>Opens authenticated, encrypted links to a manager and leaves them idle, in two equal steps.</summary>
internal static class SecureLinksScenario
{
    // Enough to compile the code of the handshake.
    private const int WarmUpLinks = 50;

    /// <summary>Prints one line of <c>key=value</c> per step.</summary>
    /// <returns>0; 1 when a link could not be opened.</returns>
    public static async Task<int> RunAsync(int port, int pid, string secretFile, int links)
    {
        if (!SharedSecret.TryCreate(await File.ReadAllBytesAsync(secretFile), out var secret, out var reason))
            throw new InvalidDataException($"{secretFile}: {reason}");
        var settings = new ClientSettings { Key = new AccessKey(secret, AccessScope.Viewer, "bench") };
        var clients = new List<ManagerClient>();
        try
        {
            await OpenAsync(WarmUpLinks);
            for (var step = 0; step < 2; step++)
            {
                var (bytes, cpu) = (ResidentBytes(pid), ProcessCpu.Seconds(pid));
                await OpenAsync(links);
                Console.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"links={links} kib_each={(ResidentBytes(pid) - bytes) / 1024 / links} cpu_ms_each={(ProcessCpu.Seconds(pid) - cpu) * 1000 / links:F1}"));
            }

            return 0;
        }
        catch (FleetException failure)
        {
            await Console.Error.WriteLineAsync($"secure-links: {failure.Message}");
            return 1;
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }

        async Task OpenAsync(int count)
        {
            for (var i = 0; i < count; i++)
            {
                clients.Add(new ManagerClient([new ServerAddress("127.0.0.1", port)], settings));
                await clients[^1].ViewAsync();
            }
        }
    }

    private static long ResidentBytes(int pid)
    {
        using var process = Process.GetProcessById(pid);
        return process.WorkingSet64;
    }
}
