using System.Diagnostics;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ClusterActors;

/// <summary>Adds the logs of each .NET host in the test process, and of its actor system, to the <see cref="Evidence"/>.</summary>
internal sealed class HostLogs : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    [ModuleInitializer]
    public static void Observe() => DiagnosticListener.AllListeners.Subscribe(new HostLogs());

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting")
            value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Value is IHostBuilder builder)
            builder.ConfigureServices((_, services) => SubscribeToAkka(services));
        else if (value.Value is IHost host)
            host.Services.GetRequiredService<ILoggerFactory>().AddProvider(new Logger(Evidence.OpenLog("host"), ""));
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    private static void SubscribeToAkka(IServiceCollection services)
    {
        if (services.LastOrDefault(service => service.ServiceType == typeof(ActorSystem)) is not { ImplementationFactory: { } create } registered)
            return;
        var log = Evidence.OpenLog("node");
        services[services.IndexOf(registered)] = ServiceDescriptor.Singleton(provider =>
        {
            var system = (ExtendedActorSystem)create(provider);
            system.EventStream.Subscribe(system.SystemActorOf(Props.Create<AkkaLogger>(log), "evidence"), typeof(LogEvent));
            return (ActorSystem)system;
        });
    }

    private sealed class AkkaLogger(Action<string?> log) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is not Akka.Event.Debug)
                log(message.ToString());
        }
    }

    private sealed class Logger(Action<string?> log, string category) : ILoggerProvider, ILogger
    {
        private readonly LogLevel _minimum = category.StartsWith("Microsoft.", StringComparison.Ordinal) ? LogLevel.Warning : LogLevel.Information;

        public ILogger CreateLogger(string categoryName) => new Logger(log, categoryName);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        // With any logger for this category, ASP.NET Core starts an activity for each request, which would change what is tested.
        public bool IsEnabled(LogLevel logLevel) => logLevel >= _minimum && category != "Microsoft.AspNetCore.Hosting.Diagnostics";

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                log($"[{logLevel.ToString().ToUpperInvariant()}][{category}] {formatter(state, exception)} {exception}");
        }

        public void Dispose()
        {
        }
    }
}
