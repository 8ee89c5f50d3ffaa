using System.Security.Cryptography;
using ClusterActors.Client;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Benchmarks.Fleets;

/// <summary>A new secret in a file. A deployed fleet has one, and only then do its calls to rooms use connections of their own.</summary>
internal sealed class FleetSecret
{
    public FleetSecret(string directory)
    {
        var file = Path.Combine(directory, "fleet.secret");
        File.WriteAllText(file, RandomNumberGenerator.GetHexString(64));
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead);
        if (!SharedSecret.TryRead(file, out var secret, out var reason))
            throw new InvalidDataException(reason);
        Setting = $"security:secretFile={file}";
        ClientSettings = new() { Key = new AccessKey(secret, AccessScope.Operator, "bench") };
    }

    public string Setting { get; }

    public ClientSettings ClientSettings { get; }
}
