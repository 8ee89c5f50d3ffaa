using System.Diagnostics;
using System.Globalization;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>
/// A minimal Debian that boots under <c>systemd-nspawn</c>, without a network. It has .NET, and the program in <c>/opt/clusteractors</c>.
/// </summary>
internal sealed class SystemdMachine : IAsyncDisposable
{
    private static readonly string Template = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "clusteractors-debian");

    // Without systemd on this machine, nspawn cannot get a scope of its own, and creates two cgroups below the caller's.
    private static readonly bool HostHasSystemd = Directory.Exists("/run/systemd/system");

    private readonly TemporaryFiles _files = new();
    private Process? _nspawn;
    private int _init;

    private string Root => Path.Combine(_files.Root, "root");

    /// <summary>Creates the file system. The first call on a machine downloads Debian.</summary>
    public Task InstallAsync() => DeploymentTests.ShellAsync(
        """
        if [ ! -d "$1" ]; then
          mkdir -p "$1.part"
          debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,libicu72,libssl3 bookworm "$1.part"
          mv "$1.part" "$1"
        fi
        cp -a "$1" "$2"
        """,
        Template,
        Root);

    /// <summary>Starts the machine, and waits until it has finished booting.</summary>
    public async Task BootAsync()
    {
        var nspawn = _nspawn = Tools.Start("env", "/", [
            "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1", "systemd-nspawn", "--boot", "--register=no", "--private-network", "--console=passive", "--link-journal=no",
            .. HostHasSystemd ? Array.Empty<string>() : ["--keep-unit"], $"--directory={Root}", $"--machine=clusteractors-{Environment.ProcessId}",
            $"--bind-ro={DeploymentTests.DotnetRoot}:/usr/share/dotnet", $"--bind-ro={Programs.Folder}:/opt/clusteractors"]);
        await Eventually.HoldsAsync(() => nspawn.HasExited || (_init = InitOf(nspawn)) > 0, "systemd runs");
        if (nspawn.HasExited)
            Assert.Fail(await nspawn.StandardError.ReadToEndAsync());
        await ShowsAsync("systemctl is-active multi-user.target", "active\n");
    }

    /// <summary>Runs commands as root, which must succeed, and returns their output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var (code, output) = await TryAsync(script);
        if (code != 0)
            Assert.Fail($"{script}\n{output}\n{(await TryAsync("journalctl -n 60")).Output}");
        return output;
    }

    public Task<(int ExitCode, string Output)> TryAsync(string script) => Tools.RunAsync(
        "nsenter", "/", $"--target={_init}", "--all", "env", "-i", "--chdir=/root", "PATH=/usr/sbin:/usr/bin", "sh", "-ec", script);

    /// <summary>Repeats commands until they succeed and their output contains a text.</summary>
    public Task ShowsAsync(string script, string text)
    {
        var last = (ExitCode: 0, Output: "");
        return Eventually.HoldsAsync(
            async () => (last = await TryAsync(script)).ExitCode == 0 && last.Output.Contains(text, StringComparison.Ordinal),
            () => $"{script} prints {text}\n{last.Output}");
    }

    public async Task PowerOffAsync()
    {
        if (_nspawn is not { } nspawn)
            return;
        _nspawn = null;

        // SIGTERM makes nspawn shut the machine down in order.
        await Tools.RunAsync("sh", "/", "-c", $"kill -TERM {nspawn.Id}");
        await nspawn.WaitForExitAsync().WaitAsync(Eventually.Limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        nspawn.Kill(entireProcessTree: true);
        nspawn.Dispose();
        if (!HostHasSystemd)
            RemoveCgroups();
    }

    public async ValueTask DisposeAsync()
    {
        await PowerOffAsync();
        _files.Dispose();
    }

    private static int InitOf(Process nspawn)
    {
        try
        {
            return File.ReadAllText($"/proc/{nspawn.Id}/task/{nspawn.Id}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Where(child => File.ReadAllText($"/proc/{child}/comm") == "systemd\n").Select(child => int.Parse(child, CultureInfo.InvariantCulture)).FirstOrDefault();
        }
        catch (IOException)
        {
            // A helper of nspawn has ended between the two reads.
            return 0;
        }
    }

    private static void RemoveCgroups()
    {
        var own = File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3)).Where(line => line[1] is "" or "name=systemd").Select(line => line[2]).Distinct();
        foreach (var group in from path in own from mount in (string[])["", "/unified", "/systemd"] from name in (string[])["payload", "supervisor"] select $"/sys/fs/cgroup{mount}{path}/{name}")
        {
            if (Directory.Exists(group))
                Directory.GetDirectories(group, "*", SearchOption.AllDirectories).Append(group).OrderDescending(StringComparer.Ordinal).ToList().ForEach(Directory.Delete);
        }
    }
}
