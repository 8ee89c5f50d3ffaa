using System.CommandLine;
using System.Security.Cryptography;
using ClusterActors.Core.Certificates;
using ClusterActors.Node.Run;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ClusterActors.Node.Operator.Setup;

/// <summary><c>token USER [--new-key FILE]</c>: prints a JSON Web Token, for a fleet that has no identity provider yet.</summary>
internal static class TokenCommand
{
    /// <summary>The default <c>iss</c> claim, which <c>init</c> writes into the settings.</summary>
    public const string Issuer = "clusteractors";

    /// <summary>The default <c>aud</c> claim, which <c>init</c> writes into the settings.</summary>
    public const string Audience = "fleet";

    private const int KeyBits = 2048;

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    public static Command Create(OperatorConsole console)
    {
        var user = new Argument<string>("USER") { Description = "The user's name, which becomes the claim 'sub'." };
        var key = new Option<string>("--key")
        {
            Description = "File with the private RSA key that signs the token. Keep it off the servers.",
            HelpName = "FILE",
            DefaultValueFactory = _ => "issuer.key",
        };
        var newKey = new Option<string?>("--new-key")
        {
            Description = "Create the private key first, and write its public key to this file, for 'tokens.keys'.",
            HelpName = "FILE",
        };
        var issuer = new Option<string>("--issuer") { Description = "The value of 'tokens.issuer'.", HelpName = "text", DefaultValueFactory = _ => Issuer };
        var audience = new Option<string>("--audience")
        {
            Description = "The value of 'tokens.audience'.",
            HelpName = "text",
            DefaultValueFactory = _ => Audience,
        };
        var command = new Command("token", "Print a client token that is valid for one day.") { user, key, newKey, issuer, audience };
        command.Validators.Add(result =>
        {
            if (result.Children.Any(given => given.Tokens.Any(word => string.IsNullOrWhiteSpace(word.Value))))
                result.AddError("USER and the values of the options must not be empty.");
        });
        command.SetAction(parsed =>
        {
            using var rsa = RSA.Create(KeyBits);
            var keyFile = parsed.GetRequiredValue(key);
            var problem = parsed.GetValue(newKey) is { } publicFile ? Save(rsa, keyFile, publicFile, console) : Load(rsa, keyFile);
            if (problem is not null)
                return console.Fail(problem);

            console.WriteLine(new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(new SecurityTokenDescriptor
            {
                Claims = new Dictionary<string, object> { [JwtRegisteredClaimNames.Sub] = parsed.GetRequiredValue(user) },
                Issuer = parsed.GetRequiredValue(issuer),
                Audience = parsed.GetRequiredValue(audience),
                Expires = (console.Time.GetUtcNow() + Lifetime).UtcDateTime,

                // With parameters instead of the object, the library's cache of signers does not keep a disposed key.
                SigningCredentials = new(new RsaSecurityKey(rsa.ExportParameters(includePrivateParameters: true)), SecurityAlgorithms.RsaSha256),
            }));
            return ExitCodes.Success;
        });
        return command;
    }

    /// <returns>Null if both files were created, otherwise the message to print.</returns>
    private static string? Save(RSA rsa, string keyFile, string publicFile, OperatorConsole console)
    {
        NewFile[] pair = [new(keyFile, rsa.ExportPkcs8PrivateKeyPem() + "\n", IsPrivate: true), new(publicFile, rsa.ExportSubjectPublicKeyInfoPem() + "\n")];
        if (NewFiles.Create(pair) is { } problem)
            return $"{problem} To sign with an existing key, omit --new-key.";

        // Standard output has only the token.
        console.WriteError($"Created the private key {keyFile}, and the public key {publicFile}.");
        return null;
    }

    /// <returns>Null if the key can sign, otherwise the message to print.</returns>
    private static string? Load(RSA rsa, string keyFile)
    {
        const string Remedy = "Name your private key with --key, or create one with --new-key.";
        try
        {
            rsa.ImportFromPem(KeyFiles.TextOf(KeyFiles.Read(keyFile)));

            // The import also accepts a public key, and this throws for one.
            _ = rsa.ExportParameters(includePrivateParameters: true);
            return rsa.KeySize >= KeyBits ? null : $"The key in {keyFile} has only {rsa.KeySize} bits, and needs {KeyBits}. {Remedy}";
        }
        catch (CertificateException failure)
        {
            return $"Cannot read the key {keyFile}: {failure.Message}. {Remedy}";
        }
        catch (Exception failure) when (failure is ArgumentException or CryptographicException)
        {
            return $"{keyFile} is not a PEM file with one unencrypted private RSA key. {Remedy}";
        }
    }
}
