using System.Runtime.InteropServices;
using System.Threading.Channels;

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
        // Not Console.In, whose asynchronous methods block.
        using var reader = new StreamReader(Console.OpenStandardInput());
        while (true)
        {
            try
            {
                if (await reader.ReadLineAsync() is not { } line)
                    return;
                await lines.WriteAsync(line);
            }
            catch (IOException)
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
