using System.Diagnostics;
using Akka.Hosting;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Telemetry;
using ClusterActors.Store.Files;
using ClusterActors.Worker.Hosting;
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
        public void Start(IBusinessHost host) => ((BusinessHost)host).HasNoUseForPorts = true;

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

    private static string? StateDirectory => NodeSettingsReader.StateDirectory(Environment.GetEnvironmentVariable);

    /// <summary>Whether the default directory is in the content root of a deployed application, which the next deployment usually replaces.</summary>
    private bool IsDefaultReplaced =>
        mode is not HostMode.Application { IsInTest: true } && StateDirectory is null && services.GetService<IHostEnvironment>()?.IsDevelopment() == false;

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
        else if (settings.NeedsDataDirectory)
            _log.LogInformation("ClusterActors runs as a single instance. To store data, set dataDirectory. To form a fleet, also set clustersServer");
        else if (settings is { ClustersSwitch: false, PostgreSql.IsOn: false })
            _log.LogInformation(
                "ClusterActors runs as a single instance, with its data in {Directory}. To form a fleet, set clustersServer", settings.DataDirectory);
        if (!settings.NeedsDataDirectory && Path.GetFileName(settings.DataDirectory) == DefaultFolder)
            HideFromGit(settings.DataDirectory);
        if (settings is { ClustersSwitch: true, PostgreSql.IsOn: false })
            await WaitAsync(() => TryMoveSingleFolder(settings), cancellation).ConfigureAwait(false);
        if (settings is { ClustersSwitch: true, Node: not ApplicationSettings.SingleNode } && HasSingleFolder(settings))
            _log.LogWarning("The fleet does not use the data that this application stored as a single instance, in {Directory}", SingleFolderOf(settings));
        if (RuntimeFeature.LocksAtStartup(node))
            await WaitAsync(() => RuntimeFeature.TryLockFolder(node), cancellation).ConfigureAwait(false);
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

    private static bool HasSingleFolder(NodeSettings settings) => NodeFolder.HasData(settings.DataDirectory, ApplicationSettings.SingleNode);

    private static string SingleFolderOf(NodeSettings settings) => NodeFolder.PathOf(settings.DataDirectory, ApplicationSettings.SingleNode, "");

    /// <summary>Repeats an attempt until it returns no obstacle.</summary>
    private async Task WaitAsync(Func<string?> attempt, CancellationToken cancellation)
    {
        if (attempt() is not { } obstacle)
            return;
        _log.LogInformation("ClusterActors waits for up to {Seconds} s, because {Reason}", LockTimeout.TotalSeconds, obstacle);
        for (var begun = Stopwatch.GetTimestamp(); attempt() is not null;)
        {
            if (Stopwatch.GetElapsedTime(begun) > LockTimeout)
                throw new StartupException($"The node cannot start, because {obstacle}. Stop it, or give this instance another id (node) or dataDirectory.");
            await Task.Delay(LockInterval, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Gives a new instance of a fleet the data of the single instance. It cannot take that id instead, because each machine may have such a
    /// folder. Returns what it must wait for, or null.
    /// </summary>
    private string? TryMoveSingleFolder(NodeSettings settings)
    {
        if (NodeFolder.Exists(settings.DataDirectory, settings.Node) || !HasSingleFolder(settings))
            return null;
        var (from, to) = (SingleFolderOf(settings), NodeFolder.PathOf(settings.DataDirectory, settings.Node, ""));
        if (NodeFolderLock.IsHeld(settings.DataDirectory, ApplicationSettings.SingleNode))
            return $"another process uses {from}";
        try
        {
            Directory.Move(from, to);
            _log.LogInformation("The data of the single instance joins the fleet. It was moved from {From} to {To}", from, to);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Another instance on this machine may have been faster.
            if (HasSingleFolder(settings))
                throw new StartupException($"The data of the single instance cannot be moved from {from} to {to}: {failure.Message}");
        }

        return null;
    }

    private LoadedConfiguration LoadSettings()
    {
        var inCode = options.Value.ToSettings();
        foreach (var (key, value) in services.GetService<NodeAddition>()?.Settings.AsEnumerable() ?? [])
            inCode[key] = value;
        return ApplicationSettings.Load(services.GetRequiredService<IConfiguration>(), inCode, DefaultDirectory, IsDefaultReplaced);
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

        // A single instance with only hubs stores nothing, so it starts without a directory.
        return isFleet && IsDefaultReplaced
            ? null
            : StateDirectory ?? Path.Combine(services.GetRequiredService<IHostEnvironment>().ContentRootPath, DefaultFolder);
    }
}
