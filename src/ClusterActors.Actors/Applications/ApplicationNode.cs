using Akka.Hosting;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Worker;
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
internal sealed class ApplicationNode(IServiceProvider services, IOptions<ClusterActorsOptions> options, ILogger<ApplicationNode> log) : IDisposable
{
    internal sealed class NoClients : IBusinessHandler, IClientGate
    {
        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) =>
            new(ClientAdmission.Refuse("This application has no handler for clients.", 404));

        public void OnMessage(IClient client, in ClientMessage message) => client.Close("this application has no handler for clients");
    }

    // Web projects neither watch nor publish a folder whose name starts with a dot.
    private const string DefaultFolder = ".clusteractors";

    private DirectoryInfo? _temporary;

    /// <summary>Whether the application has set options, which only this node would read.</summary>
    public bool HasOptions => options.Value.ToSettings().Count > 0;

    // WebApplicationFactory and TestServer start many hosts of one application in parallel.
    private static bool IsInTest => AppDomain.CurrentDomain.GetAssemblies().Any(assembly => assembly.GetName().Name == "Microsoft.AspNetCore.TestHost");

    /// <summary>Adds the node to its actor system.</summary>
    /// <exception cref="ConfigurationException">The settings are invalid.</exception>
    public void AddTo(AkkaConfigurationBuilder akka)
    {
        var (addition, inCode) = (services.GetService<NodeAddition>(), options.Value.ToSettings());
        foreach (var (key, value) in addition?.Settings.AsEnumerable() ?? [])
            inCode[key] = value;
        addition?.AddFeatures(akka, services);
        var loaded = ApplicationSettings.Load(services.GetRequiredService<IConfiguration>(), inCode, DefaultDirectory);
        var settings = loaded.Settings;
        if (settings is { ClustersSwitch: true, PostgreSql.IsOn: true, IsLoopbackHost: true })
            log.LogInformation("ClusterActors forms a fleet with the instances on this machine. To include other machines, set security.secretFile");
        else if (settings is { ClustersSwitch: false, PostgreSql.IsOn: false })
            log.LogInformation("ClusterActors runs as a single instance, with its data in {Directory}. To form a fleet, set clustersServer", settings.DataDirectory);
        else if (settings.Node != ApplicationSettings.SingleNode && NodeFolder.Exists(settings.DataDirectory, ApplicationSettings.SingleNode))
            log.LogWarning("The fleet does not use the data that this application stored as a single instance, in {Directory}", Path.Combine(settings.DataDirectory, ApplicationSettings.SingleNode));
        if (Path.GetFileName(settings.DataDirectory) == DefaultFolder)
            HideFromGit(settings.DataDirectory);
        akka.AddToHost(loaded, services.GetService<ApplicationHandler>()?.Source(services) ?? HandlerServices.OfHost<NoClients>(services));
    }

    public void Dispose()
    {
        try
        {
            _temporary?.Delete(recursive: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.LogWarning("The temporary data in {Directory} could not be deleted: {Problem}", _temporary!.FullName, failure.Message);
        }

        _temporary = null;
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
            log.LogDebug("{File} could not be created: {Problem}", file, failure.Message);
        }
    }

    /// <summary>Returns null if the user must choose the directory.</summary>
    private string? DefaultDirectory(bool isFleet)
    {
        if (IsInTest)
        {
            if (isFleet)
                log.LogWarning("This instance of a fleet keeps its data and votes in a temporary directory, because the application has loaded TestHost. Set dataDirectory to keep them");
            return (_temporary ??= Directory.CreateTempSubdirectory("clusteractors-")).FullName;
        }

        if (Environment.GetEnvironmentVariable("STATE_DIRECTORY") is { Length: > 0 } ofSystemd)
            return ofSystemd.Split(':')[0];

        // A deployment usually replaces the content root, and a fleet would lose its votes with it.
        var environment = services.GetRequiredService<IHostEnvironment>();
        return isFleet && !environment.IsDevelopment() ? null : Path.Combine(environment.ContentRootPath, DefaultFolder);
    }
}
