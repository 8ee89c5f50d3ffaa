using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterActors.Node.Operator.Kubernetes;

/// <summary>A pod of a StatefulSet, which is named <c>SET-ORDINAL</c>.</summary>
internal sealed partial record StatefulSetPod(string Name, string Set, int Ordinal)
{
    private const int MaxReplyBytes = 64 * 1024;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns null if the text is not the name of such a pod.</summary>
    public static StatefulSetPod? Parse(string name) => PodName().Match(name) is { Success: true } match
        ? new StatefulSetPod(name, match.Groups["set"].Value, int.Parse(match.Groups["ordinal"].Value, CultureInfo.InvariantCulture))
        : null;

    /// <summary>Returns the address of the API server that Kubernetes gives every container, or null.</summary>
    public static Uri? ApiServer(Func<string, string?> environment) =>
        environment("KUBERNETES_SERVICE_HOST") is { } host && Uri.CheckHostName(host) != UriHostNameType.Unknown
        && ushort.TryParse(environment("KUBERNETES_SERVICE_PORT"), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? new UriBuilder("https", host, port).Uri
            : null;

    /// <summary>Returns the number of pods that the StatefulSet should have, or 0 if it has been deleted.</summary>
    /// <param name="server">The API server.</param>
    /// <param name="account">The directory of the service account, with the files <c>token</c>, <c>namespace</c> and <c>ca.crt</c>.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="KubernetesException">The number is unknown.</exception>
    public async Task<int> ReadReplicasAsync(Uri server, string account, CancellationToken cancellation)
    {
        try
        {
            var space = (await File.ReadAllTextAsync(Path.Combine(account, "namespace"), cancellation)).Trim();
            var token = (await File.ReadAllTextAsync(Path.Combine(account, "token"), cancellation)).Trim();
            using var handler = new SocketsHttpHandler
            {
                UseProxy = false,
                AllowAutoRedirect = false,
                SslOptions = CreateTlsOptions(Path.Combine(account, "ca.crt")),
            };
            using var client = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = MaxReplyBytes };
            client.DefaultRequestHeaders.Authorization = new("Bearer", token);
            using var reply = await client.GetAsync(
                new Uri(server, $"apis/apps/v1/namespaces/{Uri.EscapeDataString(space)}/statefulsets/{Set}/scale"), cancellation);
            if (reply.StatusCode == HttpStatusCode.NotFound)
                return 0;

            // The API server omits a count of 0.
            var scale = JsonElement.Parse(await reply.EnsureSuccessStatusCode().Content.ReadAsStringAsync(cancellation));
            return scale.GetProperty("spec").TryGetProperty("replicas", out var replicas) ? replicas.GetInt32() : 0;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested && failure is IOException or UnauthorizedAccessException or CryptographicException
            or HttpRequestException or TaskCanceledException or JsonException or FormatException or KeyNotFoundException or InvalidOperationException)
        {
            throw new KubernetesException($"Cannot read the scale of StatefulSet {Set} from {server}: {failure.GetBaseException().Message.TrimEnd('.')}.");
        }
    }

    private static SslClientAuthenticationOptions CreateTlsOptions(string authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            DisableCertificateDownloads = true,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(authorities);
        return new SslClientAuthenticationOptions { CertificateChainPolicy = policy };
    }

    [GeneratedRegex(@"^(?<set>[a-z0-9][a-z0-9-]{0,60})-(?<ordinal>[0-9]{1,6})\z")]
    private static partial Regex PodName();
}

/// <summary>The API server did not give the requested information.</summary>
internal sealed class KubernetesException(string message) : Exception(message);
