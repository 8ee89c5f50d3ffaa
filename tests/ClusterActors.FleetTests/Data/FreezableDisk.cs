using System.Diagnostics;
using System.Globalization;

namespace ClusterActors.FleetTests.Data;

/// <summary>An ext4 file system in an image file, mounted in its own namespace. While it is frozen, every write to it blocks.</summary>
public sealed class FreezableDisk : IDisposable
{
    // The shell thaws the file system when its input closes, so a test run that is killed leaves nothing frozen.
    private const string Script = """
        truncate -s 128M "$0/image" && mkfs.ext4 -q "$0/image" && mkdir "$0/disk" && mount -o loop "$0/image" "$0/disk" || exit
        echo mounted
        while read -r option; do fsfreeze "$option" "$0/disk"; echo $?; done
        fsfreeze -u "$0/disk"
        """;

    private readonly ScratchFolder _folder = new();
    private readonly Process _shell;

    private FreezableDisk() => _shell = Process.Start(new ProcessStartInfo("unshare", ["--mount", "sh", "-c", Script, _folder.Path])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;

    /// <summary>The mount point, for programs that are started through <see cref="Within"/>.</summary>
    public string Path => System.IO.Path.Combine(_folder.Path, "disk");

    /// <summary>The command prefix that starts a program in the mount namespace.</summary>
    public IReadOnlyList<string> Within => ["nsenter", string.Create(CultureInfo.InvariantCulture, $"--mount=/proc/{_shell.Id}/ns/mnt")];

    /// <summary>Mounts a disk, or skips the test where that is not possible.</summary>
    public static async Task<FreezableDisk> MountOrSkipAsync()
    {
        Skip.If(await SmallDisk.WhyNotAsync() is not null, await SmallDisk.WhyNotAsync());
        Skip.IfNot(Tools.Has("mkfs.ext4") && Tools.Has("fsfreeze"), "needs the programs mkfs.ext4 and fsfreeze");
        var disk = new FreezableDisk();
        if (await disk._shell.StandardOutput.ReadLineAsync() == "mounted")
            return disk;
        var error = await disk._shell.StandardError.ReadToEndAsync();
        disk.Dispose();
        throw new SkipException($"cannot mount a loop device: {error}");
    }

    /// <summary>Runs a part of a test while the disk is frozen. A process that is blocked on it cannot be killed.</summary>
    public async Task WhileFrozenAsync(Func<Task> test)
    {
        await RunFsFreezeAsync("-f");
        try
        {
            await test();
        }
        finally
        {
            await RunFsFreezeAsync("-u");
        }
    }

    /// <summary>Makes the files in a directory immutable, so that writes fail even if the files are open, or writable again.</summary>
    public async Task SetFailingAsync(string directory, bool isFailing) => Assert.Equal(
        (0, ""), await Tools.RunAsync("nsenter", "/", [.. Within.Skip(1), "chattr", "-R", isFailing ? "+i" : "-i", directory]));

    public void Dispose()
    {
        _shell.StandardInput.Close();
        _shell.WaitForExit();
        _shell.Dispose();
        _folder.Dispose();
    }

    private async Task RunFsFreezeAsync(string option)
    {
        await _shell.StandardInput.WriteLineAsync(option);
        Assert.Equal("0", await _shell.StandardOutput.ReadLineAsync());
    }
}
