using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using ClusterActors.Client;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;
using Spectre.Console;

namespace ClusterActors.Node.Dev.Touring;

/// <summary>What a step of the tour does to the fleet and prints: commands, log lines and checks. A failed check throws <see cref="TourException"/>.</summary>
internal sealed class TourSession(DevLayout layout, OperatorConsole console, DevOperator commands, DevLog log, CancellationToken stop) : IAsyncDisposable
{
    public const string Indent = "    ";

    private const int MaxLineLength = 240;

    // Enough for a node's start or an election on a busy machine.
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly HashSet<(string Node, string Part)> _debugged = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Limit };

    public ManagerClient Managers { get; } = new(layout.Managers, new ClientSettings(), console.Time);

    public TimeProvider Time => console.Time;

    public CancellationToken Stop => stop;

    /// <exception cref="TourException">The condition is false.</exception>
    public static void Check(bool condition, string expectation)
    {
        if (!condition)
            throw new TourException($"expected that {expectation}");
    }

    public void WriteLine(string line) => console.WriteLine(line);

    /// <summary>Prints the heading of a step. Its log lines are those from now on.</summary>
    public void Begin(string heading)
    {
        log.Record();
        console.WriteLine("");
        console.WriteLine(heading);
    }

    /// <summary>Makes the step look only at the log lines from now on.</summary>
    public void ForgetLog() => log.Record();

    /// <summary>Prints what the tour does, as a user would type it.</summary>
    public void ShowInput(string line) => console.WriteLine($"  > {line}");

    public void ShowOutput(string text)
    {
        foreach (var line in text.Split('\n').Select(line => line.TrimEnd()).Where(line => line.Length > 0))
            console.WriteLine(Indent + (line.Length > MaxLineLength ? $"{line[..MaxLineLength]} ..." : line));
    }

    /// <summary>Runs an operator's command, which must succeed with output that matches a regular expression.</summary>
    /// <param name="line">The command.</param>
    /// <param name="expected">The regular expression.</param>
    /// <param name="repeats">Whether to repeat the command until then, because the fleet may still be changing.</param>
    /// <param name="shown">A regular expression for the lines to print if it has passed. The default is all.</param>
    public async Task RunAsync(string line, string expected, bool repeats = false, string shown = "")
    {
        ShowInput(line);
        var (code, output) = (ExitCodes.Failed, "");
        bool Passes() => code == ExitCodes.Success && Regex.IsMatch(output, expected);
        await PollAsync(async () =>
        {
            (code, output) = await CaptureAsync(line);
            return Passes() || !repeats;
        });
        ShowOutput(string.Join('\n', output.Split('\n').Where(text => !Passes() || Regex.IsMatch(text, shown))));
        Check(code == ExitCodes.Success, $"the command succeeds, but its exit code is {code}");
        Check(Passes(), $"the command prints '{expected}'");
    }

    /// <summary>Waits for a line of an actor or its children, and prints it.</summary>
    /// <param name="node">The node; null for any.</param>
    /// <param name="source">The path of the actor.</param>
    /// <param name="pattern">A regular expression for the message.</param>
    /// <param name="ofStart">Whether the node logged it while it started, instead of during this step.</param>
    public async Task ShowLogAsync(string? node, string source, string pattern, bool ofStart = false)
    {
        IReadOnlyList<DevLogLine> found = [];
        await UntilAsync(
            () => Task.FromResult((found = log.Find(Matches, ofStart)).Count > 0), $"{node ?? "a node"} logs '{pattern}' at {source}");
        ShowOutput(found[0].ToString());

        bool Matches(DevLogLine line) =>
            (node ?? line.Node) == line.Node && line.Source.StartsWith(source, StringComparison.Ordinal) && Regex.IsMatch(line.Text, pattern);
    }

    /// <summary>Prints the errors that the nodes have logged during this step.</summary>
    public void ShowErrors() => ShowOutput(string.Join('\n', log.Find(line => line.Level == "ERROR", ofStarts: false)));

    /// <summary>Turns on the debug output of a part of a node until the tour ends.</summary>
    public async Task DebugAsync(string node, string part)
    {
        _debugged.Add((node, part));
        await SetLevelAsync(node, part, "debug");
    }

    public async Task UntilAsync(Func<Task<bool>> condition, string expectation) =>
        Check(await PollAsync(condition), $"{expectation} within {Limit.TotalSeconds:0} s");

    /// <summary>Waits until the first manager that replies has a view for which a condition holds.</summary>
    public Task UntilAsync(Func<ViewReply, bool> condition, string expectation) => UntilAsync(
        async () =>
        {
            try
            {
                return condition(await Managers.ViewAsync(stop));
            }
            catch (FleetException)
            {
                return false;
            }
        },
        expectation);

    /// <summary>Runs something that waits for a node, and fails the step if it takes too long.</summary>
    public async Task LimitAsync(Func<CancellationToken, Task> work, string expectation)
    {
        using var timeout = new CancellationTokenSource(Limit, console.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        try
        {
            await work(either.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            Check(false, $"{expectation} within {Limit.TotalSeconds:0} s");
        }
    }

    /// <summary>Restores the log levels.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            foreach (var (node, part) in _debugged.TakeWhile(_ => !stop.IsCancellationRequested))
                await SetLevelAsync(node, part, "configured");
        }
        catch (TourException failure)
        {
            console.WriteError($"The log levels were not restored: {failure.Message}.");
        }
        finally
        {
            log.StopRecording();
            _http.Dispose();
            await Managers.DisposeAsync();
        }
    }

    private async Task SetLevelAsync(string node, string part, string level)
    {
        var settings = layout.Nodes.First(known => known.Settings.Node == node).Settings;
        if (settings.RunsWorker)
        {
            var (code, output) = await CaptureAsync($"command {node} log-level {part} {level}");
            Check(code == ExitCodes.Success, $"{node} changes its log level, but: {output.Trim()}");
            return;
        }

        // A node that is only a manager accepts no commands.
        using var body = new StringContent($$"""{"part":"{{part}}","level":"{{level}}"}""", Encoding.UTF8, "application/json");
        try
        {
            using var reply = await _http.PostAsync(new Uri($"http://{DevLayout.Host}:{settings.Http.Port}/api/v1/log"), body, stop);
            reply.EnsureSuccessStatusCode();
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            Check(false, $"{node} changes its log level, but: {failure.Message}");
        }
    }

    private async Task<(int ExitCode, string Output)> CaptureAsync(string line)
    {
        await using var text = new StringWriter(CultureInfo.InvariantCulture);
        var plain = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.No,
            ColorSystem = ColorSystemSupport.NoColors,
            Out = new AnsiConsoleOutput(text),
            Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
        });
        plain.Profile.Width = Math.Clamp(console.Out.Profile.Width - Indent.Length, 76, MaxLineLength);
        plain.Profile.Capabilities.Unicode = console.Out.Profile.Capabilities.Unicode;
        var code = await commands.RunAsync(DevOperator.Split(line), console with { Out = plain, Error = text }, stop);
        stop.ThrowIfCancellationRequested();
        return (code, text.ToString());
    }

    private async Task<bool> PollAsync(Func<Task<bool>> condition)
    {
        var began = console.Time.GetTimestamp();
        while (!await condition())
        {
            if (console.Time.GetElapsedTime(began) > Limit)
                return false;
            await Task.Delay(PollInterval, console.Time, stop);
        }

        return true;
    }
}

/// <summary>A step of the tour did not have its expected result.</summary>
internal sealed class TourException(string message) : Exception(message);
