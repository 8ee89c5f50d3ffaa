using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterActors.Core.Certificates;

/// <summary>Lets a user without a home directory use TLS. On Linux, .NET looks there for the user's certificate stores, and throws without one.</summary>
internal static class HomeDirectory
{
    /// <summary>Sets <c>HOME</c> to <c>/</c> if .NET finds no home directory, as Docker does. Call it before a certificate chain is built.</summary>
    public static void Ensure()
    {
        if (!OperatingSystem.IsLinux() || Environment.GetEnvironmentVariable("HOME") is { Length: > 0 })
            return;
        try
        {
            using var store = new X509Store(StoreName.Disallowed, StoreLocation.CurrentUser, OpenFlags.ReadOnly);
        }
        catch (InvalidOperationException)
        {
            Environment.SetEnvironmentVariable("HOME", "/");
        }
        catch (Exception failure) when (failure is CryptographicException or UnauthorizedAccessException or IOException)
        {
            // There is a home directory. A use of TLS reports what is wrong with the store in it.
        }
    }
}
