using System.Collections.Immutable;

namespace ClusterActors.Core.Configuration.Hocon;

/// <summary>Reads a file and its includes. An include path is relative to the including file.</summary>
internal sealed class HoconFiles
{
    // The total for all files. A large configuration has tens of kilobytes; a log or disk image passed by accident fails fast.
    private const int MaxBytes = 1024 * 1024;

    // Real includes are one or two levels deep. A symbolic link to its own directory yields a new name at every level.
    private const int MaxDepth = 32;

    private readonly Stack<string> _open = new();
    private readonly HashSet<string> _referencedRoots = new(StringComparer.Ordinal);
    private byte[] _buffer = [];
    private int _bytes;

    /// <summary>The first path segment of every substitution.</summary>
    public IReadOnlySet<string> ReferencedRoots => _referencedRoots;

    /// <summary>Reads a file with its includes.</summary>
    /// <param name="file">The path as the operator gave it. Error messages use the same form.</param>
    /// <exception cref="HoconSyntaxException">A file cannot be read, or includes itself.</exception>
    public HoconSection Read(string file) => Read(file, [], new HoconOrigin(file, 0));

    private HoconSection Read(string file, ImmutableArray<string> within, HoconOrigin origin)
    {
        var full = FullPath(file, origin);
        if (_open.Contains(full) || _open.Count >= MaxDepth)
        {
            var circle = string.Join(", which includes ", _open.Reverse().Append(full).Select(Path.GetFileName).TakeLast(8));
            throw new HoconSyntaxException(origin, $"{file} includes itself: {circle}");
        }

        using var reader = new StreamReader(ReadBytes(file, full, origin));
        var text = reader.ReadToEnd().ReplaceLineEndings("\n");
        _open.Push(full);
        var section = HoconParser.Parse(
            text, file, new HoconContext(within, (name, path, from) => Read(ResolveRelativeTo(file, name), path, from), _referencedRoots));
        _open.Pop();
        return section;
    }

    private MemoryStream ReadBytes(string file, string full, HoconOrigin origin)
    {
        var left = MaxBytes - _bytes;
        _buffer = _buffer.Length > 0 ? _buffer : new byte[MaxBytes + 1];
        var bytes = _buffer.AsSpan(0, left + 1);
        int count;
        try
        {
            using var stream = new FileStream(full, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
            count = stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw new HoconSyntaxException(origin, Directory.Exists(full)
                ? $"{file} is a directory, not a file"
                : $"the file {file} cannot be read: "
                    + $"{failure.Message.TrimEnd('.')}{(_open.Count > 0 ? "; an included file must exist, even if it is empty" : "")}");
        }

        _bytes += count;
        return count <= left
            ? new MemoryStream(_buffer, 0, count)
            : throw new HoconSyntaxException(origin, $"with {file} the configuration exceeds the size limit of {SettingText.Of(MaxBytes)}");
    }

    private static string FullPath(string file, HoconOrigin origin)
    {
        try
        {
            return Path.GetFullPath(file);
        }
        catch (ArgumentException failure)
        {
            throw new HoconSyntaxException(origin, $"the file {file} cannot be read: {failure.Message.TrimEnd('.')}");
        }
    }

    private static string ResolveRelativeTo(string file, string name) => Path.Combine(Path.GetDirectoryName(file) ?? string.Empty, name);
}
