using System.Diagnostics;
using Akka.Hosting;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Telemetry;
using ClusterActors.Store.Files;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.Actors.Hosting;

/// <summary>The handler of an application's node. Without this service, the node has a handler that accepts no clients.</summary>
internal sealed record ApplicationHandler(Func<IServiceProvider, HandlerSource> Source);

/// <summary>The node that <c>services.AddClusterActors()</c> adds. It reads its settings when the container has been built.</summary>
internal sealed class ApplicationNode(IServiceProvider services, IOptions<ClusterActorsOptions> options, HostMode mode, ILogger<ApplicationNode> log)
    : IDisposable
{
    internal sealed class NoClients : IBusinessHandler, IClientGate
    {
        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) =>
            new(ClientAdmission.Refuse("This application has no handler for clients.", 404));

        public void OnMessage(IClient client, in ClientMessage message) => client.Close("this application has no handler for clients");
    }

    // Web projects neither watch nor publish a folder whose name starts with a dot.
    private const string DefaultFolder = ".clusteractors";

    // As long as IIS waits for an application to start.
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan LockInterval = TimeSpan.FromMilliseconds(100);

    private readonly GuardedLogger _log = new(log);
    private DirectoryInfo? _temporary;

    /// <summary>Whether the application has set options, which only this node would read.</summary>
    public bool HasOptions => options.Value.ToSettings().Count > 0;

    /// <summary>Adds the node to its actor system. Resolving a service runs this, even for a logger, so it must not log or change files.</summary>
    /// <exception cref="ConfigurationException">The settings are invalid.</exception>
    public void AddTo(AkkaConfigurationBuilder akka)
    {
        // A tool reads no settings, because they may name secrets and directories that a build machine lacks.
        var settings = mode is HostMode.Tool
            ? ApplicationSettings.Load(new ConfigurationBuilder().Build(), new Dictionary<string, string>(), DefaultDirectory)
            : LoadSettings();
        if (mode is not HostMode.Tool)
            services.GetService<NodeAddition>()?.AddFeatures(akka, services);
        akka.AddToHost(settings, services.GetService<ApplicationHandler>()?.Source(services) ?? HandlerServices.OfHost<NoClients>(services));
    }

    /// <summary>Logs how the node runs, and waits until a previous process has released its directory.</summary>
    /// <exception cref="StartupException">The directory cannot be used.</exception>
    public async Task PrepareAsync(NodeContext node, CancellationToken cancellation)
    {
        var settings = node.Settings;
        if (_temporary is not null && settings.ClustersSwitch)
        {
            _log.LogWarning(
                "This instance of a fleet keeps its data and votes in a temporary directory, because the application has loaded TestHost. "
                    + "Set dataDirectory to keep them");
        }

        if (ConfigurationSummary.UnreachableAddress(settings) is { } unreachable)
            _log.LogWarning("{Warning}", unreachable);
        if (settings is { ClustersSwitch: true, PostgreSql.IsOn: true, IsLoopbackHost: true })
            _log.LogInformation(
                "ClusterActors forms a fleet with the instances on this machine. "
                    + "To include other machines, set security.secretFile, and do not set host to a loopback address");
        else if (settings is { ClustersSwitch: false, PostgreSql.IsOn: false })
            _log.LogInformation(
                "ClusterActors runs as a single instance, with its data in {Directory}. To form a fleet, set clustersServer", settings.DataDirectory);
        else if (settings.Node != ApplicationSettings.SingleNode && NodeFolder.Exists(settings.DataDirectory, ApplicationSettings.SingleNode))
            _log.LogWarning(
                "The fleet does not use the data that this application stored as a single instance, in {Directory}",
                Path.Combine(settings.DataDirectory, ApplicationSettings.SingleNode));
        if (Path.GetFileName(settings.DataDirectory) == DefaultFolder)
            HideFromGit(settings.DataDirectory);
        if (!RuntimeFeature.LocksAtStartup(node) || RuntimeFeature.TryLockFolder(node) is not { } obstacle)
            return;

        _log.LogInformation("ClusterActors waits for up to {Seconds} s, because {Reason}", LockTimeout.TotalSeconds, obstacle);
        for (var begun = Stopwatch.GetTimestamp(); RuntimeFeature.TryLockFolder(node) is not null;)
        {
            if (Stopwatch.GetElapsedTime(begun) > LockTimeout)
                throw new StartupException($"The node cannot start, because {obstacle}. Stop it, or give this instance another id (node) or dataDirectory.");
            await Task.Delay(LockInterval, cancellation).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        try
        {
            _temporary?.Delete(recursive: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log.LogWarning("The temporary data in {Directory} could not be deleted: {Problem}", _temporary!.FullName, failure.Message);
        }

        _temporary = null;
    }

    private LoadedConfiguration LoadSettings()
    {
        var inCode = options.Value.ToSettings();
        foreach (var (key, value) in services.GetService<NodeAddition>()?.Settings.AsEnumerable() ?? [])
            inCode[key] = value;
        return ApplicationSettings.Load(services.GetRequiredService<IConfiguration>(), inCode, DefaultDirectory);
    }

    private void HideFromGit(string directory)
    {
        var file = Path.Combine(directory, ".gitignore");
        try
        {
            OwnerFiles.CreateDirectory(directory);
            if (!File.Exists(file))
                File.WriteAllText(file, "*\n");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // An application that stores nothing can run in a read-only directory.
            _log.LogDebug("{File} could not be created: {Problem}", file, failure.Message);
        }
    }

    /// <summary>Returns null if the user must choose the directory.</summary>
    private string? DefaultDirectory(bool isFleet)
    {
        if (mode is HostMode.Application { IsInTest: true })
            return (_temporary ??= Directory.CreateTempSubdirectory("clusteractors-")).FullName;
        if (Environment.GetEnvironmentVariable("STATE_DIRECTORY") is { Length: > 0 } ofSystemd)
            return ofSystemd.Split(':')[0];

        // A deployment usually replaces the content root, and a fleet would lose its votes with it.
        var environment = services.GetRequiredService<IHostEnvironment>();
        return isFleet && !environment.IsDevelopment() ? null : Path.Combine(environment.ContentRootPath, DefaultFolder);
    }
}
