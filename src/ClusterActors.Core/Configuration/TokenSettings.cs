using System.Collections.Immutable;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Core.Configuration;

/// <summary>Section <c>tokens</c>: how clients authenticate with JSON Web Tokens (RFC 7519).</summary>
internal sealed record TokenSettings
{
    private const string KeysKey = "keys";
    private const string IssuerKey = "issuer";
    private const string AudienceKey = "audience";
    private const string KeysForm =
        "a file with public keys or certificates in PEM or a JSON Web Key Set, or the https URL of a key set or an OpenID discovery document";

    // ConfigurationManager accepts no shorter interval.
    private static readonly TimeSpan MinRefreshInterval = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Where the keys that verify tokens are: a file, a JWKS URL or an OpenID discovery URL. If empty, clients need no
    /// token. Key <c>keys</c>.
    /// </summary>
    public required string Keys { get; init; }

    /// <summary>The required <c>iss</c> claim. If empty, any issuer is accepted. Key <c>issuer</c>.</summary>
    public required string Issuer { get; init; }

    /// <summary>The first accepted audience. A worker with keys has one. Key <c>audience</c>.</summary>
    public required string Audience { get; init; }

    /// <summary>The other accepted audiences, if <c>audience</c> is a list.</summary>
    public ImmutableArray<string> AdditionalAudiences { get; init; } = [];

    /// <summary>The name of the cookie that holds a browser's token; empty for none. Key <c>cookie</c>.</summary>
    public required string Cookie { get; init; }

    /// <summary>The claims whose values are roles. Dots lead into nested objects. Key <c>roleClaims</c>.</summary>
    public ImmutableArray<string> RoleClaims { get; init; } = [];

    /// <summary>How often keys are fetched again from a URL. Key <c>refreshInterval</c>.</summary>
    public TimeSpan RefreshInterval { get; init; } = MinRefreshInterval;

    /// <summary>Whether keys may be fetched from another machine without TLS. Key <c>allowHttp</c>.</summary>
    public bool AllowHttp { get; init; }

    /// <summary>All accepted audiences.</summary>
    internal ImmutableArray<string> Audiences => [.. AdditionalAudiences.Prepend(Audience).Where(audience => audience.Length > 0)];

    /// <summary>What the key file held when the configuration was read; <see langword="null"/> without a file.</summary>
    internal TokenKeySet? FileKeys => ReadFile is { } file && file.Path == Keys ? file.Keys : null;

    // The path is kept because a program may replace Keys in a copy of these settings.
    private (string Path, TokenKeySet Keys)? ReadFile { get; init; }

    internal static TokenSettings Read(SettingsReader reader)
    {
        var keys = reader.FilePath(KeysKey, "the path of a file, a URL, or empty", HasNoControls, static text => KeyLocation.IsUrl(text) ? -1 : 0);
        var issuer = reader.Text(IssuerKey, "a string, or empty", HasNoControls);
        var audiences = reader.WholeList<string>(AudienceKey, "a string, a list of strings, or empty", ParseAudiences);
        var settings = reader.Complete(new TokenSettings
        {
            Keys = keys,
            Issuer = issuer,
            Audience = audiences.FirstOrDefault(""),
            AdditionalAudiences = [.. audiences.Skip(1)],
            Cookie = reader.Text(
                "cookie", "the name of a cookie, or empty", static text => text.All(letter => letter is > ' ' and < (char)0x7f and not (';' or '=' or ','))),
            RoleClaims = reader.List("roleClaims", "a list of claim names", SettingParsers.Text(IsName)),
            RefreshInterval = reader.Time("refreshInterval", MinRefreshInterval, TimeSpan.FromDays(1)),
            AllowHttp = reader.OnOff("allowHttp"),
        });
        if (KeyLocation.IsUrl(keys))
            settings.CheckUrl(reader);
        else if (keys.Length > 0)
            return settings with { ReadFile = (keys, ReadKeys(reader, keys)) };
        return settings;
    }

