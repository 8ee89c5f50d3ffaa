using System.Text;

namespace ClusterActors.Node.Operator.Setup;

/// <summary>A text file to create. On Unix, only its owner can read a private one.</summary>
internal sealed record NewFile(string Path, string Text, bool IsPrivate = false);

/// <summary>Creates files that belong together, and never replaces one.</summary>
internal static class NewFiles
{
    /// <summary>Creates all the files and their folders, or none of the files.</summary>
    /// <returns>Null if they were created, otherwise the message to print.</returns>
    public static string? Create(IReadOnlyList<NewFile> files)
    {
        var existing = files.Select(file => file.Path).Where(Path.Exists).ToList();
        if (existing.Count > 0)
            return $"Nothing was written, because this command overwrites no file. It found {string.Join(", ", existing)}.";

        var created = new List<string>();
        try
        {
            foreach (var file in files)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file.Path)) ?? ".");
                using var stream = Open(file);
                created.Add(file.Path);
                stream.Write(Encoding.UTF8.GetBytes(file.Text));
            }

            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The rest of an incomplete set would make the next attempt fail.
            created.ForEach(File.Delete);
            return $"Cannot create {string.Join(", ", files.Select(file => file.Path))}: {failure.Message.TrimEnd('.')}.";
        }
    }

    private static FileStream Open(NewFile file)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (file.IsPrivate && !OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return new FileStream(file.Path, options);
    }
}
