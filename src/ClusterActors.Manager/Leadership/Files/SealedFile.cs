using System.Text.Json;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Leadership.Files;

/// <summary>
/// Stores one value as <see cref="SealedJson"/>. A crash leaves the old file or the new one, never a partial one. Every method
/// blocks on disk I/O.
/// </summary>
internal abstract class SealedFile<T>(string path, int maxBytes, Func<JsonElement, T> read, Func<T, byte[]> write)
    where T : class
{
    private readonly DurableFile _file = new(path, maxBytes);

    public string FilePath => _file.FilePath;

    public Stored<T> Load() => SealedJson.Load(_file, read, write);

    /// <summary>Writes the value and returns when it is durable.</summary>
    /// <exception cref="IOException">The write failed. <see cref="Load"/> returns what the file contains now.</exception>
    /// <exception cref="UnauthorizedAccessException">Write access is denied.</exception>
    public void Save(T value) => _file.Write(write(value));

    /// <summary>Appends <c>.damaged-N</c> to the name of a damaged file, so that it can be inspected. Returns the new path.</summary>
    /// <exception cref="IOException">The file is missing or could not be moved.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public string SetAside() => _file.SetAside();
}
