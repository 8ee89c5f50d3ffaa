using System.Collections.Immutable;
using System.Net;
using ClusterActors.Protocol.Access;
using ClusterActors.Store.Files;

namespace ClusterActors.Core.Configuration;

/// <summary>Section <c>security</c>: who may connect to this node, and how they authenticate (PROTOCOL.md section 6).</summary>
internal sealed record SecuritySettings
{
    /// <summary>The secret that all nodes share; <see langword="null"/> disables authentication. Key <c>secretFile</c>.</summary>
    public required SharedSecret? Secret { get; init; }

    /// <summary>
    /// A separate secret for operators, so that they do not need <see cref="Secret"/>. Key <c>operatorSecretFile</c>.
    /// </summary>
    public required SharedSecret? OperatorSecret { get; init; }

    /// <summary>The secret for read-only access. Key <c>viewerSecretFile</c>.</summary>
    public required SharedSecret? ViewerSecret { get; init; }

    /// <summary>The secret for backends, which allows only the push API. Key <c>pushSecretFile</c>.</summary>
    public SharedSecret? PushSecret { get; init; }

    /// <summary>Whether the fleet can be viewed without authentication. Key <c>anonymousView</c>; by default, only without a secret.</summary>
    public required bool AnonymousView { get; init; }

    /// <summary>Whether other machines can use the cluster port without authentication. Key <c>insecure</c>, on or off.</summary>
    public required bool Insecure { get; init; }

    /// <summary>Whether a built-in handler may serve a store to a network without authentication. Key <c>openData</c>, on or off.</summary>
    internal bool OpenData { get; init; }

    /// <summary>
    /// The web origins of other hosts that client ports accept: <c>null</c> for local files, <c>*</c> for all. Key
    /// <c>allowedOrigins</c>.
    /// </summary>
    public ImmutableArray<string> AllowedOrigins { get; init; } = [];

    /// <summary>Proxies and load balancers that are trusted to report a client's address. Key <c>trustedProxies</c>.</summary>
    public ImmutableArray<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>What each network in <see cref="TrustedProxies"/> is declared to send. Undeclared networks are absent.</summary>
    internal ImmutableDictionary<IPNetwork, ProxyKind> ProxyKinds { get; init; } = ImmutableDictionary<IPNetwork, ProxyKind>.Empty;

    /// <summary>The second secrets whose files are configured. Keys <c>secondSecretFile</c> and the like.</summary>
    private ImmutableDictionary<SecretKind, (string File, SharedSecret? Secret)> Seconds { get; init; } =
        ImmutableDictionary<SecretKind, (string, SharedSecret?)>.Empty;

    /// <summary>Returns a warning if every local user can read the secret's file; otherwise <see langword="null"/>.</summary>
    /// <param name="secret">The secret.</param>
    public static string? WhyNoSecret(SharedSecret? secret) => secret?.FilePath is { } file && OwnerFiles.IsOpenToOthers(file)
        ? $"Every user of this machine can read the secret in {file}. Restrict it with 'chmod 600 {file}'."
        : null;

    /// <summary>Whether links must authenticate.</summary>
    public bool AsksForProof => Secret is not null && !Insecure;

    /// <summary>Returns the secrets of a kind; <see langword="null"/> if it has none.</summary>
    internal SecretPair? PairOf(SecretKind kind)
    {
        var own = kind switch { SecretKind.Fleet => Secret, SecretKind.Operator => OperatorSecret, SecretKind.Viewer => ViewerSecret, _ => PushSecret };
        return own is null ? null : Seconds.TryGetValue(kind, out var second) ? new SecretPair(own, second.File, second.Secret) : new SecretPair(own);
    }

    /// <summary>Returns the accepted secrets of a kind, the node's own first.</summary>
    internal ImmutableArray<SharedSecret> Accepted(SecretKind kind) => PairOf(kind)?.Accepted ?? [];

    /// <summary>Returns the accepted secrets of all kinds.</summary>
    internal IEnumerable<SharedSecret> Accepted() => SecretKinds.All.SelectMany(kind => Accepted(kind));

    /// <summary>Returns the secrets that prove a scope on a link. A scope without its own uses those of the next higher one.</summary>
    internal ImmutableArray<SharedSecret> SecretsOf(AccessScope scope) => scope switch
    {
        AccessScope.Node => Accepted(SecretKind.Fleet),
        AccessScope.Operator => PairOf(SecretKind.Operator)?.Accepted ?? SecretsOf(AccessScope.Node),
        AccessScope.Viewer => PairOf(SecretKind.Viewer)?.Accepted ?? SecretsOf(AccessScope.Operator),
        _ => [],
    };

    /// <summary>Returns the fingerprint of each secret by the key of its setting.</summary>
    internal Dictionary<string, string> Fingerprints() => SecretKinds.All
        .SelectMany(kind => new[] { (Key: kind.Key(), Secret: PairOf(kind)?.Own), (Key: kind.SecondKey(), Secret: PairOf(kind)?.Second) })
        .Where(setting => setting.Secret is not null)
        .ToDictionary(setting => $"security.{setting.Key}", setting => setting.Secret!.Fingerprint, StringComparer.Ordinal);

