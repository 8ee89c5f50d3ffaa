using System.Text.Json;

namespace ClusterActors.Client;

/// <summary>The options of a <see cref="FleetPublisher"/>.</summary>
public sealed record FleetPublisherOptions
{
    /// <summary>
    /// The HTTP ports of one or more nodes, such as <c>http://manager-1:9280</c>. The next one is used if one is unavailable.
    /// </summary>
    public required IReadOnlyList<Uri> Urls { get; init; }

    /// <summary>The content of the fleet's <c>security.pushSecretFile</c>. A local fleet without secrets needs none.</summary>
    public string? Secret { get; init; }

    /// <summary>How long a request that had no effect is repeated while the fleet is busy or unreachable. Default: 30 s.</summary>
    public TimeSpan RetryTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The serializer options for values and hub arguments. Default: <see cref="JsonSerializerOptions.Web"/> (camelCase).</summary>
    public JsonSerializerOptions Json { get; init; } = JsonSerializerOptions.Web;

    /// <summary>Configures the HTTP connections, for example to trust a private CA.</summary>
    public Action<SocketsHttpHandler>? ConfigureHttp { get; init; }

    /// <summary>Describes the options without the secret.</summary>
    public override string ToString() => $"{nameof(FleetPublisherOptions)} {{ Urls = {string.Join(", ", Urls)} }}";
}
