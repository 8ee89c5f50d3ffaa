using System.Runtime.InteropServices;
using System.Threading.Channels;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Node.Dev;

/// <summary>The lines of standard input. The channel never completes, so <c>dev</c> keeps running without input.</summary>
internal static partial class DevInput
{
    // The values are the same on Linux and macOS.
    private const int GetDescriptorFlags = 1;
    private const int TerminalInputSignal = 21;
    private const nint Ignore = 1;

    public static ChannelReader<string> Open()
    {
        var lines = Channel.CreateBounded<string>(1);
        if (!OperatingSystem.IsWindows())
        {
            // If standard input was closed, descriptor 0 now belongs to the runtime, which marks its own as close-on-exec.
            if (Fcntl(0, GetDescriptorFlags) != 0)
                return lines;

            // SIGTTIN would suspend a background job that reads from its terminal. When it is ignored, the read fails.
            Signal(TerminalInputSignal, Ignore);
        }

        _ = CopyAsync(lines.Writer);
        return lines;
    }

    private static async Task CopyAsync(ChannelWriter<string> lines)
    {
        // On Unix, Console changes the terminal's settings before it reads, which also suspends a background job.
        using var reader = new StreamReader(OperatingSystem.IsWindows()
            ? Console.OpenStandardInput()
            : new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read));
        while (true)
        {
            try
            {
                if (await reader.ReadLineAsync() is not { } line)
                    return;
                await lines.WriteAsync(line);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // The job may return to the foreground.
                await Task.Delay(TimeSpan.FromSeconds(1));
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Fcntl(int descriptor, int command);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint Signal(int signal, nint handler);
}
