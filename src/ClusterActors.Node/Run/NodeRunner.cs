using System.Diagnostics;
using System.Runtime.InteropServices;
using Akka.Event;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Node.Operator;

namespace ClusterActors.Node.Run;

/// <summary>Runs a node until SIGTERM or Ctrl-C: command <c>run</c>.</summary>
internal static class NodeRunner
{
    /// <summary>
    /// The maximum time from the signal to process exit, besides <c>fleetStore.handOverTimeout</c>. The manual and the container files
    /// state the same value. The coordinated shutdown takes at most 18 s after the hand-over (reference-akka.hocon).
    /// </summary>
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan ExitMargin = TimeSpan.FromSeconds(5);

    /// <summary>Runs a node until it stops, and returns one of <see cref="ExitCodes"/>.</summary>
    public static async Task<int> RunAsync(RunOptions options, CancellationToken cancellation)
    {
        // SIGHUP asks for a reload, so it must not end the process between two runs of the node.
        using var hangup = StopSignals.HasTerminal ? null : PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => signal.Cancel = true);
        try
        {
            var configuration = ConfigurationSource.Open(options.Load);
            var run = RunAsync(configuration, options, TimeProvider.System, cancellation);
            var limit = ShutdownTimeout + (configuration.Settings.RunsWorker ? configuration.Settings.FleetStore.HandOverTimeout : default);
            if (await Task.WhenAny(run, WaitForStopTimeoutAsync(limit, cancellation)).ConfigureAwait(false) == run)
                return await run.ConfigureAwait(false);
            WriteError($"The node did not shut down within {limit.TotalSeconds:0} s. Exiting now.");
            return ExitCodes.Failed;
        }
        catch (Exception failure) when (failure is ConfigurationException or ArgumentException)
        {
            WriteError(failure.Message);
            return ExitCodes.Configuration;
        }
    }

    private static async Task WaitForStopTimeoutAsync(TimeSpan limit, CancellationToken stop)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Systemd.Stopping(limit + ExitMargin);
        await Task.Delay(limit, CancellationToken.None).ConfigureAwait(false);
    }

    private static async Task<int> RunAsync(LoadedConfiguration configuration, RunOptions options, TimeProvider time, CancellationToken stop)
    {
        var startedAt = time.GetTimestamp();
        var end = await NodeLifecycle.RunAsync(configuration, options.Handler?.Invoke(configuration.Settings), isFirst: true, stop).ConfigureAwait(false);
        if (end is NodeExit.NotStarted { Reason: var reason })
        {
            WriteError($"The node cannot start: {reason}");
            return ExitCodes.NotUsable;
        }

        // The node has started once, so its configuration is valid. Restart it until it runs again.
        var backoff = RestartBackoff.First;
        while (end is not (NodeExit.Graceful or NodeExit.StoreBroken) && !stop.IsCancellationRequested)
        {
            (var pause, backoff) = backoff.After(time.GetElapsedTime(startedAt));
            LogRestart(configuration.Settings, end, pause, time);
            await Task.Delay(pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested)
                break;
            startedAt = time.GetTimestamp();

            // The node must keep what was reloaded, and must not return to withdrawn secrets.
            configuration = configuration.Settings.Source?.InUse ?? configuration;
            end = await NodeLifecycle.RunAsync(configuration, options.Handler?.Invoke(configuration.Settings), isFirst: false, stop).ConfigureAwait(false);
        }

        if (end is NodeExit.Graceful { Loss: { } loss })
        {
            WriteError($"The node has stopped, but {loss}. See its log. To stop a whole fleet, signal all nodes together.");
            return ExitCodes.Failed;
        }

        if (end is not NodeExit.StoreBroken broken)
            return ExitCodes.Success;
        WriteError($"The node stopped because its store is broken: {broken.Reason}");
        return ExitCodes.StoreBroken;
    }

    private static void WriteError(string text) => ConsoleLogger.WriteError(Journal.Error(text));

    // No actor system is running, so write the log line directly.
    private static void LogRestart(NodeSettings settings, NodeExit end, TimeSpan pause, TimeProvider time)
    {
        var what = end switch
        {
            NodeExit.NotStarted { Reason: var reason } => $"node {settings.Node} could not restart: {reason}; trying again in {pause.TotalSeconds:0} s",
            NodeExit.Ended { Reason: var reason } => $"node {settings.Node} has stopped: {reason}; restarting in {pause.TotalSeconds:0} s",
            NodeExit.Graceful or NodeExit.StoreBroken => throw new UnreachableException("The node does not restart after this exit."),
        };
        Systemd.Restarting(what);
        if (settings.Log.IsJson)
            JsonLogger.Write(LogLevel.WarningLevel, "", what, time.GetUtcNow());
        else
            ConsoleLogger.Write(Journal.Output(LogLevel.WarningLevel, what));
    }
}

/// <summary>The values of <c>--config</c> (null for the defaults) and of <c>--set</c>, in order.</summary>
internal sealed record RunOptions(string? ConfigFile, IReadOnlyList<string> Sets)
{
    /// <summary>Whether <c>--env</c> was given.</summary>
    public bool ReadsEnvironment { get; init; }

    /// <summary>Whether variables such as <c>ClusterActors__port</c> are no error without <c>--env</c>.</summary>
    public bool ToleratesEnvironment { get; init; }

    /// <summary>Creates a handler for each run of the node. Without one, the node uses the one that <c>worker.handler</c> names.</summary>
    public Func<NodeSettings, IBusinessHandler?>? Handler { get; init; }

    /// <exception cref="ConfigurationException">The configuration is invalid.</exception>
    public LoadedConfiguration Load() => ConfigurationLoader.Load(
        ConfigFile,
        Sets,
        Environment.GetEnvironmentVariable,
        MachineNames.Own,
        ToleratesEnvironment && !ReadsEnvironment ? null : EnvironmentSettings.OfThisProcess(),
        ReadsEnvironment);
}

/// <summary>The exit codes of the process (docs/reference/errors.md).</summary>
internal static class ExitCodes
{
    /// <summary>The node shut down gracefully, or the command succeeded.</summary>
    public const int Success = 0;

    /// <summary>A failure without a more specific code.</summary>
    public const int Failed = 1;

    /// <summary>The configuration or the command line is wrong.</summary>
    public const int Configuration = 2;

    /// <summary>A port or directory cannot be used.</summary>
    public const int NotUsable = 3;

    /// <summary>The store can no longer guarantee acknowledged writes.</summary>
    public const int StoreBroken = 4;
}
