using ClusterActors.Store.Log;

namespace ClusterActors.Store.Tests.Log;

/// <summary>Applies the file sharing rules of Windows to a disk: one writer per file, and an open file cannot be replaced or deleted.</summary>
internal sealed class WindowsSharingDisk(ILogDisk disk) : ILogDisk
{
    private sealed class Handle(ILogFile file, List<Handle> open) : ILogFile
    {
        public required string Name { get; set; }

        public required bool CanWrite { get; init; }

        public long Length => file.Length;

        public int Read(Span<byte> bytes, long offset) => file.Read(bytes, offset);

        public void Write(ReadOnlySpan<byte> bytes, long offset) => file.Write(bytes, offset);

        public void Append(ReadOnlySpan<byte> bytes, long offset) => file.Append(bytes, offset);

        public void Flush() => file.Flush();

        public void Sync() => file.Sync();

        public void Dispose()
        {
            open.Remove(this);
            file.Dispose();
        }
    }

    private readonly List<Handle> _open = [];

    public IEnumerable<string> OpenFiles => _open.Select(handle => handle.Name);

    public string PathOf(string name) => disk.PathOf(name);

    public IReadOnlyList<string> Names() => disk.Names();

    public void CreateDirectory() => disk.CreateDirectory();

    public ILogFile Create(string name, long bytes)
    {
        Assert.DoesNotContain(name, OpenFiles);
        return Track(disk.Create(name, bytes), name, canWrite: true);
    }

    public ILogFile Open(string name)
    {
        Assert.DoesNotContain(_open, handle => handle.Name == name && handle.CanWrite);
        return Track(disk.Open(name), name, canWrite: true);
    }

    public ILogFile OpenRead(string name) => Track(disk.OpenRead(name), name, canWrite: false);

    public void Rename(string from, string to)
    {
        Assert.DoesNotContain(to, OpenFiles);
        disk.Rename(from, to);
        foreach (var handle in _open.Where(handle => handle.Name == from))
            handle.Name = to;
    }

    public void Delete(string name)
    {
        Assert.DoesNotContain(name, OpenFiles);
        disk.Delete(name);
    }

    public void SyncNames() => disk.SyncNames();

    private Handle Track(ILogFile file, string name, bool canWrite)
    {
        _open.Add(new Handle(file, _open) { Name = name, CanWrite = canWrite });
        return _open[^1];
    }
}
