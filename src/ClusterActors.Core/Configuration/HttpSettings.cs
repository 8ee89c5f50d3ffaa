using System.Collections.Immutable;
using System.Net;
using System.Text;

namespace ClusterActors.Core.Configuration;

/// <summary>Section <c>http</c>: the port for the dashboard, the HTTP API and monitoring.</summary>
internal sealed record HttpSettings
{
    /// <summary>Whether the port is opened. Key <c>enabled</c>, on or off.</summary>
    public required bool Enabled { get; init; }

    /// <summary>The local address to listen on. Key <c>host</c>.</summary>
    public required IPAddress Host { get; init; }

    /// <summary>The port number. If it is 0 or in use, any free port is used. Key <c>port</c>.</summary>
    public required int Port { get; init; }

    /// <summary>
    /// The TLS settings; <see langword="null"/> for plain HTTP. Keys <c>certificate</c>, <c>key</c> and <c>passwordFile</c>.
    /// </summary>
    public required PortTlsSettings? Tls { get; init; }

    /// <summary>The host names under which a proxy or ingress publishes the port. Key <c>publicNames</c>.</summary>
    public ImmutableArray<string> PublicNames { get; init; } = [];

    /// <summary>Whether the port listens on loopback only.</summary>
    public bool IsOnLoopback => IPAddress.IsLoopback(Host);

    internal static HttpSettings Read(SettingsReader reader) => reader.Complete(new HttpSettings
    {
        Enabled = reader.OnOff("enabled"),
        Host = AddressOf(
            reader.Text("host", "an IP address of this machine: 0.0.0.0 or \"::\" for all, 127.0.0.1 for loopback only", text => AddressOf(text) is not null))!,
        Port = reader.Integer("port", 0, IPEndPoint.MaxPort),
        Tls = PortTlsSettings.ReadOwn(reader),
        PublicNames = reader.List(
            "publicNames", "a list of host names in ASCII, such as ops.example.com, without scheme, port or path", SettingParsers.Text(IsHostName)),
    });

    private static bool IsHostName(string text) => Ascii.IsValid(text) && Uri.CheckHostName(text) != UriHostNameType.Unknown;

    private static IPAddress? AddressOf(string text) =>
        text.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            ? IPAddress.Loopback
            : IPAddress.TryParse(text.Trim('[', ']'), out var address) ? address : null;
}
