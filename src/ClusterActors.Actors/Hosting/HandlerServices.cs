using System.Reflection;
using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Telemetry;
using ClusterActors.Core.Worker;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using ClusterActors.Worker.Clients;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Hosting;

/// <summary>Describes how a node gets its handler.</summary>
/// <param name="Type">The handler's type.</param>
/// <param name="CreateAsync">Creates the handler when the node starts. Fails with <see cref="StartupException"/>.</param>
internal sealed record HandlerSource(Type Type, Func<ActorSystem, Task<IBusinessHandler>> CreateAsync);

/// <summary>Creates the handler with its services when the node starts, and disposes of it when the node has left.</summary>
internal static class HandlerServices
{
    private const string ScopedAdvice =
        "Resolve a scoped service from client.Services inside a call. Elsewhere, inject IServiceScopeFactory and create a scope for each unit of work.";

    /// <summary>A handler that the caller has created and disposes of. Its scopes come from the host's container.</summary>
    public static HandlerSource Given(IBusinessHandler handler) => new(handler.GetType(), system =>
    {
        UseScopesOf(ServicesOf(system), system);
        return Task.FromResult(handler);
    });

    /// <summary>The handler that <c>worker.handler</c> names. Unless it is built in, it gets a container of its own.</summary>
    /// <param name="name">As for <see cref="BusinessHandlers.Create"/>.</param>
    /// <param name="origins">The stores that the handler <c>data</c> serves.</param>
    /// <exception cref="ArgumentException">There is no such handler.</exception>
    public static HandlerSource Named(string name, IDataOrigins origins)
    {
        if (name == "store")
            return new(typeof(StoreHandler), system => Task.FromResult<IBusinessHandler>(CreateStoreHandler(NodeContext.Of(system))));
        var subject = $"worker.handler = \"{name}\": it";
        if (BusinessHandlers.FindWithServices(name) is { } type)
            return new(type, system => CreateWithOwnHostAsync(system, type, TimeProvider.System, configure: null, subject, RegisterInAssembly(type)));
        var handler = BusinessHandlers.Create(name, origins);
        return BusinessHandlers.IsBuiltIn(name)
            ? new(handler.GetType(), system => Task.FromResult(DisposeAtEnd(system, handler)))
            : new(handler.GetType(), system => AddOwnHostAsync(system, handler, subject));
    }

    /// <summary>A handler from the host's container: the registered one, or a new one with services from there.</summary>
    /// <param name="container">The container; by default the one that the actor system belongs to.</param>
    public static HandlerSource OfHost<THandler>(IServiceProvider? container = null)
        where THandler : class, IBusinessHandler => new(typeof(THandler), system =>
        {
            try
            {
                return Task.FromResult(Create(system, typeof(THandler), container ?? ServicesOf(system)));
            }
            catch (Exception failure)
            {
                throw Explain(
                    $"the handler {typeof(THandler).FullName} cannot be created",
                    failure,
                    "Register the service with builder.Services.Add... before you build the host.");
            }
        });

    /// <summary>A handler with the services that a named handler gets, and those of a test.</summary>
    /// <param name="time">The test's clock.</param>
    /// <param name="configure">Adds or replaces services.</param>
    public static HandlerSource OfTest<THandler>(TimeProvider time, Action<IServiceCollection>? configure)
        where THandler : class, IBusinessHandler => new(typeof(THandler), system => CreateWithOwnHostAsync(
            system,
            typeof(THandler),
            time,
            configure,
            $"the handler {typeof(THandler).FullName}",
            $"Register the service in the test: TestWorker.StartAsync<{typeof(THandler).Name}>(services => services.Add...)."));

    private static StoreHandler CreateStoreHandler(NodeContext node)
    {
        node.Get<UseFleetStore>()();
        return new StoreHandler(node.Get<StoreRouter>());
    }

    private static void UseScopesOf(IServiceProvider services, ActorSystem system)
    {
        if (services.GetService<IServiceScopeFactory>() is { } scopes)
            NodeParts.Add(system, scopes);
    }

    private static IServiceProvider ServicesOf(ActorSystem system) => DependencyResolver.For(system).Resolver.GetService<IServiceProvider>();

    private static string RegisterInAssembly(Type handler) =>
        $"Register the service in {Path.GetFileName(handler.Assembly.Location)}, in a public static class with the method "
        + "public static void ConfigureServices(IServiceCollection services, IConfiguration configuration).";

    private static async Task<IBusinessHandler> CreateWithOwnHostAsync(
        ActorSystem system, Type type, TimeProvider time, Action<IServiceCollection>? configure, string subject, string registerAdvice)
    {
        HandlerHost? host = null;
        try
        {
            host = HandlerHost.Build(system, type, time, configure);
            await StartAsync(host, subject, registerAdvice).ConfigureAwait(false);
            return Create(system, type, host.Services);
        }
        catch (Exception failure) when (failure is not StartupException)
        {
            throw Explain($"{subject} cannot be created", failure, registerAdvice, host);
        }
    }

