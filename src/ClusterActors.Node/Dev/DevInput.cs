using System.Runtime.InteropServices;
using ClusterActors.Node.Operator;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Node.Dev;

/// <summary>The lines of standard input. A read at its end never completes, so <c>dev</c> keeps running without input.</summary>
/// <param name="prompt">Edits the lines; null without a terminal.</param>
internal sealed partial class DevInput(DevPrompt? prompt)
{
    // The values are the same on Linux and macOS.
    private const int TerminalInputSignal = 21;
    private const nint Ignore = 1;

    private readonly Lazy<StreamReader> _plain = new(Open);

    // On Unix, Console changes the terminal's settings before it reads, which suspends a background job.
    private static bool IsInForeground => OperatingSystem.IsWindows() || GetForegroundGroup(0) == GetProcessGroup();

    /// <summary>Creates a prompt if this process has a terminal to itself.</summary>
    public static DevPrompt? CreatePrompt(OperatorConsole console) => console.In is not null && console.Out.Profile.Capabilities.Ansi && IsInForeground
        ? new DevPrompt(console.Out.Profile.Out.Writer, () => Console.WindowWidth)
        : null;

    /// <summary>Keeps .NET from setting up the terminal after Ctrl-Z and <c>bg</c>, which would suspend the nodes.</summary>
    public static IDisposable? AllowBackground() =>
        OperatingSystem.IsWindows() ? null : PosixSignalRegistration.Create(PosixSignal.SIGCONT, context => context.Cancel = !IsInForeground);

    /// <summary>Reads the next line. Calls must not overlap.</summary>
    public async Task<string> ReadLineAsync()
    {
        var plain = _plain.Value;
        while (true)
        {
            try
            {
                if (prompt is null)
                    return await plain.ReadLineAsync() ?? await new TaskCompletionSource<string>().Task;
                if (IsInForeground)
                {
                    prompt.Show();
                    return await Task.Run(() => ReadKeys(prompt));
                }
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                prompt?.Hide();
            }

            // The job may return to the foreground.
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }

    private static string ReadKeys(DevPrompt prompt)
    {
        while (IsInForeground)
        {
            if (prompt.Press(Console.ReadKey(intercept: true)) is { } line)
                return line;
        }

        throw new IOException("The terminal has closed, or belongs to another job.");
    }

    private static StreamReader Open()
    {
        if (OperatingSystem.IsWindows())
            return new StreamReader(Console.OpenStandardInput());

        // SIGTTIN would suspend a background job that reads from its terminal. When it is ignored, the read fails.
        Signal(TerminalInputSignal, Ignore);
        return new StreamReader(new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read));
    }

    [LibraryImport("libc", EntryPoint = "tcgetpgrp")]
    private static partial int GetForegroundGroup(int descriptor);

    [LibraryImport("libc", EntryPoint = "getpgrp")]
    private static partial int GetProcessGroup();

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint Signal(int signal, nint handler);
}
