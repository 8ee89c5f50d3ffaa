using System.Net.Security;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace ClusterActors.Transport.Tls;

/// <summary>
/// Makes OpenSSL free the two record buffers of a connection, 17 KiB each, whenever they are empty
/// (<c>SSL_MODE_RELEASE_BUFFERS</c>). These buffers are more than half of the memory of an idle TLS connection.
/// </summary>
/// <remarks>
/// <see cref="SslStream"/> has no option for this mode. OpenSSL's public API can report each new <c>SSL_CTX</c> to a
/// callback (<c>CRYPTO_get_ex_new_index</c>), and connections inherit the mode from their context. The callback changes
/// only contexts that our own handshakes create, and keeps no pointer. Without OpenSSL 3, connections keep their buffers.
/// </remarks>
internal static class OpenSslBuffers
{
    // CRYPTO_EX_INDEX_SSL_CTX in crypto.h; SSL_CTRL_MODE and SSL_MODE_RELEASE_BUFFERS in ssl.h.
    private const int ContextClass = 1;
    private const int ControlMode = 33;
    private const nint ReleaseBuffers = 0x10;

    private const long Version3 = 0x3000_0000;
    private const long Version4 = 0x4000_0000;

    private static readonly AsyncLocal<bool> InOwnHandshake = new();
    private static nint _contextControl;

    /// <summary>Whether the mode can be set on this system.</summary>
    public static bool IsSupported { get; } = Register();

    /// <summary>Runs the handshake of an <see cref="SslStream"/> whose buffers are to be freed while it is idle.</summary>
    /// <param name="authenticate">Starts the handshake.</param>
    public static async Task ReleaseWhenIdleAsync(Func<Task> authenticate)
    {
        InOwnHandshake.Value = IsSupported;
        await authenticate().ConfigureAwait(false);
    }

    private static unsafe bool Register()
    {
        // OpenSSL keeps the callback until the process exits, so this assembly must not be unloadable.
        if (!OperatingSystem.IsLinux() || typeof(OpenSslBuffers).Assembly.IsCollectible)
            return false;

        // Asking for the version loads OpenSSL, so the names below resolve to the libraries that .NET uses.
        if (SafeEvpPKeyHandle.OpenSslVersion is < Version3 or >= Version4
            || !TryFind("libssl.so.3", "SSL_CTX_ctrl", out _contextControl)
            || !TryFind("libcrypto.so.3", "CRYPTO_get_ex_new_index", out var address))
        {
            return false;
        }

        var newIndex = (delegate* unmanaged<int, nint, nint, delegate* unmanaged<nint, nint, nint, int, nint, nint, void>, nint, nint, int>)address;
        return newIndex(ContextClass, 0, 0, &OnNewContext, 0, 0) >= 0;
    }

    private static bool TryFind(string library, string function, out nint address)
    {
        address = 0;
        return NativeLibrary.TryLoad(library, out var handle) && NativeLibrary.TryGetExport(handle, function, out address);
    }

    // The signature is CRYPTO_EX_new in crypto.h.
    [UnmanagedCallersOnly]
    private static unsafe void OnNewContext(nint context, nint data, nint allData, int index, nint number, nint argument)
    {
        if (InOwnHandshake.Value)
            ((delegate* unmanaged<nint, int, nint, nint, nint>)_contextControl)(context, ControlMode, ReleaseBuffers, 0);
    }
}
