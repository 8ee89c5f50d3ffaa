using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using ClusterActors.Client;

namespace ClusterActors.FleetTests.Harness;

/// <summary>A real node in a process of its own, ended with real signals.</summary>
public sealed partial class NodeProcess : IAsyncDisposable
{
    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly ScratchFolder? _folder;

    private NodeProcess(Process process, string host, ScratchFolder? folder)
    {
        _process = process;
        _folder = folder;
        Host = host;
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Everything it wrote so far.</summary>
    public string Output => string.Join('\n', _lines);

    public int Id => _process.Id;

    /// <summary>The address others are told.</summary>
    public string Host { get; }

    public int ClusterPort { get; private set; }

    /// <summary>Port of Akka.Remote; 0 when it has none.</summary>
    public int AkkaPort { get; private set; }

    public IReadOnlyList<int> BusinessPorts { get; private set; } = [];

    /// <summary>Where operators and clients ask, when it is a manager.</summary>
    public ServerAddress Manager => new(Host, ClusterPort);

    // What runs in the background of a script ignores Ctrl-C, and so would its children: a node that is started so is ended by SIGTERM.
    private static readonly bool IgnoresInterrupt = OperatingSystem.IsLinux() && InterruptIsIgnored();

    /// <summary>Starts a program call of the console; it may be any command.</summary>
    public static NodeProcess Start(params string[] arguments) => StartWithin([], arguments);

    /// <summary>
    /// Starts a program call of the console within a program that becomes it, such as <c>ip netns exec NAME</c>. A node whose
    /// <c>dataDirectory</c> is not named keeps what it keeps in a folder of its own, which is deleted with it.
    /// </summary>
    public static NodeProcess StartWithin(IReadOnlyList<string> outer, params string[] arguments)
    {
        Requires.Linux("signals and /proc");
        var folder = arguments is ["run", ..] && Setting(arguments, "dataDirectory") is null ? new ScratchFolder() : null;
        string[] call =
        [
            .. outer,
            .. IgnoresInterrupt ? (string[])["env", "--default-signal=INT"] : [],
            "dotnet",
            Programs.Node,
            .. arguments,
            .. arguments is ["run", ..] && Setting(arguments, "akkaPort") is null ? ["--set", "akkaPort=0"] : Array.Empty<string>(),
            .. arguments is ["run", ..] && Setting(arguments, "http.port") is null ? ["--set", "http.port=0"] : Array.Empty<string>(),
            .. arguments is ["run", ..] && !arguments.Contains("--config") && Setting(arguments, "worker.handler") is null ? ["--set", "worker.handler=echo"] : Array.Empty<string>(),
            .. folder is null ? Array.Empty<string>() : ["--set", $"dataDirectory=\"{folder.Path}\""],
        ];
        return new NodeProcess(Tools.Start(call[0], Repository.Root, call[1..]), Setting(arguments, "host") ?? "127.0.0.1", folder);
    }

    /// <summary>Starts a program of somebody else that has a node in it, such as a sample, and waits until that is ready.</summary>
    /// <param name="program">Its assembly.</param>
    /// <param name="settings"><c>key=value</c>.</param>
    public static Task<NodeProcess> RunProgramAsync(string program, params string[] settings)
    {
        var folder = new ScratchFolder();
        string[] call = [program, .. settings, "akkaPort=0", "http.port=0", $"dataDirectory=\"{folder.Path}\""];
        return ReadyAsync(new NodeProcess(Tools.Start("dotnet", Repository.Root, call), "127.0.0.1", folder));
    }

    /// <summary>Starts a program that has a node in a .NET host and its settings from the configuration of that, and waits until it is ready.</summary>
    /// <param name="program">Its assembly.</param>
    /// <param name="settings"><c>key=value</c>.</param>
    public static Task<NodeProcess> RunHostAsync(string program, params string[] settings)
    {
        var folder = new ScratchFolder();
        string[] all = [.. settings, "akkaPort=0", $"dataDirectory={folder.Path}"];
        return ReadyAsync(new NodeProcess(
            Tools.Start("dotnet", Repository.Root, [program, .. all.Select(OfHost)]), "127.0.0.1", folder));
    }

    /// <summary>A setting as the command line of a .NET host has it.</summary>
    /// <param name="setting"><c>key=value</c>.</param>
    public static string OfHost(string setting)
    {
        var end = setting.IndexOf('=', StringComparison.Ordinal);
        return $"--ClusterActors:{setting[..end].Replace('.', ':')}{setting[end..]}";
    }

    /// <summary>Starts a program that runs a node, such as the installed console or <c>dotnet run</c>, and waits until that is ready.</summary>
    /// <param name="program">Where it is.</param>
    /// <param name="folder">Where it is called.</param>
    /// <param name="arguments">What stands behind its name.</param>
    public static Task<NodeProcess> RunToolAsync(string program, string folder, params string[] arguments) =>
        ReadyAsync(StartTool(program, folder, arguments));

    /// <summary>Starts any program in a folder, without waiting for it.</summary>
    public static NodeProcess StartTool(string program, string folder, params string[] arguments) =>
        new(Tools.Start(program, folder, arguments), "127.0.0.1", folder: null);

    /// <summary>Starts a node with settings and waits until it is ready.</summary>
    /// <param name="settings"><c>key=value</c>, each for one <c>--set</c>.</param>
    public static Task<NodeProcess> RunAsync(params string[] settings) => ReadyAsync(StartWithin([], Call(settings)));

    /// <summary>A call of <c>run</c> with settings.</summary>
    /// <param name="settings"><c>key=value</c>, each for one <c>--set</c>.</param>
    public static string[] Call(IEnumerable<string> settings) => ["run", .. settings.SelectMany(setting => new[] { "--set", setting })];

    /// <summary>A manager only, on free ports, and the only one.</summary>
    /// <remarks>
    /// A manager allocates no client to a worker that has been silent for three of the manager's own report intervals. This one allows
    /// six seconds, because a busy machine can hold up a healthy worker for three.
    /// </remarks>
    public static Task<NodeProcess> RunManagerAsync(params string[] settings) =>
        RunAsync(["node=manager", "clustersRole=2", "clustersPort=0", "clustersServer=[]", "port=[0]", "report.interval=2s", .. settings]);

    /// <summary>A worker of these managers, on free ports.</summary>
    public static Task<NodeProcess> RunWorkerAsync(string node, IEnumerable<int> managers, params string[] settings) =>
        RunAsync([
            $"node={node}",
            "clustersRole=1",
            "clustersPort=0",
            "port=[0]",
            $"clustersServer=[{string.Join(',', managers.Select(port => $"\"127.0.0.1:{port}\""))}]",
            .. settings,
        ]);

    /// <summary>Waits until a started node is ready.</summary>
    public static async Task<NodeProcess> ReadyAsync(NodeProcess node)
    {
        await Eventually.HoldsAsync(() => node._process.HasExited || ReadyLine().IsMatch(node.Output), "the node is ready");
        var ready = ReadyLine().Match(node.Output);
        Assert.True(ready.Success, $"the node ended instead of getting ready:\n{node.Output}");
        node.BusinessPorts = [.. Numbers(ready.Groups["business"].Value)];
        node.ClusterPort = Numbers(ready.Groups["cluster"].Value).FirstOrDefault();
        node.AkkaPort = Numbers(ready.Groups["akka"].Value).FirstOrDefault();
        return node;
    }

    /// <summary>Waits until its output has a text at or after an offset.</summary>
    public async Task PrintsAsync(string text, int from = 0)
    {
        bool Seen() => Output.IndexOf(text, from, StringComparison.Ordinal) >= 0;
        await Eventually.HoldsAsync(() => Seen() || _process.HasExited, text);
        Assert.True(Seen(), $"The process exited without printing '{text}':\n{Output}");
    }

    /// <summary>Returns the first group of each match in its output.</summary>
    public List<string> Find(string pattern) => [.. Regex.Matches(Output, pattern).Select(match => match.Groups[1].Value)];

    /// <summary>Sends a signal, such as <see cref="Signal.Terminate"/>.</summary>
    public void Send(Signal signal)
    {
        Requires.Linux("signals");
        Assert.True(_process.Signal((PosixSignal)signal));
    }

    /// <summary>Sends a signal to a process that may be ending.</summary>
    public void SendIfRunning(Signal signal)
    {
        if (!_process.HasExited)
            _process.Signal((PosixSignal)signal);
    }

    /// <summary>Stops it until <see cref="Signal.Continue"/>. A signal returns before the last thread has taken notice: what is sent to it after this finds none awake.</summary>
    public Task PauseAsync()
    {
        Send(Signal.Stop);
        return Eventually.HoldsAsync(() => CountThreads("status", status => !status.Contains("State:\tT", StringComparison.Ordinal)) == 0, "no thread is awake");
    }

    /// <summary>How many of its threads have a name that begins so; the system cuts names at 15 characters.</summary>
    public int CountThreads(string prefix) => CountThreads("comm", name => name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Waits until it has ended.</summary>
    /// <returns>Its exit code.</returns>
    public async Task<int> EndAsync()
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await _process.WaitForExitAsync(limit.Token);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
        _folder?.Dispose();
    }

    private static bool InterruptIsIgnored()
    {
        const string Field = "SigIgn:";
        var mask = File.ReadLines("/proc/self/status").First(line => line.StartsWith(Field, StringComparison.Ordinal))[Field.Length..];
        return (ulong.Parse(mask, NumberStyles.HexNumber | NumberStyles.AllowLeadingWhite, CultureInfo.InvariantCulture) & (1UL << ((int)Signal.Interrupt - 1))) != 0;
    }

    private int CountThreads(string file, Func<string, bool> counts) => Directory.GetDirectories($"/proc/{Id}/task").Count(task =>
    {
        try
        {
            return counts(File.ReadAllText(Path.Combine(task, file)));
        }
        catch (IOException)
        {
            // It ended between the two looks.
            return false;
        }
    });

    private static string? Setting(IEnumerable<string> arguments, string key) =>
        arguments.LastOrDefault(argument => argument.StartsWith(key + '=', StringComparison.Ordinal))?[(key.Length + 1)..].Trim('"');

    private static IEnumerable<int> Numbers(string text) =>
        text == "none" ? [] : text.Split(',').Select(number => int.Parse(number, CultureInfo.InvariantCulture));

    [GeneratedRegex("ready: node \\S+, business ports (?<business>\\S+), cluster port (?<cluster>[^\\s,]+), akka port (?<akka>[^\\s\"]+)")]
    private static partial Regex ReadyLine();

    private void Keep(string? line)
    {
        if (line is not null)
            _lines.Enqueue(line);
    }
}
