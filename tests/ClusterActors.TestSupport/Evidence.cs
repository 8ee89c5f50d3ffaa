using System.Text;
using System.Text.RegularExpressions;

namespace ClusterActors.TestSupport;

/// <summary>
/// The logs of a test collection, whose tests run in turn and can share nodes. Lines go to disk immediately, so that they outlive a test
/// host that hangs or crashes. The folder is deleted if no test has failed.
/// </summary>
public sealed partial class Evidence : IDisposable
{
    private const int MaxProblems = 1000;
    private const int MaxNameLength = 100;
    private static readonly AsyncLocal<Evidence?> Current = new();

    // The default encoding of File throws on half of a surrogate pair.
    private static readonly UTF8Encoding Lenient = new();

    private readonly Lock _lock = new();
    private readonly Queue<string> _problems = new();
    private readonly StallMeter _stalls = new();
    private readonly string _folder;
    private string _test = "fixtures";
    private DateTime _began = DateTime.UtcNow;
    private int _tests;
    private int _logs;
    private bool _hasFailed;
    private bool _isDisposed;

    /// <summary>Collects the logs that the calling asynchronous flow opens from now on.</summary>
    public Evidence(string folder)
    {
        _folder = folder;
        Current.Value = this;
    }

    /// <summary>Returns a function that appends a line to a new log. Any thread may call that function.</summary>
    /// <param name="name">The name of the node or program.</param>
    /// <param name="heading">The first line. A log without further lines has no file.</param>
    public static Action<string?> OpenLog(string name, string? heading = null) => Current.Value?.Open(name, heading ?? name) ?? (_ => { });

    public void BeginTest(string name)
    {
        lock (_lock)
        {
            (_test, _began) = (FileName(++_tests, name), DateTime.UtcNow);

            // The first test also answers for the start of the fixtures.
            if (_tests == 1)
                return;
            _problems.Clear();
            _stalls.Reset();
        }
    }

    /// <summary>Keeps the logs, and writes the failure of the current test with its longest stall, warnings and errors.</summary>
    /// <returns>A sentence about the stall and the folder.</returns>
    public string Fail(string details)
    {
        lock (_lock)
        {
            _hasFailed = true;
            var folder = Directory.CreateDirectory(Path.Combine(_folder, _test)).FullName;
            var summary = $"The test ran from {_began:HH:mm:ss} to {DateTime.UtcNow:HH:mm:ss} UTC. {_stalls}";
            File.AppendAllLines(Path.Combine(folder, "failure.txt"), [summary, details], Lenient);
            File.WriteAllLines(Path.Combine(folder, "warnings.txt"), _problems, Lenient);
            return $"{summary} The logs are in {folder}";
        }
    }

    public void Dispose()
    {
        _stalls.Dispose();
        lock (_lock)
        {
            _isDisposed = true;
            if (!_hasFailed && Directory.Exists(_folder))
                Directory.Delete(_folder, recursive: true);
        }
    }

    private static string FileName(int number, string name) => $"{number:00}-{Unsafe().Replace(name[..Math.Min(name.Length, MaxNameLength)], "_")}";

    [GeneratedRegex(@"[^A-Za-z0-9-]+")]
    private static partial Regex Unsafe();

    [GeneratedRegex(@"\[(WARNING|ERROR|CRITICAL)\]|\b(warn|fail|crit): |Unhandled exception")]
    private static partial Regex Problem();

    private Action<string?> Open(string name, string heading)
    {
        var label = FileName(Interlocked.Increment(ref _logs), name);
        var file = Path.Combine(_folder, _test, $"{label}.log");
        var (exists, continuesProblem) = (false, false);
        return line =>
        {
            lock (_lock)
            {
                if (line is null || _isDisposed)
                    return;
                if (!exists)
                    Directory.CreateDirectory(Path.GetDirectoryName(file)!);
                var stamped = $"{DateTime.UtcNow:HH:mm:ss.fff} {line}";
                File.AppendAllText(file, exists ? $"{stamped}\n" : $"{heading}\n{stamped}\n", Lenient);
                exists = true;

                // The console logger of .NET writes its message on the next line, indented.
                var isProblem = Problem().IsMatch(line);
                if (isProblem || (continuesProblem && line.StartsWith(' ')))
                    _problems.Enqueue($"{label} {stamped.Split('\n', 2)[0]}");
                continuesProblem = isProblem;
                if (_problems.Count > MaxProblems)
                    _problems.Dequeue();
            }
        };
    }
}
