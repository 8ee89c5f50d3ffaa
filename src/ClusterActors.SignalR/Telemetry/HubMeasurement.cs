using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using ClusterActors.Core.Telemetry;
using ClusterActors.RoomHubs;
using ClusterActors.Worker.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Telemetry;

/// <summary>Measures the methods of all hubs, on both transports.</summary>
/// <remarks>It is the innermost filter of this package, so it sees a room's exception before the others turn it into a reply.</remarks>
internal sealed class HubMeasurement : IHubFilter
{
    /// <summary>What is known of a method of one hub.</summary>
    /// <param name="Meter">Counts its calls.</param>
    /// <param name="Wrap">Wraps its result if that is a stream.</param>
    /// <param name="IsStream">Whether it returns or receives a stream, so that its client decides how long it takes.</param>
    private sealed record Method(HubMethodMeter Meter, Func<ObservedStream, object?, object>? Wrap, bool IsStream)
    {
        /// <summary>For a method of <see cref="RoomHub"/>, the offers that it has served, by their names. Each is measured as a method.</summary>
        public ConcurrentDictionary<string, Method>? Offers { get; init; }
    }

    private static readonly MethodInfo Connected = typeof(Hub).GetMethod(nameof(Hub.OnConnectedAsync))!;
    private static readonly MethodInfo Disconnected = typeof(Hub).GetMethod(nameof(Hub.OnDisconnectedAsync))!;

    private readonly ConcurrentDictionary<(nint Hub, nint Method), Method> _methods = new();
    private readonly ConcurrentDictionary<(Type Hub, MethodInfo Method), bool> _overrides = new();

    /// <summary>Returns the hub metrics of the node.</summary>
    public static HubMetrics MetricsOf(IServiceProvider services) => services.GetRequiredService<BusinessHost>().Metrics!.Hubs;

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var method = Find(invocationContext.Hub, invocationContext.HubMethod, invocationContext.ServiceProvider);
        if (method.Offers is not null)
            method = FindOffer(method, invocationContext);
        return method.IsStream ? StreamAsync(method, invocationContext, next) : CallAsync(method.Meter, invocationContext, next);
    }

    public Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next) => RunAsync(context, Connected, () => next(context));

    public Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next) =>
        RunAsync(context, Disconnected, () => next(context, exception));

    // The cheapest calls complete at once, and a state machine would be a noticeable part of their cost.
    private static ValueTask<object?> CallAsync(HubMethodMeter meter, HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            var running = next(call);
            if (!running.IsCompletedSuccessfully)
                return AwaitAsync(meter, call, started, running);
            meter.CallEnded(started, CallResult.Success, failure: null);
            return running;
        }
        catch (Exception failure)
        {
            return AwaitAsync(meter, call, started, ValueTask.FromException<object?>(failure));
        }
    }

    private static async ValueTask<object?> AwaitAsync(HubMethodMeter meter, HubInvocationContext call, long started, ValueTask<object?> running)
    {
        try
        {
            var result = await running.ConfigureAwait(false);
            meter.CallEnded(started, CallResult.Success, failure: null);
            return result;
        }
        catch (Exception failure)
        {
            meter.CallEnded(started, CallResults.Of(failure, call.Context.ConnectionAborted.IsCancellationRequested), failure);
            throw;
        }
    }

    private static async ValueTask<object?> StreamAsync(Method method, HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var stream = new MeasuredStream(method.Meter, call.Context.ConnectionAborted);
        try
        {
            var result = await next(call).ConfigureAwait(false);
            if (method.Wrap is null)
                stream.End(CallResult.Success, failure: null);
            else if (result is null)
                stream.End(CallResult.Error, new InvalidOperationException("The method has returned null instead of a stream."));
            else
                result = method.Wrap(stream, result);
            return result;
        }
        catch (Exception failure)
        {
            stream.Fail(failure, isCanceled: call.HubMethodArguments.Any(argument => argument is CancellationToken { IsCancellationRequested: true }));
            throw;
        }
    }

    // A hub that does not override the method has no calls of it, unless one of its filters fails.
    private async Task RunAsync(HubLifetimeContext context, MethodInfo method, Func<Task> next)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            await next().ConfigureAwait(false);
            if (Overrides(context.Hub, method))
                Meter().CallEnded(started, CallResult.Success, failure: null);
        }
        catch (Exception failure)
        {
            // The client is always gone in OnDisconnectedAsync, so that explains none of its exceptions.
            var isCanceled = method == Connected && context.Context.ConnectionAborted.IsCancellationRequested;
            Meter().CallEnded(started, CallResults.Of(failure, isCanceled), failure);
            throw;
        }

        HubMethodMeter Meter() => Find(context.Hub, method, context.ServiceProvider).Meter;
    }

    private bool Overrides(Hub hub, MethodInfo method) => _overrides.GetOrAdd(
        (hub.GetType(), method),
        static key => key.Hub.GetMethods().Any(own => own.DeclaringType != typeof(Hub) && own.GetBaseDefinition().HasSameMetadataDefinitionAs(key.Method)));

    private Method Find(Hub hub, MethodInfo method, IServiceProvider services)
    {
        // Handles are the cheapest keys, and this runs for each call.
        var key = (hub.GetType().TypeHandle.Value, method.MethodHandle.Value);
        return _methods.TryGetValue(key, out var known) ? known : _methods[key] = Describe(hub.GetType(), method, services);
    }

    // A client can send any name, so all that is not offered counts for the method itself.
    private static Method FindOffer(Method method, HubInvocationContext call) =>
        ((RoomHub)call.Hub).Find(call.HubMethod.Name, call.HubMethodArguments) is not { } offer ? method : method.Offers!.GetOrAdd(
            offer.Name,
            static (name, known) => known.Method with { Meter = MetricsOf(known.Services).MethodOf(known.Method.Meter.Hub, name, isHosted: true) },
            (Method: method, Services: call.ServiceProvider));

    private static Method Describe(Type hub, MethodInfo method, IServiceProvider services)
    {
        var name = method.GetCustomAttribute<HubMethodNameAttribute>()?.Name ?? method.Name;
        var isHosted = !services.GetRequiredService<HubMap>().Endpoints.Any(endpoint => endpoint.HubType == hub);
        var meter = MetricsOf(services).MethodOf(TypeNames.Of(hub), name, isHosted);
        return new Method(meter, ObservedStream.WrapperOf(method), ObservedStream.HasStream(method))
        {
            Offers = method.DeclaringType == typeof(RoomHub) ? new(StringComparer.Ordinal) : null,
        };
    }
}
