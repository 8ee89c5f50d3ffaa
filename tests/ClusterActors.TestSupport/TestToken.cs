using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace ClusterActors.TestSupport;

/// <summary>JSON Web Tokens by hand (RFC 7515 section 3.3), so that they do not depend on the library that reads them.</summary>
public static class TestToken
{
    /// <summary>The audience of all tokens.</summary>
    public const string Audience = "shop";

    /// <summary>The setting that accepts it.</summary>
    public const string AudienceSetting = $"tokens.audience={Audience}";

    /// <summary>A token that is good for an hour.</summary>
    /// <param name="user">Who it is for.</param>
    /// <param name="key">Signs it; on the curve P-256.</param>
    public static string Of(string user, ECDsa key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var end = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds();
        var signed = $"{Base64Url.EncodeToString("""{"alg":"ES256"}"""u8)}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes($$"""{"sub":"{{user}}","aud":"{{Audience}}","exp":{{end}}}"""))}";
        return $"{signed}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
    }
}
