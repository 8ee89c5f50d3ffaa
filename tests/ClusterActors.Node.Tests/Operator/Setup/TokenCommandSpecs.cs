using System.Security.Cryptography;
using ClusterActors.Core.Configuration;
using ClusterActors.TestSupport;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.Node.Tests.Operator.Setup;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class TokenCommandSpecs : IDisposable
{
    private readonly ScratchFolder _scratch = new();
    private readonly CapturedConsole _console = new();

    private string Key => Path.Combine(_scratch.Path, "issuer.key");

    private string PublicKey => Path.Combine(_scratch.Path, "tokens.pem");

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task A_new_key_signs_the_first_token_and_later_ones_for_a_day()
    {
        Assert.Equal(0, await _console.RunAsync("token", "Ann", "--key", Key, "--new-key", PublicKey));
        Assert.Equal(0, await _console.RunAsync("token", "Bo \"B\"", "--key", Key, "--issuer", "login", "--audience", "shop"));

        var tomorrow = _console.Time.GetUtcNow().AddDays(1).UtcDateTime;
        Assert.Equal(("Ann", tomorrow), await VerifyAsync(_console.Lines[0], "clusteractors", "fleet"));
        Assert.Equal(("Bo \"B\"", tomorrow), await VerifyAsync(_console.Lines[1], "login", "shop"));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Key));
    }

    [Theory]
    [InlineData("issuer.key")]
    [InlineData("tokens.pem")]
    public async Task A_new_key_replaces_neither_half_of_an_old_one(string name)
    {
        await File.WriteAllTextAsync(Path.Combine(_scratch.Path, name), "mine");

        Assert.Equal(1, await _console.RunAsync("token", "Ann", "--key", Key, "--new-key", PublicKey));

        Assert.Empty(_console.Output);
        Assert.Equal("mine", File.ReadAllText(Assert.Single(Directory.GetFiles(_scratch.Path))));
    }

    [Fact]
    public async Task No_private_key_remains_if_the_public_one_cannot_be_written()
    {
        Assert.Equal(1, await _console.RunAsync("token", "Ann", "--key", Key, "--new-key", Path.Combine(Key, "tokens.pem")));

        Assert.Empty(Directory.GetFiles(_scratch.Path));
    }

    [Theory]
    [InlineData("missing", "Cannot read the key")]
    [InlineData("text", "private RSA key")]
    [InlineData("public", "private RSA key")]
    [InlineData("short", "has only 1024 bits")]
    public async Task A_key_that_cannot_sign_gives_no_token(string kind, string message)
    {
        using var rsa = RSA.Create(kind == "short" ? 1024 : 2048);
        if (kind != "missing")
            await File.WriteAllTextAsync(Key, kind switch { "public" => rsa.ExportSubjectPublicKeyInfoPem(), "short" => rsa.ExportRSAPrivateKeyPem(), _ => kind });

        Assert.Equal(1, await _console.RunAsync("token", "Ann", "--key", Key));

        Assert.Empty(_console.Output);
        Assert.Contains(message, _console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Ann", "--audience", "")]
    [InlineData("Ann", "--new-key", " ")]
    public async Task Empty_values_are_refused(params string[] words) => Assert.Equal(2, await _console.RunAsync(["token", "--key", Key, .. words]));

    private async Task<(string User, DateTime Expiry)> VerifyAsync(string token, string issuer, string audience)
    {
        // The console's clock is not the real one, so the caller checks the expiry.
        var result = await new JsonWebTokenHandler().ValidateTokenAsync(token, new TokenValidationParameters
        {
            IssuerSigningKeys = TokenKeyReader.ReadFile(PublicKey).Keys,
            ValidIssuer = issuer,
            ValidAudience = audience,
            LifetimeValidator = (_, expiry, _, _) => expiry is not null,
        });
        Assert.Null(result.Exception);
        return (((JsonWebToken)result.SecurityToken).Subject, result.SecurityToken.ValidTo);
    }
}
