using System.Reflection;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Worker;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// The .NET host of a handler that has no program of its own: its configuration, container and hosted services. Hosted services
/// start before the client ports open and stop after the clients have left.
/// </summary>
internal sealed class HandlerHost
{
    /// <summary>
    /// Stands for the node as the last hosted service, so that <see cref="IHostApplicationLifetime.ApplicationStarted"/> fires
    /// when the node is ready. It is also the host's lifetime, because signals belong to the node's process.
    /// </summary>
    private sealed class NodeService(Startup startup) : IHostedService, IHostLifetime
    {
        private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Completes when all other hosted services have started.</summary>
        public Task Reached => _reached.Task;

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            _reached.SetResult();
            await ((Task)startup.Ready).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A node that cannot start reports that itself. An exception here would log it again with a stack trace.
            if (!startup.Ready.IsCompletedSuccessfully)
                await new TaskCompletionSource().Task.ConfigureAwait(false);
        }

        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private const string ConfigureServices = "ConfigureServices";
    private const string LoggingSection = "Logging";

    // Less than the 5 s that Akka gives the shutdown phase, so that the warning is logged in time.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(4);

    private readonly ActorSystem _system;
    private readonly IHost _host;
    private readonly NodeService _node;
    private readonly ILoggingAdapter _log;

    private HandlerHost(ActorSystem system, IHost host, NodeService node, ILoggingAdapter log) =>
        (_system, _host, _node, _log) = (system, host, node, log);

    /// <summary>The container.</summary>
    public IServiceProvider Services => _host.Services;

    /// <summary>Reads the configuration beside the handler's assembly and builds the container. The node's shutdown disposes of it.</summary>
    /// <param name="system">The node's actor system.</param>
    /// <param name="handler">The handler's type.</param>
    /// <param name="time">The clock to register.</param>
    /// <param name="configure">Adds or replaces services after the assembly has registered its own.</param>
    public static HandlerHost Build(ActorSystem system, Type handler, TimeProvider time, Action<IServiceCollection>? configure)
    {
        var log = Logging.GetLogger(system, handler);
        if (HandlerLoadContext.ProblemOf(handler.Assembly) is { } problem)
            log.Warning("The handler's deps.json is ignored, so its dependencies are searched only beside it: {Problem}", problem);
        var folder = Path.GetDirectoryName(handler.Assembly.Location) is { Length: > 0 } beside ? beside : AppContext.BaseDirectory;
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings
        {
            ApplicationName = handler.Assembly.GetName().Name,
            ContentRootPath = folder,
            EnvironmentName = Variable("DOTNET_ENVIRONMENT") ?? Variable("ASPNETCORE_ENVIRONMENT") ?? Environments.Production,
        });
        foreach (var file in new[] { "appsettings.json", $"appsettings.{builder.Environment.EnvironmentName}.json" })
            AppSettingsFile.Add(builder.Configuration, Path.Combine(folder, file), warning => log.Warning("{Warning}", warning));
        builder.Configuration.AddEnvironmentVariables();
        builder.Logging
            .SetMinimumLevel(Microsoft.Extensions.Logging.LogLevel.Trace)
            .AddProvider(new NodeLoggerProvider(system, handler));
        if (HasValidLogLevels(builder.Configuration, log))
            builder.Logging.AddConfiguration(builder.Configuration.GetSection(LoggingSection));

        var context = NodeContext.Of(system);
        var node = new NodeService(context.Startup);
        builder.Services
            .AddSingleton(time)
            .AddSingleton(context.Get<IBusinessHost>())
            .AddSingleton(context.Get<IDataOrigins>())
            .AddSingleton(_ => context.Get<UseFleetStore>()())
            .AddSingleton(new ServiceCatalog(builder.Services));
        Register(handler.Assembly, builder);
        configure?.Invoke(builder.Services);
        builder.Services.AddSingleton<IHostLifetime>(node).AddSingleton<IHostedService>(node);

