using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Security.Claims;
using System.Text;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.Gateway.Tokens;

/// <summary>Converts the payload of a verified token into the forms that handlers see.</summary>
internal static class TokenClaims
{
    /// <summary>One entry per claim. A string keeps its text, and arrays and objects are JSON.</summary>
    /// <param name="payload">The payload, as JSON in UTF-8.</param>
    public static IReadOnlyDictionary<string, string> ToProperties(byte[] payload) =>
        Read(payload).ToImmutableDictionary(claim => claim.Key, claim => claim.Value.ValueKind switch
        {
            JsonValueKind.True => bool.TrueString,
            JsonValueKind.False => bool.FalseString,
            _ => TextOf(claim.Value),
        });

    /// <summary>One claim per value, under the token's names, plus .NET's claims for the user id and the roles.</summary>
    /// <param name="payload">The payload, as JSON in UTF-8.</param>
    /// <param name="roleClaims"><c>tokens.roleClaims</c>.</param>
    public static ClaimsPrincipal ToPrincipal(byte[] payload, ImmutableArray<string> roleClaims)
    {
        var all = Read(payload);
        var issuer = all.TryGetValue(JwtRegisteredClaimNames.Iss, out var iss) ? TextOf(iss) : null;
        var claims = all.SelectMany(claim => ClaimsOf(claim.Key, claim.Value))
            .Concat(ClaimsOf(ClaimTypes.NameIdentifier, all.GetValueOrDefault(JwtRegisteredClaimNames.Sub)))
            .Concat(roleClaims.Where(name => name != ClaimTypes.Role).SelectMany(name => ClaimsOf(ClaimTypes.Role, Find(all, name))));
        return new ClaimsPrincipal(new CaseSensitiveClaimsIdentity(claims, "Bearer", JwtRegisteredClaimNames.Sub, ClaimTypes.Role));

        IEnumerable<Claim> ClaimsOf(string type, JsonElement value) =>
            (value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : new[] { value })
            .Where(each => each.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null))
            .Select(each => new Claim(type, TextOf(each), TypeOf(each), issuer));
    }

    // If a name occurs twice, the last value counts (RFC 7519 section 4).
    private static Dictionary<string, JsonElement> Read(byte[] payload)
    {
        var reader = new Utf8JsonReader(payload);
        var claims = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var claim in JsonElement.ParseValue(ref reader).EnumerateObject())
            claims[claim.Name] = claim.Value;
        return claims;
    }

    // A name may contain dots itself, as Auth0's URLs do, so the whole name is tried first.
    private static JsonElement Find(Dictionary<string, JsonElement> claims, string name)
    {
        if (claims.TryGetValue(name, out var value))
            return value;
        var path = name.Split('.');
        value = claims.GetValueOrDefault(path[0]);
        foreach (var member in path[1..])
            value = value.ValueKind == JsonValueKind.Object && value.TryGetProperty(member, out var inner) ? inner : default;
        return value;
    }

    private static string TextOf(JsonElement value)
    {
        try
        {
            return value.ValueKind is JsonValueKind.String or JsonValueKind.Null ? value.GetString() ?? "" : value.GetRawText();
        }
        catch (InvalidOperationException)
        {
            // The value has half of a surrogate pair, or bytes that are not UTF-8.
            return Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8Value(value));
        }
    }

    private static string TypeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => JsonClaimValueTypes.Json,
        JsonValueKind.Array => JsonClaimValueTypes.JsonArray,
        JsonValueKind.True or JsonValueKind.False => ClaimValueTypes.Boolean,
        JsonValueKind.Number => value.TryGetInt64(out _) ? ClaimValueTypes.Integer64 : ClaimValueTypes.Double,
        _ => ClaimValueTypes.String,
    };
}
