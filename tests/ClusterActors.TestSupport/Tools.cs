using System.Diagnostics;

namespace ClusterActors.TestSupport;

/// <summary>Programs of the system that some tests need.</summary>
public static class Tools
{
    /// <summary>Lets a build of many projects use the compiler server, because a new compiler process per project takes seconds to warm up.</summary>
    public const string WithCompilerServer = "-p:UseSharedCompilation=true";

    /// <summary>Whether a program is on the path.</summary>
    public static bool Has(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Any(folder => File.Exists(Path.Combine(folder, program)));

    /// <summary>Starts a program. Output that the caller reads line by line also goes to the <see cref="Evidence"/>.</summary>
    public static Process Start(string program, string folder, params string[] arguments)
    {
        var start = new ProcessStartInfo(program)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder,
        };

        // Those of the build that runs these tests mean nothing to another one, whose servers would outlive it and keep its output open.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("MSBUILD", StringComparison.OrdinalIgnoreCase)).ToList())
            start.Environment.Remove(name);
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["DOTNET_CLI_USE_MSBUILD_SERVER"] = "0";
        start.Environment["DOTNET_CLI_UI_LANGUAGE"] = "en";

        // CI has a compiler server anyway, and lets the tests use it.
        start.Environment.TryAdd("UseSharedCompilation", "false");
        foreach (var argument in arguments)
            start.ArgumentList.Add(argument);
        var process = Process.Start(start)!;
        var label = arguments.LastOrDefault(argument => argument.Contains("node=", StringComparison.Ordinal))?.Split('=')[^1]
            ?? Path.GetFileNameWithoutExtension(arguments.FirstOrDefault(argument => argument.EndsWith(".dll", StringComparison.Ordinal)) ?? program);
        var log = Evidence.OpenLog(label, $"process {process.Id}: {program} {string.Join(' ', arguments)}");
        process.OutputDataReceived += (_, line) => log(line.Data ?? "(end of output)");
        process.ErrorDataReceived += (_, line) => log(line.Data);
        return process;
    }

    /// <summary>Runs a program to its end.</summary>
    public static Task<(int ExitCode, string Output)> RunAsync(string program, string folder, params string[] arguments) =>
        RunAsync(Eventually.Limit * 4, program, folder, arguments);

    /// <summary>Runs Node.js to its end. A script should print each step before it waits, so that the output shows where it hangs.</summary>
    public static Task<(int ExitCode, string Output)> RunNodeAsync(string folder, params string[] arguments) =>
        RunAsync(Eventually.Limit, "node", folder, arguments);

    /// <summary>Runs a program that may take long, such as a build, to its end. After a timeout, it returns -1 and the output so far.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(TimeSpan within, string program, string folder, params string[] arguments)
    {
        using var process = Start(program, folder, arguments);
        using var limit = new CancellationTokenSource(within);
        var output = ReadAsync(process.StandardOutput, limit.Token);
        var errors = ReadAsync(process.StandardError, limit.Token);
        try
        {
            await Task.WhenAll(output, errors);
            limit.Token.ThrowIfCancellationRequested();
            await process.WaitForExitAsync(limit.Token);
            return (process.ExitCode, await output + await errors);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            return (-1, $"{program} did not end within {within.TotalSeconds} s. Its output so far:\n{await output}{await errors}");
        }
    }

    /// <summary>Returns the text up to the end of the stream, or up to the cancellation.</summary>
    private static async Task<string> ReadAsync(StreamReader reader, CancellationToken cancellation)
    {
        using var bytes = new MemoryStream();
        try
        {
            await reader.BaseStream.CopyToAsync(bytes, cancellation);
        }
        catch (OperationCanceledException)
        {
            // The caller reports the timeout.
        }

        return reader.CurrentEncoding.GetString(bytes.ToArray());
    }
}
