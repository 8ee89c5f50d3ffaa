using ClusterActors.Actors;
using ClusterActors.Store.Files;

namespace ClusterActors.Core.Hosting;

/// <summary>
/// Ends the start if the node may not read a file that it needs, before anything is changed. Each feature names its own files, because
/// a leftover such as <c>lost+found</c> must not stop a node. A missing or damaged file passes, and its reader handles it.
/// </summary>
internal static class NodeFolderAccess
{
    /// <exception cref="StartupException">Access is denied, or the process lacks descriptors or memory.</exception>
    public static void CheckFile(string path)
    {
        if (!Directory.Exists(path))
            Check(path, () => File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete).Dispose());
    }

    /// <summary>Checks a directory and the files in it whose names <paramref name="isUsed"/> accepts. Returns its subdirectories.</summary>
    /// <inheritdoc cref="CheckFile"/>
    public static string[] CheckDirectory(string path, Func<string, bool>? isUsed = null)
    {
        string[] directories = [];
        Check(path, () =>
        {
            directories = Directory.GetDirectories(path);
            foreach (var file in Directory.GetFiles(path).Where(file => isUsed?.Invoke(Path.GetFileName(file)) is true))
                CheckFile(file);
        });
        return directories;
    }

    private static void Check(string path, Action read)
    {
        try
        {
            read();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (FileObstacle.Of(path, failure) is { } obstacle)
                throw new StartupException(obstacle.Message);
        }
    }
}
