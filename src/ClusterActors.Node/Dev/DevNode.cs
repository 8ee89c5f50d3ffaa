using System.Diagnostics;
using ClusterActors.Node.Operator;

namespace ClusterActors.Node.Dev;

/// <summary>One child process of <c>dev</c>, from its start to its exit.</summary>
internal sealed class DevNode : IDisposable
{
    /// <summary>Names the directory that a child deletes if its parent is killed.</summary>
    public const string DataVariable = "CLUSTERACTORS_DEV_DATA";

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Process _process;
    private readonly OperatorConsole _console;
    private readonly bool _verbose;
    private bool _showsEntry;

    public DevNode(DevNodeOptions options, string dataDirectory, OperatorConsole console, bool verbose)
    {
        (Name, _console, _verbose) = (options.Settings.Node, console, verbose);
        var program = Environment.ProcessPath!;
        string[] assembly = Path.GetFileNameWithoutExtension(program) == "dotnet" ? [Environment.GetCommandLineArgs()[0]] : [];
        _process = Process.Start(new ProcessStartInfo(program, [.. assembly, "dev", "node", .. options.Sets.SelectMany(set => new[] { "--set", set })])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { [DataVariable] = dataDirectory },
        })!;
        Exited = WatchAsync();
    }

    public string Name { get; }

    public int ProcessId => _process.Id;

    /// <summary>Completes when the node has logged its <c>ready:</c> line.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Completes with the exit code, after the last output.</summary>
    public Task<int> Exited { get; }

    /// <summary>Asks the node to stop, and kills it after <paramref name="timeout"/>.</summary>
    public async Task StopAsync(TimeSpan timeout)
    {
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

    private async Task<int> WatchAsync()
    {
        var output = Task.WhenAll(ReadAsync(_process.StandardOutput, OnLog), ReadAsync(_process.StandardError, Show));
        await _process.WaitForExitAsync();

        // A process that the handler has started may keep the pipes open.
        await Task.WhenAny(output, Task.Delay(TimeSpan.FromSeconds(2), _console.Time));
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
        // An indented line continues the entry before it.
        if (line is not ([] or [' ', ..]))
        {
            var isRoutine = line.StartsWith("[INFO]", StringComparison.Ordinal) || line.StartsWith("[WARNING]", StringComparison.Ordinal);
            _showsEntry = line.StartsWith("[ERROR]", StringComparison.Ordinal) || (Ready.IsCompleted && !isRoutine);
        }

        if (_verbose || _showsEntry)
            Show(line);
        if (line.Contains("ready: node ", StringComparison.Ordinal))
            _ready.TrySetResult();
    }

    private void Show(string line) => _console.WriteError($"{Name} | {line}");
}