    /// <summary>Refuses half of the settings. Only workers check tokens, so a manager may share such settings.</summary>
    internal void CheckForWorker(SettingsReader reader)
    {
        if (Keys.Length == 0 && (Issuer.Length > 0 || !Audiences.IsEmpty))
            reader.Refuse(KeysKey, "no token is checked without keys", $"{KeysForm}, or else neither issuer nor audience", IssuerKey, AudienceKey);
        if (FileKeys is { Keys.IsEmpty: false } && Audiences.IsEmpty)
        {
            reader.Refuse(
                AudienceKey,
                "it must be set with keys, because an issuer signs the tokens of all its applications with the same keys",
                "the aud claim of your tokens, or a list of several");
        }
    }

    /// <summary>The lines for <c>check-config</c>.</summary>
    internal IEnumerable<string> Describe()
    {
        if (Keys.Length > 0)
            yield return $"Clients must present a token that is signed by a key {(KeyLocation.IsUrl(Keys) ? "from" : "in")} {KeyLocation.Display(Keys)}.";
        foreach (var warning in Warnings())
            yield return $"Warning: {warning}";
    }

    /// <summary>What is allowed but probably not intended, including each unusable key of the file.</summary>
    internal IEnumerable<string> Warnings()
    {
        if (Keys.Length == 0)
            yield break;
        foreach (var problem in FileKeys?.Problems ?? [])
            yield return $"A token key in {Keys} is not used: {problem}.";
        if (Issuer.Length == 0)
            yield return "tokens.issuer is not set, so tokens of every issuer that shares these keys are accepted. Set it to the iss claim of your tokens.";
        if (AdditionalAudiences.IsEmpty && Audience.Contains(',', StringComparison.Ordinal))
            yield return $"tokens.audience is the single audience \"{Audience}\". To accept several, write a list in brackets.";
        if (KeyLocation.IsUrl(Keys) && Uri.TryCreate(Keys, UriKind.Absolute, out var url) && !KeyLocation.IsAllowed(url, allowHttp: false))
            yield return "Token keys are fetched without TLS (tokens.allowHttp), so anyone on that network path can forge tokens.";
    }

    private static TokenKeySet ReadKeys(SettingsReader reader, string path)
    {
        var set = TokenKeyReader.ReadFile(path);
        foreach (var problem in set.Keys.IsEmpty ? set.Problems : [])
            reader.Refuse(KeysKey, problem, KeysForm);
        return set;
    }

    private void CheckUrl(SettingsReader reader)
    {
        const string Mandatory = "it must be set when keys come from a URL, because a provider signs the tokens of all its applications with the same keys";
        if (!Uri.TryCreate(Keys, UriKind.Absolute, out var url))
        {
            reader.Refuse(KeysKey, "it is not a valid URL", KeysForm);
            return;
        }

        if (url.UserInfo.Length > 0)
            reader.Refuse(KeysKey, "a user name or password in the URL is not supported", KeysForm);
        if (!KeyLocation.IsAllowed(url, AllowHttp))
            reader.Refuse(
                KeysKey,
                "over http, anyone on the network path could replace the keys",
                "an https URL, or allowHttp = on in a network that you trust",
                "allowHttp");
        if (Issuer.Length == 0)
            reader.Refuse(IssuerKey, Mandatory, "the iss claim of your tokens");
        if (Audiences.IsEmpty)
            reader.Refuse(AudienceKey, Mandatory, "the aud claim of your tokens, or a list of several");
    }

    // An audience may contain commas, so a text is not split at them as it is in other lists.
    private static string? ParseAudiences(HoconNode written, out ImmutableArray<string> audiences)
    {
        if (written is HoconScalar { Text: not ['[', .., ']'] })
        {
            var problem = SettingParsers.Text(HasNoControls)(written, out var single);
            audiences = single.Length > 0 ? [single] : [];
            return problem;
        }

        if (written is not HoconList list)
            return SettingParsers.List(SettingParsers.Text(IsName))(written, out audiences);
        audiences = [.. list.Items.Select(item => (item as HoconScalar)?.Text ?? "")];
        return audiences.All(IsName) ? null : "an element is empty or is not a string";
    }

    private static bool HasNoControls(string text) => !text.Any(char.IsControl);

    private static bool IsName(string text) => text.Length > 0 && HasNoControls(text);
}
