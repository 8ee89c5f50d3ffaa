using System.Collections.Immutable;
using ClusterActors.Core.Configuration;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Core.Certificates;

/// <summary>The TLS configurations of all client ports. Thread-safe.</summary>
internal sealed class ClientPortTls
{
    private readonly TlsSettings _settings;
    private readonly ImmutableArray<PortTls> _all;

    /// <param name="settings">Section <c>tls</c>, with its certificates already loaded.</param>
    public ClientPortTls(TlsSettings settings)
    {
        _settings = settings;
        _all = [.. settings.Ports.Values.Prepend(settings.Common).OfType<PortTlsSettings>().Distinct().Select(each => new PortTls(each))];
    }

    /// <summary>The distinct configurations.</summary>
    public IReadOnlyList<PortTls> All => _all;

    /// <summary>Returns the configuration of a port; null if it does not use TLS.</summary>
    public PortTls? Of(int port) => _settings.Of(port) is { } wanted ? _all.First(each => each.Settings == wanted) : null;
}

/// <summary>The TLS configuration of one or more client ports. A connection keeps the certificate that it started with.</summary>
internal sealed class PortTls(PortTlsSettings settings)
{
    private volatile PortCertificate _current = settings.Loaded!;

    /// <summary>Where the certificate comes from.</summary>
    public PortTlsSettings Settings { get; } = settings;

    public PortCertificate Current
    {
        get => _current;
        set => _current = value;
    }

    /// <summary>The TLS options for a new connection.</summary>
    public TlsRole Role => _current.Role;
}
