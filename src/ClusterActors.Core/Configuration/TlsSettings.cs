using ClusterActors.Core.Certificates;

namespace ClusterActors.Core.Configuration;

/// <summary>Section <c>tls</c>: TLS on the client ports.</summary>
internal sealed record TlsSettings
{
    /// <summary>
    /// The settings of ports without an override; <see langword="null"/> for no TLS. Keys <c>certificate</c> and so on.
    /// </summary>
    public required PortTlsSettings? Common { get; init; }

    /// <summary>The overrides by port number; a <see langword="null"/> value disables TLS. Key <c>ports</c>.</summary>
    public required IReadOnlyDictionary<int, PortTlsSettings?> Ports { get; init; }

    /// <summary>Returns the TLS settings of a client port, or <see langword="null"/> if it is not encrypted.</summary>
    /// <param name="port">The port number.</param>
    public PortTlsSettings? Of(int port) => Ports.TryGetValue(port, out var own) ? own : Common;

    internal static TlsSettings Read(SettingsReader reader)
    {
        var common = PortTlsSettings.Read(reader, above: null);
        var ports = reader.PerPort("ports", [TlsSetting.Certificate, TlsSetting.Key, TlsSetting.PasswordFile], port =>
        {
            var own = port.Complete(PortTlsSettings.Read(port, common));
            RefuseUnusedAuthorities(port, own.ClientAuthorities, [own]);
            return OrNull(own);
        });
        RefuseUnusedAuthorities(reader, common.ClientAuthorities, [common, .. ports.Values]);
        return reader.Complete(new TlsSettings { Common = OrNull(common), Ports = ports });
    }

    /// <summary>Refuses the authorities of a section if none of its ports checks clients with them, unless the section turns that off itself.</summary>
    private static void RefuseUnusedAuthorities(SettingsReader reader, string authorities, PortTlsSettings?[] ports)
    {
        var isUsed = ports.Any(port => port is { ClientCertificates: not ClientCertificateDemand.Off } && port.ClientAuthorities == authorities);
        if (authorities.Length > 0 && !isUsed && !reader.IsUnset(TlsSetting.ClientAuthorities) && reader.IsUnset("clientCertificates"))
        {
            reader.Refuse(
                TlsSetting.ClientAuthorities,
                "no client is asked for a certificate, so every client is admitted",
                "clientCertificates = require too, or ask or off if you mean to admit clients without one");
        }
    }

    private static PortTlsSettings? OrNull(PortTlsSettings settings) => settings.Certificate.Length > 0 ? settings : null;
}

/// <summary>The certificate of a port and its policy for client certificates.</summary>
internal sealed record PortTlsSettings
{
    private const string PathOrNone = "the path of a file, or empty";

    /// <summary>A PEM file with the certificate chain, or a PFX file. Key <c>certificate</c>.</summary>
    public required string Certificate { get; init; }

    /// <summary>The file with the private key; empty if the key is in <see cref="Certificate"/>. Key <c>key</c>.</summary>
    public required string Key { get; init; }

    /// <summary>The file with the private key's password; empty if there is none. Key <c>passwordFile</c>.</summary>
    public required string PasswordFile { get; init; }

    /// <summary>Whether clients are asked for certificates of their own. Key <c>clientCertificates</c>.</summary>
    public required ClientCertificateDemand ClientCertificates { get; init; }

    /// <summary>A PEM file with the certificate authorities for client certificates. Key <c>clientAuthorities</c>.</summary>
    public required string ClientAuthorities { get; init; }

    /// <summary>What the files held when the configuration was read.</summary>
    internal PortCertificate? Loaded { get; init; }

    private (string, string, string, ClientCertificateDemand, string) Written => (Certificate, Key, PasswordFile, ClientCertificates, ClientAuthorities);