    private static async Task StartAsync(HandlerHost host, string subject, string registerAdvice)
    {
        try
        {
            await host.StartAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            throw Explain($"{subject} has a service that cannot start", failure, registerAdvice, host);
        }
    }

    /// <summary>Builds the container for a handler whose constructor takes nothing.</summary>
    private static async Task<IBusinessHandler> AddOwnHostAsync(ActorSystem system, IBusinessHandler handler, string subject)
    {
        var type = handler.GetType();
        DisposeAtEnd(system, handler);
        HandlerHost host;
        try
        {
            // If the assembly registers the handler too, its services must get this object and not a second one.
            host = HandlerHost.Build(system, type, TimeProvider.System, services => services.AddSingleton(type, handler));
        }
        catch (Exception failure)
        {
            // Such a handler may not use services at all, and its assembly may have a ConfigureServices for another host.
            var (log, problem) = (Logging.GetLogger(system, type), Describe(failure));
            log.Warning(
                "The handler {Handler} runs without services: client.Services is not available and no hosted service is started. {Problem}",
                type.FullName, problem);
            NodeParts.Add(system, new FailedServices(problem, Readiness.Of(system), log));
            return handler;
        }

        await StartAsync(host, subject, RegisterInAssembly(type)).ConfigureAwait(false);
        UseScopesOf(host.Services, system);
        return handler;
    }

    private static IBusinessHandler Create(ActorSystem system, Type type, IServiceProvider services)
    {
        var node = NodeContext.Of(system);
        UseScopesOf(services, system);
        foreach (var path in ScopedDependencies.Find(type, services))
        {
            Logging.GetLogger(system, type).Warning(
                "The handler depends on the scoped service {Service} ({Path}). One handler serves all clients, so they would share that service. "
                    + ScopedAdvice,
                TypeNames.Of(path[^1]), string.Join(" -> ", path.Select(TypeNames.Of)));
        }

        // The container disposes of a handler that is registered there.
        if (services.GetService(type) is IBusinessHandler registered)
            return registered;

        // AddAkka runs its callback after the container is built, too late to register these.
        (Type Service, Func<object> Get)[] ofNode =
        [
            (typeof(IBusinessHost), node.Get<IBusinessHost>),
            (typeof(IDataOrigins), node.Get<IDataOrigins>),
            (typeof(IFleetStore), node.Get<UseFleetStore>().Invoke),
        ];
        var wanted = type.GetConstructors().SelectMany(constructor => constructor.GetParameters()).Select(parameter => parameter.ParameterType).ToHashSet();
        object[] arguments = [.. ofNode.Where(each => wanted.Contains(each.Service) && services.GetService(each.Service) is null).Select(each => each.Get())];
        return DisposeAtEnd(system, (IBusinessHandler)ActivatorUtilities.CreateInstance(services, type, arguments));
    }

    /// <summary>Adds the remedy to a failure. The container's exceptions have no types of their own, so their text decides.</summary>
    private static StartupException Explain(string problem, Exception failure, string registerAdvice, HandlerHost? host = null)
    {
        var cause = Describe(failure);
        var advice = cause switch
        {
            _ when Mentions("scoped service") => ScopedAdvice,
            _ when !Mentions("Unable to resolve service") && !Mentions("No service for type") => host?.Locate(cause),
            _
                when Mentions($"'{typeof(IBusinessHost).FullName}'") || Mentions($"'{typeof(IDataOrigins).FullName}'")
                    || Mentions($"'{typeof(IFleetStore).FullName}'") =>
                $"Call builder.Services.{nameof(NodeRegistration.AddClusterActorsServices)}() to register it.",
            _ => registerAdvice,
        };
        return new StartupException($"{problem}: {cause} {advice}".TrimEnd());

        bool Mentions(string text) => cause.Contains(text, StringComparison.Ordinal);
    }

    private static string Describe(Exception failure)
    {
        while (failure is TargetInvocationException or TypeInitializationException && failure.InnerException is { } inner)
            failure = inner;
        var message = HandlerLoadContext.ExplainMissingAssembly(failure) ?? failure.Message.TrimEnd();
        return message.EndsWith('.') ? message : $"{message}.";
    }

    private static IBusinessHandler DisposeAtEnd(ActorSystem system, IBusinessHandler handler)
    {
        if (handler is not (IAsyncDisposable or IDisposable))
            return handler;
        system.OnStop(StopStage.Handler, "dispose-of-business-code", async () =>
        {
            try
            {
                if (handler is IAsyncDisposable later)
                    await later.DisposeAsync().ConfigureAwait(false);
                else
                    ((IDisposable)handler).Dispose();
            }
            catch (Exception failure)
            {
                Logging.GetLogger(system, handler.GetType()).Error(failure, "The handler failed when it was disposed");
            }
        });
        return handler;
    }
}
