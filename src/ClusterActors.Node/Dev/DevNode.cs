using System.Diagnostics;
using ClusterActors.Node.Operator;

namespace ClusterActors.Node.Dev;

/// <summary>One child process of <c>dev</c>, from its start to its exit.</summary>
internal sealed class DevNode : IDisposable
{
    /// <summary>Names the directory that a child deletes if its parent is killed.</summary>
    public const string DataVariable = "CLUSTERACTORS_DEV_DATA";

    // A node can be ready before it has reached its managers.
    private const int LinesOfStart = 200;

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly DevInstanceLog _instanceLog = new();
    private readonly Process _process;
    private readonly OperatorConsole _console;
    private readonly DevLog _log;
    private readonly bool _verbose;
    private readonly Func<bool> _isFleetReady;
    private readonly DevInstance? _instance;
    private long _lines;
    private bool _showsEntry;

    public DevNode(DevNodeOptions options, string dataDirectory, OperatorConsole console, DevLog log, bool verbose, Func<bool> isFleetReady)
    {
        Name = options.Settings.Node;
        ClusterPort = options.Settings.ClustersPort;
        _console = console;
        _log = log;
        _verbose = verbose;
        _isFleetReady = isFleetReady;
        _instance = options.Instance;
        var start = _instance?.StartInfo(options.Sets) ?? StartInfo(options.Sets, dataDirectory);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        Exited = WatchAsync();
        if (_instance is not null)
            _ = WaitForPortAsync(_instance);
    }

    public string Name { get; }

    public int ClusterPort { get; }

    public int ProcessId => _process.Id;

    /// <summary>Completes when the node has logged its <c>ready:</c> line, or the application has opened its HTTP port.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Completes with the exit code, after the last output.</summary>
    public Task<int> Exited { get; }

    /// <summary>Asks the node to stop, and kills it after <paramref name="timeout"/>.</summary>
    public async Task StopAsync(TimeSpan timeout)
    {
        if (_instance is not null && !DevInstance.CanStop)
            timeout = TimeSpan.Zero;
        try
        {
            await _process.StandardInput.BaseStream.WriteAsync("\n"u8.ToArray());
            await _process.StandardInput.BaseStream.FlushAsync();
            await Exited.WaitAsync(timeout, _console.Time);
        }
        catch (Exception failure) when (failure is IOException or TimeoutException)
        {
            await KillAsync();
        }
    }

    public Task KillAsync()
    {
        _process.Kill(entireProcessTree: true);
        return Exited;
    }

    public void Dispose() => _process.Dispose();

    private static ProcessStartInfo StartInfo(IEnumerable<string> sets, string dataDirectory)
    {
        var program = Environment.ProcessPath!;
        string[] assembly = Path.GetFileNameWithoutExtension(program) == "dotnet" ? [Environment.GetCommandLineArgs()[0]] : [];
        return new ProcessStartInfo(program, [.. assembly, "dev", "node", .. sets.SelectMany(set => new[] { "--set", set })])
        {
            Environment = { [DataVariable] = dataDirectory },
        };
    }

    // An application chooses its own log format and levels, so its log cannot tell.
    private async Task WaitForPortAsync(DevInstance instance)
    {
        while (!Exited.IsCompleted && !Ready.IsCompleted)
        {
            if (await instance.IsListeningAsync())
                _ready.TrySetResult();
            else
                await Task.Delay(TimeSpan.FromMilliseconds(100), _console.Time);
        }
    }

    private async Task<int> WatchAsync()
    {
        var output = Task.WhenAll(ReadAsync(_process.StandardOutput, OnLog), ReadAsync(_process.StandardError, Show));
        await _process.WaitForExitAsync();

        // The runtime of a killed process leaves its debugger pipes and diagnostic socket behind.
        foreach (var prefix in (string[])["clr-debug-pipe", "dotnet-diagnostic"])
            DevCommand.DeleteTemporary($"{prefix}-{_process.Id}-*", _console);

        // A process that the handler has started may keep the pipes open.
        await output.WaitAsync(TimeSpan.FromSeconds(2), _console.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _process.ExitCode;
    }

    private static async Task ReadAsync(StreamReader reader, Action<string> onLine)
    {
        while (await reader.ReadLineAsync() is { } line)
            onLine(line);
    }

    /// <summary>Shows errors and the handler's console output. Hides the banner and the routine log.</summary>
    private void OnLog(string line)
    {
        _log.Add(Name, line, isStarting: ++_lines <= LinesOfStart);
        if (_instance is not null)
        {
            Array.ForEach(_verbose ? [line] : _instanceLog.Read(line, isStarting: !_isFleetReady()), Show);
            return;
        }

        // An indented line continues the entry before it.
        if (line is not ([] or [' ', ..]))
        {
            var isRoutine = line.StartsWith("[INFO]", StringComparison.Ordinal) || line.StartsWith("[WARNING]", StringComparison.Ordinal);
            _showsEntry = !_log.IsRecording && (line.StartsWith("[ERROR]", StringComparison.Ordinal) || (Ready.IsCompleted && !isRoutine));
        }

        if (_verbose || _showsEntry)
            Show(line);
        if (line.Contains("ready: node ", StringComparison.Ordinal))
            _ready.TrySetResult();
    }

    private void Show(string line) => _console.WriteError($"{Name} | {line}");
}
