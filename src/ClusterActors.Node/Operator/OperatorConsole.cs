using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using ClusterActors.Node.Run;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using Spectre.Console;

namespace ClusterActors.Node.Operator;

/// <summary>The output streams and the clock of an operator command.</summary>
internal sealed record OperatorConsole(IAnsiConsole Out, TextWriter Error, TimeProvider Time)
{
    // A pipe has no width, and its reader expects whole lines.
    private const int WidthOfPipe = 240;

    // In order of precedence.
    private static readonly string[] LocaleVariables = ["LC_ALL", "LC_CTYPE", "LANG"];

    /// <summary>The operator's name for the audit trail: <c>alice@ops-1</c>.</summary>
    public string By { get; init; } = ThisUser;

    public static string ThisUser => UserAt(() => Environment.UserName, Environment.MachineName);

    /// <summary>The input for confirmations, or null if there is no terminal.</summary>
    public TextReader? In { get; init; }

    /// <summary>The command that starts this program in a shell, for lines that the user pastes.</summary>
    public string Program { get; init; } = Banner.ProgramName;

    /// <summary>Whether standard output still has a reader.</summary>
    public Func<bool> IsRead { get; init; } = () => true;

    /// <summary>Writes a line to one of the two streams. A prompt replaces it, to stay below the output.</summary>
    public Action<TextWriter, string> Print { get; init; } = (stream, line) => stream.WriteLine(line);

    /// <summary>The refresh interval of <c>status --watch</c> and <c>drain --wait</c>.</summary>
    public TimeSpan WatchInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Creates the console of this process. Redirected output is plain text without colour.</summary>
    public static OperatorConsole OfThisProcess()
    {
        var redirected = Console.IsOutputRedirected;
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = redirected ? AnsiSupport.No : AnsiSupport.Detect,
            ColorSystem = redirected ? ColorSystemSupport.NoColors : ColorSystemSupport.Detect,
            Out = new AnsiConsoleOutput(redirected ? new OutputPipe(Console.Out) : Console.Out),

            // The enrichers would enable escape codes on build servers, whose logs show them literally.
            Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
        });
        if (IsAscii())
            console.Profile.Capabilities.Unicode = false;
        if (redirected)
            console.Profile.Width = PipeWidth(Environment.GetEnvironmentVariable("COLUMNS"));
        return new OperatorConsole(console, Console.Error, TimeProvider.System)
        {
            Program = Banner.OwnCommand(),
            IsRead = OutputPipe.IsRead,

            // Ctrl-C cannot interrupt a read from Console.In.
            In = Console.IsInputRedirected ? null : new StreamReader(Console.OpenStandardInput(), Console.InputEncoding),
        };
    }

    /// <summary>Waits before the next poll.</summary>
    /// <exception cref="OutputClosedException">Standard output has no reader.</exception>
    public async Task PauseAsync(TimeSpan pause, CancellationToken cancellation)
    {
        await Task.Delay(pause, Time, cancellation);
        if (!IsRead())
            throw new OutputClosedException();
    }

    /// <summary>Prints a line to standard output without wrapping it.</summary>
    public void WriteLine(string line) => Print(Out.Profile.Out.Writer, PlainText.Of(line));

    public void WriteError(string sentence)
    {
        try
        {
            Print(Error, PlainText.Of(sentence));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Standard error is unusable. The exit code still reports the failure.
        }
    }

    /// <summary>Prints why a command has failed, and returns its exit code.</summary>
    public int Fail(string sentence)
    {
        WriteError(sentence);
        return ExitCodes.Failed;
    }

    /// <summary>Runs work that shows its progress in lines. On a terminal, each line replaces the previous one, unless it is JSON.</summary>
    public Task<T> FollowAsync<T>(bool json, Func<Action<string>, Task<T>> work) => json || !Out.Profile.Capabilities.Ansi
        ? work(WriteLine)
        : Out.Live(Text.Empty).StartAsync(live => work(line => live.UpdateTarget(PlainText.Show(line))));

    /// <summary>Returns <c>user@machine</c>. In a container, the user name or the whole user database can be missing.</summary>
    internal static string UserAt(Func<string> user, string machine)
    {
        try
        {
            if (user() is { Length: > 0 } name)
                return Named($"{name}@{machine}");
        }
        catch (IOException)
        {
            // There is no /etc/passwd.
        }

        return Named($"unknown@{machine}");
    }

    private static string Named(string name)
    {
        var plain = PlainText.Of(name);
        while (!CommandRequest.IsName(plain))
            plain = plain[..^1];
        return plain;
    }

    // .NET treats the C locale as UTF-8.
    private static bool IsAscii() =>
        LocaleVariables.Select(Environment.GetEnvironmentVariable).FirstOrDefault(value => value is { Length: > 0 }) is "C" or "POSIX";

    private static int PipeWidth(string? columns) =>
        int.TryParse(columns, NumberStyles.None, CultureInfo.InvariantCulture, out var width) && width is >= 20 and <= 1000
            ? width
            : WidthOfPipe;
}

