namespace ClusterActors.Store.Files;

/// <summary>Recognizes the failures that say nothing about a file's content: denied access, and a lack of descriptors or memory.</summary>
internal static class FileObstacle
{
    // <errno.h>, the same on Linux and macOS. .NET passes the number on as the HResult.
    private const int NoMemory = 12;
    private const int AccessDenied = 13;
    private const int NoDescriptorInSystem = 23;
    private const int NoDescriptorInProcess = 24;

    /// <summary>What to do if access is denied.</summary>
    public static string Advice =>
        "If another user has run this node, as with sudo, give the data directory back to this user with "
        + (OperatingSystem.IsWindows() ? "'icacls'." : "'chown -R'.");

    /// <summary>Returns the error to report if a failure is an obstacle, or else null. The file must then stay as it is.</summary>
    public static IOException? Of(string path, Exception failure) => failure switch
    {
        UnauthorizedAccessException or IOException { HResult: AccessDenied } =>
            new IOException($"{path} cannot be read, because access is denied. It is left unchanged. {Advice}", failure),
        IOException { HResult: NoMemory or NoDescriptorInSystem or NoDescriptorInProcess } =>
            new IOException($"{path} cannot be read for lack of file descriptors or memory. It is left unchanged: {failure.Message}", failure),
        _ => null,
    };
}
