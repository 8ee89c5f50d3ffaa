using System.Security.Cryptography;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Auction.Backend;

public sealed record SignIn(string? Name);

/// <summary>
/// Stands in for an identity provider. It issues a token for any name without a password, so replace it before real use.
/// The workers find its public key by OpenID Connect discovery, as they would with a real provider.
/// </summary>
public sealed class DemoIssuer : IDisposable
{
    private const string Audience = "auction";
    private const int MaxNameLength = 20;

    private readonly ECDsa _ecdsa = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly ECDsaSecurityKey _key;
    private readonly string _url;

    /// <summary>Loads the private key, or creates it on the first start.</summary>
    public DemoIssuer(string keyFile, string url)
    {
        if (File.Exists(keyFile))
            _ecdsa.ImportFromPem(File.ReadAllText(keyFile));
        else
            Save(keyFile);
        (_key, _url) = (new ECDsaSecurityKey(_ecdsa), url);
        _key.KeyId = Base64UrlEncoder.Encode(_key.ComputeJwkThumbprint());
    }

    public TokenValidationParameters Validation => new() { ValidIssuer = _url, ValidAudience = Audience, IssuerSigningKey = _key };

    public void Map(IEndpointRouteBuilder routes)
    {
        var point = _ecdsa.ExportParameters(includePrivateParameters: false).Q;
        var key = new { kty = "EC", crv = "P-256", kid = _key.KeyId, x = Base64UrlEncoder.Encode(point.X), y = Base64UrlEncoder.Encode(point.Y) };
        routes.MapGet("/.well-known/openid-configuration", () => new { issuer = _url, jwks_uri = $"{_url}/keys" });
        routes.MapGet("/keys", () => new { keys = new[] { key } });
        routes.MapPost("/api/sign-in", (SignIn request) => request.Name?.Trim() is { Length: > 0 and <= MaxNameLength } name && !name.Any(char.IsControl)
            ? Results.Ok(new { Name = name, Token = CreateToken(name) })
            : Results.Problem($"A name has 1 to {MaxNameLength} characters.", statusCode: StatusCodes.Status400BadRequest));
    }

    public void Dispose() => _ecdsa.Dispose();

    private string CreateToken(string name) => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Issuer = _url,
        Audience = Audience,
        Claims = new Dictionary<string, object> { ["sub"] = name },
        Expires = DateTime.UtcNow.AddHours(12),
        SigningCredentials = new SigningCredentials(_key, SecurityAlgorithms.EcdsaSha256),
    });

    private void Save(string keyFile)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var writer = new StreamWriter(keyFile, options);
        writer.Write(_ecdsa.ExportPkcs8PrivateKeyPem());
    }
}