    /// <summary>Reads a section. If it equals <paramref name="above"/>, the files are not loaded or reported again.</summary>
    internal static PortTlsSettings Read(SettingsReader reader, PortTlsSettings? above)
    {
        var settings = ReadFiles(reader) with
        {
            ClientCertificates = reader.Choice(
                "clientCertificates", ("off", ClientCertificateDemand.Off), ("ask", ClientCertificateDemand.Ask), ("require", ClientCertificateDemand.Require)),
            ClientAuthorities = reader.FilePath(TlsSetting.ClientAuthorities, PathOrNone, IsPathOrEmpty),
        };
        return Load(reader, settings, above);
    }

    /// <summary>Reads the settings of a port without client certificates. Returns <see langword="null"/> for no TLS.</summary>
    internal static PortTlsSettings? ReadOwn(SettingsReader reader) =>
        Load(reader, ReadFiles(reader), above: null) is { Certificate.Length: > 0 } settings ? settings : null;

    private static PortTlsSettings ReadFiles(SettingsReader reader) => new()
    {
        Certificate = reader.FilePath(TlsSetting.Certificate, PathOrNone, IsPathOrEmpty),
        Key = reader.FilePath(TlsSetting.Key, PathOrNone, IsPathOrEmpty),
        PasswordFile = reader.FilePath(TlsSetting.PasswordFile, PathOrNone, IsPathOrEmpty),
        ClientCertificates = ClientCertificateDemand.Off,
        ClientAuthorities = "",
    };

    private static PortTlsSettings Load(SettingsReader reader, PortTlsSettings settings, PortTlsSettings? above)
    {
        if (above is not null && settings.Written == above.Written)
            return above;
        if (settings.Certificate.Length == 0)
            return RejectCertificateDependentSettings(reader, settings);
        if (settings is { ClientCertificates: not ClientCertificateDemand.Off, ClientAuthorities: "" })
        {
            reader.Refuse(
                TlsSetting.ClientAuthorities,
                "client certificates cannot be verified without a certificate authority",
                "a PEM file with the CA certificates",
                "clientCertificates");
            return settings;
        }

        try
        {
            return settings with { Loaded = PortCertificate.Load(settings) };
        }
        catch (CertificateException failure)
        {
            reader.Refuse(failure.Setting, failure.Message, AllowedFor(failure.Setting), TlsSetting.Certificate, TlsSetting.Key, TlsSetting.PasswordFile);
            return settings;
        }
    }

    internal static string AllowedFor(string setting) => setting switch
    {
        TlsSetting.Key => "a file with the private key in PEM, or empty if the certificate file contains it",
        TlsSetting.PasswordFile => "a file with the password of the private key",
        TlsSetting.ClientAuthorities => "a PEM file with the CA certificates",
        _ => "a PEM file with the certificate chain, or a PFX file",
    };

    private static PortTlsSettings RejectCertificateDependentSettings(SettingsReader reader, PortTlsSettings settings)
    {
        const string Plain = "TLS is off because no certificate is set";
        if (settings.Key.Length > 0)
            reader.Refuse(TlsSetting.Key, Plain, "empty, or certificate to be set too", TlsSetting.Certificate);
        if (settings.PasswordFile.Length > 0)
            reader.Refuse(TlsSetting.PasswordFile, Plain, "empty, or certificate to be set too", TlsSetting.Certificate);
        if (settings.ClientCertificates == ClientCertificateDemand.Require)
            reader.Refuse("clientCertificates", Plain, "off, or certificate to be set too", TlsSetting.Certificate);
        return settings;
    }

    private static bool IsPathOrEmpty(string text) => text.IndexOfAny(Path.GetInvalidPathChars()) < 0 && !text.Any(char.IsControl);
}

/// <summary>The policy for client certificates: <c>tls.clientCertificates</c>.</summary>
internal enum ClientCertificateDemand
{
    /// <summary>No certificate is requested.</summary>
    Off,

    /// <summary>A certificate is requested but optional.</summary>
    Ask,

    /// <summary>Clients without a valid certificate are rejected.</summary>
    Require,
}
