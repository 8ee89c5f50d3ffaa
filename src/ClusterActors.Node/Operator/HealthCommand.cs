using System.CommandLine;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Actors.Configuration;
using ClusterActors.Core.Configuration;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator;

/// <summary><c>health [--live]</c>: probes the node on this machine, for images that have no HTTP client.</summary>
internal static class HealthCommand
{
    private const int MaxReplyBytes = 16 * 1024;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static Command Create(OperatorConsole console)
    {
        var settings = new SettingsOptions();
        var live = new Option<bool>("--live")
        {
            Description = "Check only that the node responds. A draining worker is live, but not ready. If the HTTP port is off, this connects to "
                + "a client port or the cluster port.",
        };
        var command = new Command("health", "Check the node on this machine, given the settings that it runs with. Exits with 0 only if it is ready.") { live };
        settings.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var problem = await CheckAsync(settings.Read(parsed), parsed.GetValue(live), cancellation);
            if (problem is null)
                console.WriteLine("ok");
            else
                console.WriteError(problem);

            // Docker reserves exit code 2.
            return problem is null ? ExitCodes.Success : ExitCodes.Failed;
        });
        return command;
    }

    /// <returns>Null if the node is healthy, otherwise the reason.</returns>
    private static async Task<string?> CheckAsync(RunOptions options, bool isLiveness, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            var settings = (options with { ToleratesEnvironment = true }).Load().Settings;
            limit.CancelAfter(Timeout);
            if (settings.Http is { Enabled: true, Port: > 0 })
                return await GetAsync(settings.Http, isLiveness ? "livez" : "readyz", limit.Token);

            // The cluster port is open while a restore keeps the client ports closed.
            var address = settings.Bind == BindScope.Host ? settings.BusinessBindAddress : IPAddress.Loopback;
            var ports = settings.Ports.Take(1).Select(port => new IPEndPoint(address, port))
                .Append(new IPEndPoint(IPAddress.Loopback, settings.ClustersSwitch ? settings.ClustersPort : 0))
                .Where(endpoint => endpoint.Port > 0)
                .ToArray();
            if (!isLiveness || ports.Length == 0)
                return "The node cannot be checked without a fixed HTTP port. Set http.enabled = on and an http.port other than 0.";
            await ConnectToAnyAsync(ports, limit.Token);
            return null;
        }
        catch (ConfigurationException failure)
        {
            return failure.Errors[0].Sentence;
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException)
        {
            return $"The node does not respond: {failure.Message.TrimEnd('.')}.";
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"The node did not reply within {HumanUnits.Duration(Timeout)}.";
        }
    }

    private static async Task ConnectToAnyAsync(IPEndPoint[] ports, CancellationToken cancellation)
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(ports[0], cancellation);
        }
        catch (SocketException) when (ports.Length > 1)
        {
            await ConnectToAnyAsync(ports[1..], cancellation);
        }
    }

    private static async Task<string?> GetAsync(HttpSettings http, string path, CancellationToken cancellation)
    {
        // A port on "::" takes IPv4 too, and many containers have no IPv6 loopback address.
        var host = http.Host.Equals(IPAddress.Any) || http.Host.Equals(IPAddress.IPv6Any) ? IPAddress.Loopback : http.Host;
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, SslOptions = AnyCertificate() };
        using var client = new HttpClient(handler) { MaxResponseContentBufferSize = MaxReplyBytes };
        using var reply = await client.GetAsync(new UriBuilder(http.Tls is null ? "http" : "https", host.ToString(), http.Port, path).Uri, cancellation);
        return reply.StatusCode == HttpStatusCode.OK
            ? null
            : $"The node is not ready (status {(int)reply.StatusCode}): "
                + $"{(await reply.Content.ReadAsStringAsync(cancellation)).Trim().ReplaceLineEndings("; ")}";
    }

    // The certificate names the public host, and the request stays on this machine and carries no secret.
    private static SslClientAuthenticationOptions AnyCertificate() => new()
    {
        RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
        CertificateChainPolicy = new X509ChainPolicy { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
    };
}
