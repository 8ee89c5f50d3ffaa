using System.Collections.Immutable;
using System.Net;
using ClusterActors.Protocol.Access;
using ClusterActors.Store.Files;

namespace ClusterActors.Actors.Configuration;

/// <summary>Section <c>security</c>: who may talk to this server, and how he proves it (PROTOCOL.md section 6).</summary>
public sealed record SecuritySettings
{
    /// <summary>What the servers of the fleet know; <see langword="null"/>: nobody has to prove who he is. Key <c>secretFile</c>, the file it is in.</summary>
    public required SharedSecret? Secret { get; init; }

    /// <summary>What operators know, where they are not to know <see cref="Secret"/>. Key <c>operatorSecretFile</c>.</summary>
    public required SharedSecret? OperatorSecret { get; init; }

    /// <summary>What those know who may see the fleet and not command it. Key <c>viewerSecretFile</c>.</summary>
    public required SharedSecret? ViewerSecret { get; init; }

    /// <summary>Whether the fleet can be seen without a proof. Key <c>anonymousView</c>, on or off.</summary>
    public required bool AnonymousView { get; init; }

    /// <summary>
    /// Whether the cluster port may be reached from other machines although nobody has to prove who he is. Key <c>insecure</c>, on or off.
    /// </summary>
    public required bool Insecure { get; init; }

    /// <summary>
    /// Origins of web pages that business ports take although they are open on loopback only, <c>null</c> for pages from the disk, <c>*</c> for all. Key <c>allowedOrigins</c>.
    /// </summary>
    public ImmutableArray<string> AllowedOrigins { get; init; } = [];

    /// <summary>Proxies and load balancers that business ports believe when they say whom they pass on. Key <c>trustedProxies</c>.</summary>
    public ImmutableArray<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>What each network in <see cref="TrustedProxies"/> is declared to send. Undeclared networks are absent.</summary>
    internal ImmutableDictionary<IPNetwork, ProxyKind> ProxyKinds { get; init; } = ImmutableDictionary<IPNetwork, ProxyKind>.Empty;

    /// <summary>Warns of a secret that is none on this machine; <see langword="null"/> when only the owner of its file, and perhaps a group, can read it.</summary>
    /// <param name="secret">The secret.</param>
    public static string? WhyNoSecret(SharedSecret? secret) => secret?.FilePath is { } file && OwnerFiles.IsOpenToOthers(file)
        ? $"Every user of this machine can read the secret in {file}; 'chmod 600 {file}' leaves it to its owner."
        : null;

    /// <summary>Whether a link must prove what it is before it is treated so.</summary>
    public bool AsksForProof => Secret is not null && !Insecure;

    internal static SecuritySettings Read(SettingsReader reader)
    {
        var settings = new SecuritySettings
        {
            Secret = Read(reader, "secretFile"),
            OperatorSecret = Read(reader, "operatorSecretFile"),
            ViewerSecret = Read(reader, "viewerSecretFile"),
            AnonymousView = reader.OnOff("anonymousView"),
            Insecure = reader.OnOff("insecure"),
            AllowedOrigins = reader.List<string>(
                "allowedOrigins", "a list of origins like https://chat.example.com, of null for pages from the disk, or of * for all", SettingParsers.Origin),
        };
        settings = reader.Complete(WithProxies(settings, reader));
        if (settings.Secret is null)
            RefuseWhatNeedsSecret(reader, settings);
        return settings;
    }

    private static SecuritySettings WithProxies(SecuritySettings settings, SettingsReader reader)
    {
        const string Allowed = "a list of addresses and networks, as 10.0.0.7 or 10.0.0.0/24, each optionally followed by " +
            $"{TrustedProxy.ProxyProtocolWord} or {TrustedProxy.XForwardedForWord}";
        var proxies = reader.List<TrustedProxy>("trustedProxies", Allowed, TrustedProxy.Parse);
        if (proxies.Distinct().GroupBy(proxy => proxy.Network).FirstOrDefault(same => same.Count() > 1) is { } conflict)
            reader.Refuse("trustedProxies", $"{conflict.Key} is listed with different declarations", "one entry for each network");
        return proxies.IsEmpty ? settings : settings with
        {
            TrustedProxies = [.. proxies.Select(proxy => proxy.Network)],
            ProxyKinds = proxies
                .Where(proxy => proxy.Kind != ProxyKind.Undeclared)
                .DistinctBy(proxy => proxy.Network)
                .ToImmutableDictionary(proxy => proxy.Network, proxy => proxy.Kind),
        };
    }

    private static SharedSecret? Read(SettingsReader reader, string name) => reader.Secret(
        name, $"a file with {SharedSecret.MinBytes} to {SharedSecret.MaxBytes} random bytes, as 'head -c 32 /dev/urandom | base64' prints them, or empty");

    private static void RefuseWhatNeedsSecret(SettingsReader reader, SecuritySettings settings)
    {
        const string nobodyIsAsked = "the servers have no secret, so nobody is asked for one";
        if (settings.OperatorSecret is not null)
            reader.Refuse("operatorSecretFile", nobodyIsAsked, "empty, or secretFile as well", "secretFile");
        if (settings.ViewerSecret is not null)
            reader.Refuse("viewerSecretFile", nobodyIsAsked, "empty, or secretFile as well", "secretFile");
        if (!settings.AnonymousView)
            reader.Refuse("anonymousView", "the servers have no secret, so everybody who reaches the port sees the fleet", "on, or secretFile as well", "secretFile");
    }
}
