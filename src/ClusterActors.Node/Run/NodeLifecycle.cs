using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Node.Operator;
using ClusterActors.PostgreSql;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Web.Http;
using ClusterActors.Web.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Node.Run;

/// <summary>Runs a node's host and actor system once, from start to termination.</summary>
internal static class NodeLifecycle
{
    private const int NoticesPerWarning = 3;

    private static readonly TimeSpan StartNotice = TimeSpan.FromSeconds(10);

    /// <summary>Starts a node, logs when it is ready, and returns when it has stopped.</summary>
    /// <param name="configuration">The node's configuration.</param>
    /// <param name="handler">The handler; null for the one that the configuration names.</param>
    /// <param name="isFirst">Whether to print the banner. A restarted node only logs that it is ready.</param>
    /// <param name="stop">Requests a graceful shutdown.</param>
    public static async Task<NodeExit> RunAsync(LoadedConfiguration configuration, IBusinessHandler? handler, bool isFirst, CancellationToken stop)
    {
        var settings = configuration.Settings;
        var startup = new Startup(settings.ClustersSwitch, settings.Ports.Count);
        using var host = Build(configuration, handler, startup);
        try
        {
            var system = host.Services.GetRequiredService<ActorSystem>();
            using var hangup = StopSignals.HasTerminal ? null : PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => Reload(system));

            // A warning may be the reason why the node never becomes ready.
            foreach (var warning in ConfigurationSummary.Warnings(settings))
                system.Log.Warning("{Warning}", warning);
            var notices = 0;
            var isReady = StartWait.IsReadyAsync(startup, system.WhenTerminated, StartNotice, reason => ReportWait(reason, ++notices, system.Log), stop);

            // Akka ignores the token, and a handler's hosted services can take long to start.
            await host.StartAsync(stop).WaitAsync(stop).ConfigureAwait(false);
            if (await isReady.ConfigureAwait(false))
            {
                Announce(settings, await startup.Ready.ConfigureAwait(false), await HttpPort.AddressIn(system).ConfigureAwait(false), system, isFirst);
            }

            await host.WaitForShutdownAsync(stop).ConfigureAwait(false);
            return WhyEnded(system, stop);
        }
        catch (StoreBrokenException failure)
        {
            await host.StopAsync(CancellationToken.None).ConfigureAwait(false);
            return new NodeExit.StoreBroken(failure.Message);
        }
        catch (StartupException failure)
        {
            await host.StopAsync(CancellationToken.None).ConfigureAwait(false);
            return new NodeExit.NotStarted(failure.Message);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await host.StopAsync(CancellationToken.None).ConfigureAwait(false);
            return new NodeExit.Graceful();
        }
    }

    private static void ReportWait(string reason, int notice, ILoggingAdapter log)
    {
        if (notice % NoticesPerWarning == 0)
            log.Warning("Not ready yet, clients are not accepted: {Reason}", reason);
        Systemd.Waiting(reason);
    }

    /// <summary>Reloads the configuration on SIGHUP. The log has the result.</summary>
    private static void Reload(ActorSystem system)
    {
        if (NodeContext.In(system)?.Live.Reloader is { } reloader)
            reloader.Tell(new ReloadOrder(new Protocol.Reloading.ReloadRequest { By = "SIGHUP" }, "this machine"), ActorRefs.NoSender);
        else
            system.Log.Warning("The settings were not reloaded, because the node is still starting. Reload them again when it is ready");
    }

    private static IHost Build(LoadedConfiguration configuration, IBusinessHandler? handler, Startup startup)
    {
        // No defaults: appsettings files and environment variables of other programs must not change a node.
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.Services.AddAkka(NodeRegistration.SystemName, akka => akka
            .AddClusterActors(configuration.Settings, startup, handler, akka: configuration.Akka)
            .AddPostgreSqlFeatures()
            .AddClusterActorsHttp()
            .AddOtlpExport());
        return builder.Build();
    }

    private static NodeExit WhyEnded(ActorSystem system, CancellationToken stop) => CoordinatedShutdown.Get(system).ShutdownReason switch
    {
        StoreBrokenReason broken => new NodeExit.StoreBroken(broken.Why),
        _ when stop.IsCancellationRequested => new NodeExit.Graceful { Loss = StopProgress.Of(system).Loss },
        ShapeRefusedReason refused => new NodeExit.NotStarted(refused.Why),
        ActorLostReason lost => new NodeExit.Ended(lost.Why),
        HandlerStoppedReason => new NodeExit.Ended(HandlerStoppedReason.Why),
        var reason => new NodeExit.Ended($"its actor system ended ({reason?.GetType().Name ?? "for no known reason"})"),
    };

    private static void Announce(NodeSettings settings, OpenPorts ports, Uri? dashboard, ActorSystem system, bool isFirst)
    {
        if (settings.RunsWorker && !BusinessHandlers.IsBuiltIn(settings.Worker.Handler) && !Cultures.AreAvailable)
        {
            system.Log.Info(
                "The handler has only the invariant culture, because ICU is not installed or DOTNET_SYSTEM_GLOBALIZATION_INVARIANT is set. "
                    + "Some libraries need cultures, such as the SQL Server driver.");
        }

        if (isFirst && !settings.Log.IsJson)
            ConsoleLogger.Write(string.Join(Environment.NewLine, Banner.Lines(settings, ports, dashboard, Banner.OwnCommand())));
        ports.LogReady(system, settings.Node, WorkerPage.AddressOf(settings, ports));
        Systemd.Ready(settings.Node);
    }
}

/// <summary>Why one run of a node ended.</summary>
internal closed record NodeExit
{
    private NodeExit()
    {
    }

    /// <summary>The node was asked to stop and left gracefully.</summary>
    public sealed record Graceful : NodeExit
    {
        /// <inheritdoc cref="StopProgress.Loss"/>
        public string? Loss { get; init; }
    }

    /// <summary>The node could not start.</summary>
    public sealed record NotStarted(string Reason) : NodeExit;

    /// <summary>The store is broken. The node must not restart until an operator has checked it.</summary>
    public sealed record StoreBroken(string Reason) : NodeExit;

    /// <summary>The actor system terminated without a stop request.</summary>
    public sealed record Ended(string Reason) : NodeExit;
}

/// <summary>The exponential backoff before a node whose actor system has terminated is restarted. Immutable.</summary>
/// <param name="Pause">The next pause.</param>
internal sealed record RestartBackoff(TimeSpan Pause)
{
    public static readonly TimeSpan Min = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan Max = TimeSpan.FromSeconds(30);

    /// <summary>A run of this length counts as healthy and resets the backoff.</summary>
    public static readonly TimeSpan HealthyAfter = TimeSpan.FromMinutes(1);

    public static RestartBackoff First { get; } = new(Min);

    /// <summary>Returns the pause after a run of the given length, and the next state.</summary>
    public (TimeSpan Pause, RestartBackoff Next) After(TimeSpan lived)
    {
        var pause = lived >= HealthyAfter ? Min : Pause;
        return (pause, new RestartBackoff(pause * 2 < Max ? pause * 2 : Max));
    }
}
