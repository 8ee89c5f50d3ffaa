using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ClusterActors.FormatWriter;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.ReleasedFormats;

/// <summary>A temporary copy of what a release has stored. The script <c>tests/apps/ClusterActors.FormatWriter/write</c> creates the archives.</summary>
internal sealed class ReleasedData : IDisposable
{
    private const string Extension = ".tar.gz";

    private readonly ScratchFolder _folder = new();
    private readonly Version _release;

    public ReleasedData(string release)
    {
        Requires.Linux("files that were written on Linux");
        _release = Version.Parse(release);
        using var archive = new GZipStream(File.OpenRead(Path.Combine(Folder, release + Extension)), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, _folder.Path, overwriteFiles: false);
        foreach (var file in Directory.GetFiles(PathOf("data"), "*.json", SearchOption.AllDirectories))
            MoveSealedFile(file);
    }

    public static string Folder { get; } = Path.Combine(Repository.Root, "tests", "ClusterActors.Node.Tests", "ReleasedFormats");

    public static IReadOnlyList<string> Archives { get; } = Directory.GetFiles(Folder, $"*{Extension}");

    /// <summary>The free port that has replaced the writer's in this copy, because a node dials the addresses that it has stored.</summary>
    public int ClusterPort { get; } = FreePort.Next();

    /// <summary>Returns the releases that have an archive, from one on.</summary>
    public static TheoryData<string> Since(string first) =>
        [.. Archives.Select(file => Path.GetFileName(file)[..^Extension.Length]).Where(release => Version.Parse(release) >= Version.Parse(first))];

    public bool IsAtLeast(string release) => _release >= Version.Parse(release);

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    /// <summary>Returns the clock for the data whose time is in a file: <c>written</c> for the embedded store, or <c>dumped</c> for PostgreSQL.</summary>
    public PastClock ClockAfter(string file) => new(DateTimeOffset.Parse(File.ReadAllText(PathOf(file)), CultureInfo.InvariantCulture));

    public string ReadDump() => Moved(File.ReadAllText(PathOf("dump.sql")));

    public void Dispose() => _folder.Dispose();

    /// <summary>Returns the text with the checksum that it has without one.</summary>
    private static string Sealed(string text)
    {
        var seal = (string)JsonNode.Parse(text)!["sha256"]!;
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(text.Replace(seal, "", StringComparison.Ordinal)));
        return text.Replace(seal, Convert.ToHexStringLower(hash), StringComparison.Ordinal);
    }

    private string Moved(string text) => text.Replace($"127.0.0.1:{WritingNode.ClusterPort}", $"127.0.0.1:{ClusterPort}", StringComparison.Ordinal);

    private void MoveSealedFile(string file)
    {
        // The new checksum is computed as the release has computed the old one.
        var text = File.ReadAllText(file);
        Assert.Equal(text, Sealed(text));
        File.WriteAllText(file, Sealed(Moved(text)));
    }
}

/// <summary>A clock that starts 70 to 130 minutes after the data was written, so that the same keys and times are due in any year.</summary>
internal sealed class PastClock : TimeProvider
{
    private readonly TimeSpan _offset;

    public PastClock(DateTimeOffset written)
    {
        Written = written;
        LastHour = written.AddTicks(-(written.UtcTicks % TimeSpan.TicksPerHour)).AddHours(2);
        _offset = LastHour.AddMinutes(10) - System.GetUtcNow();
    }

    public DateTimeOffset Written { get; }

    /// <summary>The last time of an hourly schedule before this clock has started.</summary>
    public DateTimeOffset LastHour { get; }

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + _offset;
}