/// <summary>Standard output has lost its reader, as after <c>status --watch | head</c>. The command exits silently.</summary>
internal sealed class OutputClosedException : Exception;

/// <summary>Standard output cannot be written, because the disk is full or the stream is closed.</summary>
internal sealed class OutputFailedException(Exception failure) : Exception(failure.GetBaseException().Message, failure);

/// <summary>
/// Redirected standard output. .NET ignores writes to a broken pipe, so callers check <see cref="IsRead"/>. Other write errors
/// throw <see cref="OutputFailedException"/>.
/// </summary>
internal sealed partial class OutputPipe(TextWriter output) : TextWriter
{
    private const int StandardOutput = 1;
    private const short Error = 8;
    private const short HungUp = 16;

    [StructLayout(LayoutKind.Sequential)]
    private struct Polled
    {
        public int Descriptor;
        public short Events;
        public short Found;
    }

    /// <inheritdoc/>
    public override Encoding Encoding => output.Encoding;

    /// <summary>Returns whether standard output has a reader. Always true on Windows, where this cannot be checked.</summary>
    public static bool IsRead()
    {
        if (OperatingSystem.IsWindows())
            return true;
        var polled = new Polled { Descriptor = StandardOutput };
        return Poll(ref polled, 1, 0) <= 0 || (polled.Found & (Error | HungUp)) == 0;
    }

    /// <inheritdoc/>
    public override void Write(char value) => Write(value.ToString());

    /// <inheritdoc/>
    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    /// <inheritdoc/>
    public override void WriteLine(string? value) => Write(value + CoreNewLine.AsSpan().ToString());

    /// <inheritdoc/>
    public override void Write(string? value)
    {
        try
        {
            output.Write(value);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new OutputFailedException(failure);
        }
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref Polled descriptors, nuint count, int milliseconds);
}

/// <summary>
/// Turns Ctrl-C, SIGTERM, SIGQUIT and a terminal hangup (SIGHUP) into a cancellation. A second signal terminates the process,
/// except SIGHUP, which a closing terminal can send several times.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly PosixSignalRegistration[] _registrations;

    public StopSignals() =>
        _registrations =
        [
            .. new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGQUIT }.Select(signal => PosixSignalRegistration.Create(signal, OnSignal)),
            .. HasTerminal ? [PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnSignal)] : Array.Empty<PosixSignalRegistration>(),
        ];

    /// <summary>Whether the process has a controlling terminal. Without one, SIGHUP means "reload your files".</summary>
    public static bool HasTerminal { get; } = OperatingSystem.IsWindows() || OpensTerminal();

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Token => _stop.Token;

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
        _stop.Dispose();
    }

    private static bool OpensTerminal()
    {
        try
        {
            File.OpenHandle("/dev/tty").Dispose();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = context.Cancel || context.Signal == PosixSignal.SIGHUP || !_stop.IsCancellationRequested;
        _stop.Cancel();
    }
}

/// <summary>Sanitizes all text for the terminal, so that a peer cannot inject control sequences.</summary>
internal static class PlainText
{
    /// <summary>The colour of warnings, readable on light and dark terminals.</summary>
    public static readonly Color Warning = Color.Olive;

    /// <summary>Returns the text on one line, with <c>?</c> for each invisible character.</summary>
    public static string Of(string text) => Wording.WithoutControls(text);

    /// <summary>
    /// Creates a renderable. Keeps line feeds, which are ours: text from peers has passed through <see cref="Of"/>.
    /// </summary>
    public static Text Show(string text, Style? style = null) =>
        new(text.Contains('\n', StringComparison.Ordinal) ? string.Join('\n', text.Split('\n').Select(Of)) : Of(text), style);

    /// <summary>Creates a table cell that is truncated at the end of its column.</summary>
    public static Text Cell(string text, Style? style = null)
    {
        var cell = Show(text, style);
        cell.Overflow = Overflow.Ellipsis;
        return cell;
    }
}
