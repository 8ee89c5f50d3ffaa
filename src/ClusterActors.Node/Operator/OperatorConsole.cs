using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using ClusterActors.Node.Run;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using Spectre.Console;

namespace ClusterActors.Node.Operator;

/// <summary>What an operator command works with: where it prints, and its clock.</summary>
/// <param name="Out">Standard output.</param>
/// <param name="Error">Standard error, for sentences about what went wrong.</param>
/// <param name="Time">The clock of timeouts, pauses and times of day.</param>
internal sealed record OperatorConsole(IAnsiConsole Out, TextWriter Error, TimeProvider Time)
{
    // A pipe has no width of its own; what reads it wants whole lines.
    private const int WidthOfPipe = 240;

    // In the order in which they count.
    private static readonly string[] LocaleVariables = ["LC_ALL", "LC_CTYPE", "LANG"];

    /// <summary>Who is using it, for the audit trail: <c>alice@ops-1</c>.</summary>
    public string By { get; init; } = ThisUser;

    /// <summary>Who uses this process.</summary>
    public static string ThisUser => UserAt(() => Environment.UserName, Environment.MachineName);

    /// <summary>Where answers are typed; <see langword="null"/> when nobody sits at a terminal.</summary>
    public TextReader? In { get; init; }

    /// <summary>How this program is called in a shell, for sentences that say what to call next.</summary>
    public string Program { get; init; } = "ClusterActors.Node";

    /// <summary>Whether anybody still reads what is printed.</summary>
    public Func<bool> IsRead { get; init; } = () => true;

    /// <summary>Pause between two views of <c>status --watch</c> and of <c>drain --wait</c>.</summary>
    public TimeSpan WatchInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The console of this process; plain text without colour when it is not a terminal.</summary>
    public static OperatorConsole OfThisProcess()
    {
        var redirected = Console.IsOutputRedirected;
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = redirected ? AnsiSupport.No : AnsiSupport.Detect,
            ColorSystem = redirected ? ColorSystemSupport.NoColors : ColorSystemSupport.Detect,
            Out = new AnsiConsoleOutput(redirected ? new OutputPipe(Console.Out) : Console.Out),

            // They would turn escape codes on for the logs of build servers, which show them as they are.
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

            // Not Console.In, which cannot be left by Ctrl-C.
            In = Console.IsInputRedirected ? null : new StreamReader(Console.OpenStandardInput(), Console.InputEncoding),
        };
    }

    /// <summary>Waits before the next look at something that goes on.</summary>
    /// <exception cref="NobodyReadsException">Nobody would see it.</exception>
    public async Task PauseAsync(TimeSpan pause, CancellationToken cancellation)
    {
        await Task.Delay(pause, Time, cancellation);
        if (!IsRead())
            throw new NobodyReadsException();
    }

    /// <summary>Prints one line, however long, to standard output.</summary>
    public void WriteLine(string line) => Out.Profile.Out.Writer.WriteLine(PlainText.Of(line));

    /// <summary>Prints one sentence to standard error.</summary>
    public void WriteError(string sentence)
    {
        try
        {
            Error.WriteLine(PlainText.Of(sentence));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // There is nowhere left to say so; the exit code tells.
        }
    }

    /// <summary>A user at a machine. In a container the user may have no name, or the system no list of users at all.</summary>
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

    // .NET takes the plain locale for UTF-8.
    private static bool IsAscii() =>
        LocaleVariables.Select(Environment.GetEnvironmentVariable).FirstOrDefault(value => value is { Length: > 0 }) is "C" or "POSIX";

    private static int PipeWidth(string? columns) =>
        int.TryParse(columns, NumberStyles.None, CultureInfo.InvariantCulture, out var width) && width is >= 20 and <= 1000
            ? width
            : WidthOfPipe;
}

/// <summary>Nobody reads what a command prints any more, as after <c>status --watch | head</c>: it ends without a word.</summary>
internal sealed class NobodyReadsException : Exception;

/// <summary>What a command prints cannot be written: the disk is full, or standard output is closed.</summary>
internal sealed class OutputFailedException(Exception failure) : Exception(failure.GetBaseException().Message, failure);

/// <summary>
/// Standard output that goes to a file or another program. .NET writes to a pipe without a reader and does not complain, so that has to be looked at
/// (<see cref="IsRead"/>); what else goes wrong is an <see cref="OutputFailedException"/>.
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

    /// <summary>Whether the far end of standard output is there; on Windows that is not known, and taken for granted.</summary>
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
/// Ctrl-C, SIGTERM, SIGQUIT and the end of the terminal (SIGHUP) as a cancellation. The second one is left to the operating system, which ends the
/// process; but a terminal that ends may say so several times.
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

    /// <summary>Whether this process belongs to a terminal, at whose end it is told SIGHUP. From anyone else that signal means: read your files again.</summary>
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

/// <summary>The one way of text to a terminal: a peer does not steer it, whatever it calls itself.</summary>
internal static class PlainText
{
    /// <summary>Something is not quite as it should be: readable on a light terminal and on a dark one.</summary>
    public static readonly Color Warning = Color.Olive;

    /// <summary>The text on one line, with <c>?</c> for every character that is not to be seen.</summary>
    public static string Of(string text) => Wording.WithoutControls(text);

    /// <summary>A part of what is shown. It keeps its line feeds, which only this program can have put there: what a peer wrote came through <see cref="Of"/>.</summary>
    public static Text Show(string text, Style? style = null) =>
        new(text.Contains('\n', StringComparison.Ordinal) ? string.Join('\n', text.Split('\n').Select(Of)) : Of(text), style);

    /// <summary>The same as a cell of a table, cut where its column ends.</summary>
    public static Text Cell(string text, Style? style = null)
    {
        var cell = Show(text, style);
        cell.Overflow = Overflow.Ellipsis;
        return cell;
    }
}
