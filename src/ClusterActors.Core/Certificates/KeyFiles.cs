namespace ClusterActors.Core.Certificates;

/// <summary>Reads files with certificates, keys or passwords.</summary>
internal static class KeyFiles
{
    /// <summary>The size limit. A chain has a few KiB, and all authorities of a system about 200 KiB.</summary>
    public const int MaxBytes = 1024 * 1024;

    /// <summary>Reads the current content of a file, following links.</summary>
    /// <exception cref="CertificateException">The file cannot be read. The message gives the cause.</exception>
    public static byte[] Read(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            var bytes = new byte[Math.Min(file.Length, MaxBytes) + 1];
            var count = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return count <= MaxBytes
                ? bytes[..count]
                : throw new CertificateException($"it has more than {MaxBytes} bytes, which is too large for a certificate or key file");
        }
        catch (UnauthorizedAccessException) when (Directory.Exists(path))
        {
            throw new CertificateException("it is a directory, not a file");
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException && new FileInfo(path).LinkTarget is { } target)
        {
            throw new CertificateException($"it is a link to {target}, which does not exist");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw new CertificateException(failure.Message.TrimEnd('.'));
        }
    }

    /// <summary>Decodes the content of a file as <see cref="File.ReadAllText(string)"/> does.</summary>
    public static string TextOf(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        return reader.ReadToEnd();
    }
}