        var host = new HandlerHost(system, builder.Build(), node, log);
        host.JoinShutdown();
        return host;
    }

    /// <summary>Starts the hosted services.</summary>
    public async Task StartAsync()
    {
        var starting = _host.StartAsync();
        await (await Task.WhenAny(starting, _node.Reached).ConfigureAwait(false)).ConfigureAwait(false);
        if (Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested)
            throw new OperationCanceledException("A hosted service has failed or has stopped the application during the start.");
    }

    /// <summary>Names the file of the setting that an error of the configuration binder is about.</summary>
    /// <returns>A sentence; <see langword="null"/> for any other error.</returns>
    public string? Locate(string error) =>
        AppSettingsFile.LocateBindingError(Services.GetRequiredService<IConfiguration>(), error) is { } origin ? $"The value is in {origin}." : null;

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    /// <summary>Warns about each level that .NET would reject without naming its key.</summary>
    private static bool HasValidLogLevels(ConfigurationManager configuration, ILoggingAdapter log)
    {
        var invalid = configuration.GetSection(LoggingSection).AsEnumerable()
            .Where(entry => $"{entry.Key}:".Contains(":LogLevel:", StringComparison.OrdinalIgnoreCase)
                && !string.IsNullOrEmpty(entry.Value)
                && !Enum.TryParse<Microsoft.Extensions.Logging.LogLevel>(entry.Value, ignoreCase: true, out _))
            .ToList();
        foreach (var (key, value) in invalid)
        {
            log.Warning(
                "{Source}: {Key} = {Value} is not a log level, so the section Logging is ignored. "
                    + "Use Trace, Debug, Information, Warning, Error, Critical or None.",
                AppSettingsFile.Locate(configuration, key) ?? "Environment", key, value);
        }

        return invalid.Count == 0;
    }

    private static void Register(Assembly assembly, HostApplicationBuilder builder)
    {
        var methods = assembly.GetExportedTypes()
            .Select(type => type.GetMethod(ConfigureServices, BindingFlags.Public | BindingFlags.Static))
            .OfType<MethodInfo>()
            .ToList();
        if (methods.Count > 1)
            throw new InvalidOperationException(
                $"More than one class has a method {ConfigureServices}: {string.Join(", ", methods.Select(method => method.DeclaringType!.FullName))}.");
        if (methods is not [var register])
            return;
        object[] known = [builder.Services, builder.Configuration, builder.Environment];
        register.Invoke(null, [.. register.GetParameters().Select(parameter => known.FirstOrDefault(parameter.ParameterType.IsInstanceOfType)
            ?? throw new InvalidOperationException(
                $"{register.DeclaringType!.FullName}.{ConfigureServices} has a parameter of type {parameter.ParameterType.Name}. "
                    + "It can take IServiceCollection, IConfiguration and IHostEnvironment."))]);
    }

    private void JoinShutdown()
    {
        var shutdown = CoordinatedShutdown.Get(_system);
        var lifetime = Services.GetRequiredService<IHostApplicationLifetime>();

        // The host requests this itself when a background service has failed, and has logged the exception by then.
        lifetime.ApplicationStopping.Register(() =>
        {
            if (shutdown.ShutdownReason is null)
                _ = shutdown.Run(new HandlerStoppedReason());
        });
        AddTask(StopStage.Leave, "notify-hosted-services", () =>
        {
            lifetime.StopApplication();
            return Task.CompletedTask;
        });
        AddTask(StopStage.Services, "stop-hosted-services", StopAsync);
        AddTask(StopStage.Last, "dispose-of-services", () => ((IAsyncDisposable)_host).DisposeAsync().AsTask());

        void AddTask(StopStage stage, string name, Func<Task> step) => _system.OnStop(stage, name, async () =>
        {
            try
            {
                await step().ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                _log.Error(failure, "A service of the handler failed during shutdown");
            }
        });
    }

    private async Task StopAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        try
        {
            await _host.StopAsync(timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // Logged below, because BackgroundService returns normally at the timeout.
        }

        if (timeout.IsCancellationRequested)
            _log.Warning("The handler's hosted services did not stop within {Seconds} s. The node leaves without waiting for them.", StopTimeout.TotalSeconds);
    }
}

/// <summary>The node leaves because a background service of its handler has failed or has called <c>StopApplication</c>.</summary>
internal sealed class HandlerStoppedReason : CoordinatedShutdown.Reason
{
    /// <summary>The cause, for an operator.</summary>
    public const string Why = "a background service of its handler has failed or has stopped the application";

    /// <inheritdoc/>
    public override int ExitCode => 1;
}
