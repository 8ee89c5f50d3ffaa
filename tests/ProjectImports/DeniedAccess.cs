using System.Runtime.InteropServices;

namespace ClusterActors;

/// <summary>
/// Denies the current thread access to a file, also in a process of root. Dispose it on the same thread, so do not await meanwhile.
/// </summary>
internal sealed class DeniedAccess : IDisposable
{
    // <linux/capability.h>: the version of the structures, and CAP_DAC_OVERRIDE with CAP_DAC_READ_SEARCH.
    private const uint Version = 0x20080522;
    private const uint IgnoresModes = 0b110;

    private readonly uint[] _capabilities = new uint[6];
    private readonly string _path;
    private readonly UnixFileMode _mode;

    public DeniedAccess(string path)
    {
        Requires.Linux("file modes");
        _path = path;
        _mode = ChangeMode(UnixFileMode.None);
        Assert.Equal(0, GetCapabilities([Version, 0], _capabilities));
        Assert.Equal(0, SetCapabilities([Version, 0], [_capabilities[0] & ~IgnoresModes, .. _capabilities[1..]]));
    }

    public void Dispose()
    {
        Assert.Equal(0, SetCapabilities([Version, 0], _capabilities));
        if (File.Exists(_path))
            ChangeMode(_mode);
    }

#pragma warning disable SYSLIB1054 // Generated imports need unsafe code, which most test projects do not allow.
    [DllImport("libc", EntryPoint = "capget")]
    private static extern int GetCapabilities(uint[] header, [Out] uint[] data);

    [DllImport("libc", EntryPoint = "capset")]
    private static extern int SetCapabilities(uint[] header, uint[] data);
#pragma warning restore SYSLIB1054

    private UnixFileMode ChangeMode(UnixFileMode mode)
    {
        if (OperatingSystem.IsWindows())
            throw new PlatformNotSupportedException();
        var before = File.GetUnixFileMode(_path);
        File.SetUnixFileMode(_path, mode);
        return before;
    }
}
