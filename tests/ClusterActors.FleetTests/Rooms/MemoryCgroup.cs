using System.Globalization;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>A cgroup of version 1 or 2 with a memory limit and no swap, below that of this process. It changes no other cgroup.</summary>
internal sealed class MemoryCgroup : IDisposable
{
    private const string Mount = "/sys/fs/cgroup";

    private readonly bool _isVersion2 = File.Exists($"{Mount}/cgroup.controllers");
    private readonly string _path;

    /// <summary>Creates the cgroup, or skips the test.</summary>
    public MemoryCgroup(long limit)
    {
        Requires.Linux("cgroups");
        var own = File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3))
            .FirstOrDefault(line => line[1].Split(',').Contains(_isVersion2 ? "" : "memory"))?[2];
        Skip.If(own is null, "needs the memory controller of cgroups");

        // A container without a cgroup namespace has its own cgroup at the mount.
        var mount = _isVersion2 ? Mount : $"{Mount}/memory";
        _path = Path.Combine(Directory.Exists(mount + own) ? mount + own : mount, $"clusteractors-{Guid.NewGuid():N}");
        try
        {
            Directory.CreateDirectory(_path);
            SetLimit(limit);
            var swap = _isVersion2 ? "memory.swap.max" : "memory.swappiness";
            if (File.Exists(Path.Combine(_path, swap)))
                Write(swap, 0);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Dispose();
            throw new SkipException($"needs the right to limit the memory of a new cgroup: {failure.Message}");
        }
    }

    /// <summary>The arguments of <c>sh</c> that run the program after them in the cgroup.</summary>
    public string[] Shell => ["-c", "echo $$ >\"$0/cgroup.procs\" && exec \"$@\"", _path];

    /// <summary>The bytes that its processes use, without cached files.</summary>
    public long Used => long.Parse(
        File.ReadLines(Path.Combine(_path, "memory.stat")).Select(line => line.Split(' ')).First(line => line[0] == (_isVersion2 ? "anon" : "total_rss"))[1],
        CultureInfo.InvariantCulture);

    public void SetLimit(long limit) => Write(_isVersion2 ? "memory.max" : "memory.limit_in_bytes", limit);

    /// <summary>Removes the cgroup. Its processes must have ended.</summary>
    public void Dispose()
    {
        if (Directory.Exists(_path))
            Directory.Delete(_path);
    }

    private void Write(string file, long value) => File.WriteAllText(Path.Combine(_path, file), value.ToString(CultureInfo.InvariantCulture));
}