    /// <summary>Replaces the secrets of a kind.</summary>
    internal SecuritySettings With(SecretKind kind, SecretPair? pair)
    {
        var settings = this with
        {
            Seconds = pair is { SecondFile.Length: > 0 } ? Seconds.SetItem(kind, (pair.SecondFile, pair.Second)) : Seconds.Remove(kind),
        };
        return kind switch
        {
            SecretKind.Fleet => settings with { Secret = pair?.Own },
            SecretKind.Operator => settings with { OperatorSecret = pair?.Own },
            SecretKind.Viewer => settings with { ViewerSecret = pair?.Own },
            _ => settings with { PushSecret = pair?.Own },
        };
    }

    /// <summary>Returns the reasons why a running node must not change to other secrets.</summary>
    internal IEnumerable<string> ValidateReplacement(SecuritySettings next) => SecretKinds.All
        .Select(kind => PairOf(kind) is { } pair && next.PairOf(kind) is { } other ? pair.ValidateReplacement(kind, other) : null)
        .Append(
            next.SharedPushSecret() is { } shared
                ? $"the push secret in {shared.FilePath} is also one of the other secrets, so it would allow more than pushing"
                : null)
        .OfType<string>();

    internal static SecuritySettings Read(SettingsReader reader)
    {
        var secret = Read(reader, "secretFile");
        var settings = new SecuritySettings
        {
            Secret = secret,
            OperatorSecret = Read(reader, "operatorSecretFile"),
            ViewerSecret = Read(reader, "viewerSecretFile"),
            PushSecret = Read(reader, "pushSecretFile"),
            AnonymousView = reader.OnOffOrAuto("anonymousView") ?? (secret is null),
            Insecure = reader.OnOff("insecure"),
            OpenData = reader.OnOff("openData"),
            AllowedOrigins = reader.List<string>(
                "allowedOrigins", "a list of origins such as https://chat.example.com, null for local files, or * for all", SettingParsers.Origin),
        };
        settings = SecretKinds.All.Aggregate(settings, (read, kind) => WithSecond(read, kind, reader));
        settings = reader.Complete(WithProxies(settings, reader));
        if (settings.Secret is null)
            RejectSecretDependentSettings(reader, settings);
        if (settings.SharedPushSecret() is { } push)
        {
            var key = push.Equals(settings.PushSecret) ? SecretKind.Push.Key() : SecretKind.Push.SecondKey();
            reader.Refuse(key, "it contains one of the other secrets, so it would allow more than pushing", "a file with a secret of its own, or empty");
        }

        return settings;
    }

    private SharedSecret? SharedPushSecret() =>
        Accepted(SecretKind.Push).FirstOrDefault(push => SecretKinds.All.Any(kind => kind != SecretKind.Push && Accepted(kind).Contains(push)));

    private static SecuritySettings WithSecond(SecuritySettings settings, SecretKind kind, SettingsReader reader)
    {
        var file = reader.FilePath(kind.SecondKey(), "the path of a file, or empty", static text => !text.Any(char.IsControl));
        if (file.Length == 0)
            return settings;
        if (SecretPair.ReadSecond(file, out var second) is { } problem)
            reader.Refuse(
                kind.SecondKey(), problem, $"a file with {SharedSecret.MinBytes} to {SharedSecret.MaxBytes} random bytes, or one that is empty or missing");
        if (settings.PairOf(kind) is { } pair)
            return settings.With(kind, pair with { SecondFile = file, Second = second });
        reader.Refuse(kind.SecondKey(), $"{kind.Key()} is not set, so there is no secret to rotate", $"empty, or {kind.Key()} to be set too", kind.Key());
        return settings;
    }

    private static SecuritySettings WithProxies(SecuritySettings settings, SettingsReader reader)
    {
        const string Allowed = "a list of addresses and networks, such as 10.0.0.7 or 10.0.0.0/24, each optionally followed by " +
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
        name,
        $"a file with {SharedSecret.MinBytes} to {SharedSecret.MaxBytes} random bytes, such as the output of 'head -c 32 /dev/urandom | base64', or empty");

    private static void RejectSecretDependentSettings(SettingsReader reader, SecuritySettings settings)
    {
        const string noAuthentication = "authentication is off because secretFile is not set";
        if (settings.OperatorSecret is not null)
            reader.Refuse("operatorSecretFile", noAuthentication, "empty, or secretFile to be set too", "secretFile");
        if (settings.ViewerSecret is not null)
            reader.Refuse("viewerSecretFile", noAuthentication, "empty, or secretFile to be set too", "secretFile");
        if (settings.PushSecret is not null)
            reader.Refuse("pushSecretFile", noAuthentication, "empty, or secretFile to be set too", "secretFile");
        if (!settings.AnonymousView)
            reader.Refuse(
                "anonymousView", "without secretFile, anyone who can reach the port can view the fleet", "on, or secretFile to be set too", "secretFile");
    }
}
