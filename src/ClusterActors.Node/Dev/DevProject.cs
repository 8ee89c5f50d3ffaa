using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using ClusterActors.Core.Configuration;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Dev;

/// <summary>The user's web project: its directory, which is the content root, and the assembly that its build produced.</summary>
internal sealed record DevProject(string Folder, string Assembly)
{
    /// <summary>Builds a project, or only locates its assembly. The build writes to this program's console.</summary>
    /// <exception cref="DevException">The path is not a runnable project, or the build failed.</exception>
    public static async Task<DevProject> BuildAsync(string path, bool builds, string scratch, OperatorConsole console, CancellationToken stop)
    {
        var (file, result) = (Find(path), Path.Combine(scratch, "build.json"));
        var name = Path.GetFileName(file);
        if (builds)
            console.WriteLine($"Building {name}");

        // Without a target, MSBuild only evaluates the properties. A reused node would outlive this command, and keep its output open.
        string[] verb = builds ? ["build", "-nodeReuse:false", "-target:Build", "-verbosity:quiet"] : ["msbuild"];
        using var build = Start(new ProcessStartInfo(
            "dotnet", [.. verb, file, "-nologo", "-getProperty:TargetPath,OutputType", $"-getResultOutputFile:{result}"])
        {
            // The project's global.json selects the SDK.
            WorkingDirectory = Path.GetDirectoryName(file),

            // MSBuild would spend a third of a short build on optimizing its own code.
            Environment = { ["DOTNET_TieredPGO"] = "0", ["DOTNET_TC_CallCountThreshold"] = "0x1000" },
        });
        await using (stop.Register(() => build.Kill(entireProcessTree: true)))
            await build.WaitForExitAsync(CancellationToken.None);
        stop.ThrowIfCancellationRequested();
        if (build.ExitCode != 0)
            throw new DevException(ExitCodes.Failed, $"The build of {name} failed. Fix the errors above.");

        var properties = JsonElement.Parse(await File.ReadAllTextAsync(result, stop)).GetProperty("Properties");
        var assembly = properties.GetProperty("TargetPath").ToString();
        if (assembly.Length == 0 || !properties.GetProperty("OutputType").ToString().EndsWith("exe", StringComparison.OrdinalIgnoreCase))
            throw new DevException(ExitCodes.Configuration, $"{name} cannot be run. --project needs a web application with one target framework.");
        return File.Exists(assembly)
            ? new DevProject(Path.GetDirectoryName(file)!, assembly)
            : throw new DevException(ExitCodes.Configuration, $"{assembly} does not exist. Build the project, or omit --no-build.");
    }

    private static string Find(string path)
    {
        string[] files = Directory.Exists(path) ? Directory.GetFiles(path) : File.Exists(path) ? [path] : [];
        return Array.FindAll(files, file => Path.GetExtension(file) is ".csproj" or ".fsproj" or ".vbproj") switch
        {
            [var only] => Path.GetFullPath(only),
            [] => throw new DevException(
                ExitCodes.Configuration, $"--project '{path}' is not a project. Give a project file, or the directory that contains it."),
            _ => throw new DevException(ExitCodes.Configuration, $"--project '{path}' contains several projects. Give the file of one."),
        };
    }

    private static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception failure)
        {
            throw new DevException(ExitCodes.Failed, $"--project needs the .NET SDK, with dotnet on the PATH: {failure.Message}");
        }
    }
}

/// <summary>One instance of the user's application, with the port of its own web server.</summary>
internal sealed record DevInstance(DevProject Project, int Port)
{
    // An application does not read its input as "dev node" does. This script turns a line, or the end of the input when dev
    // is killed, into SIGTERM. It then becomes the application, so that the process id is the one to attach a debugger to.
    private const string StopOnInput = """exec 3<&0; (read -r line <&3; kill $$) >/dev/null 2>&1 & exec "$@" </dev/null 3<&-""";

    /// <summary>Whether an instance can be stopped gracefully. Windows has no signal for a single process.</summary>
    public static bool CanStop => !OperatingSystem.IsWindows();

    /// <summary>Converts <c>--set</c> values to the keys of a host's configuration. The last value of a key counts.</summary>
    public static Dictionary<string, string?> Configuration(IEnumerable<string> sets, string separator)
    {
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var set in sets)
        {
            if (set.Split('=', 2, StringSplitOptions.TrimEntries) is not [var key, var value])
                throw new DevException(ExitCodes.Configuration, $"--set '{set}' must have the form key=value.");
            values[$"ClusterActors.{key.Replace("clusterActors.", "", StringComparison.Ordinal)}".Replace(".", separator, StringComparison.Ordinal)] = value;
        }

        return values;
    }

    public ProcessStartInfo StartInfo(IEnumerable<string> sets)
    {
        var start = CanStop
            ? new ProcessStartInfo("/bin/sh", ["-c", StopOnInput, "sh", "dotnet", Project.Assembly])
            : new ProcessStartInfo("dotnet", [Project.Assembly]);
        start.WorkingDirectory = Project.Folder;
        foreach (var (key, value) in Configuration(sets, "__"))
            start.Environment[key] = value;
        start.Environment[DisposableNode.DevVariable] = "1";

        // Only the variable without a prefix overrides "Urls" in appsettings.json.
        start.Environment["ASPNETCORE_URLS"] = start.Environment["URLS"] = $"http://{DevLayout.Host}:{Port}";
        if (!start.Environment.ContainsKey("ASPNETCORE_ENVIRONMENT"))
            start.Environment.TryAdd("DOTNET_ENVIRONMENT", "Development");
        return start;
    }

    public async Task<bool> IsListeningAsync()
    {
        using var client = new TcpClient(AddressFamily.InterNetwork);
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
