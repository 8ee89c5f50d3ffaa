using System.ServiceProcess;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.WindowsServices;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Node.Run;

/// <summary>Runs a node under the Windows service control manager.</summary>
internal static class WindowsService
{
    private const string Name = "ClusterActors";

    // Longer than any shutdown, which NodeRunner limits.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(11);

    /// <summary>Whether the service control manager has started this process.</summary>
    public static bool IsThisProcess => OperatingSystem.IsWindows() && WindowsServiceHelpers.IsWindowsService();

    /// <summary>Runs a node until the service is stopped, and returns one of <see cref="ExitCodes"/>.</summary>
    public static async Task<int> RunAsync(RunOptions options, CancellationToken cancellation)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ApplicationName = Name });
        builder.Services.AddWindowsService(service => service.ServiceName = Name);
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopTimeout);
        using var host = builder.Build();

        // A service has no console. AddWindowsService logs to the Application event log.
        var log = host.Services.GetRequiredService<ILoggerFactory>().CreateLogger(Name);
        Console.SetOut(new LoggingWriter(log, LogLevel.Information));
        Console.SetError(new LoggingWriter(log, LogLevel.Error));

        // A service starts in System32, which is no place for the default dataDirectory.
        var file = options.ConfigFile is { } named ? Path.GetFullPath(named, AppContext.BaseDirectory) : null;
        Environment.CurrentDirectory = File.Exists(file) ? Path.GetDirectoryName(file)! : AppContext.BaseDirectory;
        return await RunInAsync(host, stop => NodeRunner.RunAsync(options with { ConfigFile = file }, stop), cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs a node within the lifetime of a host. The host counts as stopped only when the node has shut down.</summary>
    internal static async Task<int> RunInAsync(IHost host, Func<CancellationToken, Task<int>> runNode, CancellationToken cancellation)
    {
        await host.StartAsync(cancellation).ConfigureAwait(false);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(
            cancellation, host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
        var code = await runNode(stop.Token).ConfigureAwait(false);
        if (OperatingSystem.IsWindows() && host.Services.GetRequiredService<IHostLifetime>() is ServiceBase service)
            service.ExitCode = code;
        await host.StopAsync(CancellationToken.None).ConfigureAwait(false);
        return code;
    }
}

/// <summary>Turns each written line into a log entry. A line of the node's log keeps its level.</summary>
/// <param name="log">Receives the entries.</param>
/// <param name="otherwise">The level of a line that names none.</param>
internal sealed partial class LoggingWriter(ILogger log, LogLevel otherwise) : TextWriter
{
    private const int MaxLineLength = 16 * 1024;

    private readonly StringBuilder _line = new();

    /// <inheritdoc/>
    public override Encoding Encoding => Encoding.Unicode;

    /// <inheritdoc/>
    public override void Write(char value)
    {
        if (value is not ('\r' or '\n'))
            _line.Append(value);
        if (value == '\n' || _line.Length >= MaxLineLength)
            WriteLine("");
    }

    /// <summary>Logs one entry, even if it has several lines, as a stack trace does.</summary>
    public override void WriteLine(string? value)
    {
        var text = _line.Append(value).ToString();
        _line.Clear();
        if (text.Length > 0)
            log.Log(LevelOf(text), "{Line}", text);
    }

    [GeneratedRegex("""^(\[|\{"time":"[^"]*","level":")(?<level>ERROR|WARNING)""", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Level();

    private LogLevel LevelOf(string text) => Level().Match(text).Groups["level"].Value.ToUpperInvariant() switch
    {
        "ERROR" => LogLevel.Error,
        "WARNING" => LogLevel.Warning,
        _ => otherwise,
    };
}
