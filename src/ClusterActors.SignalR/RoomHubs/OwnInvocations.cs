using System.Collections.Concurrent;
using System.Reflection;
using ClusterActors.RoomHubs;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Gives a room hub's other invocations the application's limit, because SignalR's is raised for the calls of pages. Thread-safe.</summary>
/// <remarks>
/// The rules are SignalR's. Invocations start in the order of their arrival, and before the disconnect is reported. Streams and uploads do not count,
/// and an invocation stops counting when it asks a client for a result. SignalR's own limit bounds the number of those that wait.
/// </remarks>
/// <param name="limit">The most invocations of one connection that run at a time.</param>
internal sealed class OwnInvocations(int limit)
{
    /// <summary>The place of one invocation.</summary>
    /// <param name="queue">Its queue.</param>
    /// <param name="waiter">Its entry among those that wait, unless a place was free.</param>
    public sealed class Place(OwnInvocations queue, LinkedListNode<TaskCompletionSource>? waiter)
    {
        private int _isLeft;

        public Task Turn => waiter?.Value.Task ?? Task.CompletedTask;

        /// <summary>Only the first call has an effect. It may precede the turn.</summary>
        public void Leave()
        {
            if (Interlocked.Exchange(ref _isLeft, 1) == 0)
                queue.Leave(waiter);
        }
    }

    /// <summary>Creates hubs as SignalR does, and reserves a place for each invocation. A filter would see those in the order of their authorization.</summary>
    private sealed class Activator<THub>(IServiceProvider services) : IHubActivator<THub>
        where THub : Hub
    {
        private static ObjectFactory<THub>? _factory;

        private THub? _created;

        public THub Create()
        {
            var hub = services.GetService<THub>() ?? (_created = (_factory ??= ActivatorUtilities.CreateFactory<THub>([]))(services, null));
            (hub as RoomHub)?.Place = RoomProtocol.QueueOfInvocation?.Reserve();
            return hub;
        }

        public void Release(THub hub)
        {
            (hub as RoomHub)?.Place?.Leave();
            if (hub == _created)
                hub.Dispose();
        }
    }

    /// <summary>A client may invoke the hub before it replies, so the invocation that waits for it leaves its place.</summary>
    private sealed class Client(ISingleClientProxy inner, Place place) : ISingleClientProxy
    {
        public Task<T> InvokeCoreAsync<T>(string method, object?[] args, CancellationToken cancellationToken)
        {
            place.Leave();
            return inner.InvokeCoreAsync<T>(method, args, cancellationToken);
        }

        public Task SendCoreAsync(string method, object?[] args, CancellationToken cancellationToken = default) =>
            inner.SendCoreAsync(method, args, cancellationToken);
    }

    private sealed class Clients(IHubCallerClients inner, Place place) : IHubCallerClients
    {
        public ISingleClientProxy Caller => new Client(inner.Caller, place);

        public IClientProxy Others => inner.Others;

        public IClientProxy All => inner.All;

        IClientProxy IHubCallerClients<IClientProxy>.Caller => Caller;

        ISingleClientProxy IHubCallerClients.Client(string connectionId) => new Client(inner.Client(connectionId), place);

        IClientProxy IHubClients<IClientProxy>.Client(string connectionId) => new Client(inner.Client(connectionId), place);

        IClientProxy IHubClients<IClientProxy>.Clients(IReadOnlyList<string> connectionIds) => inner.Clients(connectionIds);

        public IClientProxy AllExcept(IReadOnlyList<string> excludedConnectionIds) => inner.AllExcept(excludedConnectionIds);

        public IClientProxy Group(string groupName) => inner.Group(groupName);

        public IClientProxy Groups(IReadOnlyList<string> groupNames) => inner.Groups(groupNames);

        public IClientProxy GroupExcept(string groupName, IReadOnlyList<string> excludedConnectionIds) => inner.GroupExcept(groupName, excludedConnectionIds);

        public IClientProxy OthersInGroup(string groupName) => inner.OthersInGroup(groupName);

        public IClientProxy User(string userId) => inner.User(userId);

        public IClientProxy Users(IReadOnlyList<string> userIds) => inner.Users(userIds);
    }

    private static readonly ConcurrentDictionary<MethodInfo, bool> Streams = new();

    private readonly LinkedList<TaskCompletionSource> _waiting = [];
    private int _running;

    /// <summary>Completes when no invocation that has arrived waits any more.</summary>
    public Task WhenAllStarted
    {
        get
        {
            lock (_waiting)
                return Task.WhenAll(_waiting.Select(waiter => waiter.Task));
        }
    }

    /// <summary>Replaces SignalR's activator of hubs. With one of the application, invocations start in the order of their authorization.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var registered = services.Last(service => service.ServiceType == typeof(IHubActivator<>) && !service.IsKeyedService);
        if (registered.ImplementationType?.Assembly == typeof(Hub).Assembly)
            services[services.IndexOf(registered)] = ServiceDescriptor.Scoped(typeof(IHubActivator<>), typeof(Activator<>));
    }

    public ValueTask<object?> RunAsync(RoomHub hub, HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next) =>
        Streams.GetOrAdd(call.HubMethod, ObservedStream.HasStream) ? next(call) : RunInTurnAsync(hub, call, next);

    public Place Reserve()
    {
        lock (_waiting)
        {
            if (_running == limit)
                return new(this, _waiting.AddLast(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
            _running++;
            return new(this, waiter: null);
        }
    }

    /// <summary>An invocation that SignalR has rejected leaves the list immediately, because SignalR's limit no longer counts it.</summary>
    private void Leave(LinkedListNode<TaskCompletionSource>? waiter)
    {
        lock (_waiting)
        {
            if ((waiter?.List is null ? _waiting.First : waiter) is { } ended)
            {
                _waiting.Remove(ended);
                ended.Value.SetResult();
            }
            else
            {
                _running--;
            }
        }
    }

    private async ValueTask<object?> RunInTurnAsync(RoomHub hub, HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var (place, clients) = (hub.Place ?? Reserve(), hub.Clients);
        await place.Turn.ConfigureAwait(false);
        try
        {
            hub.Clients = new Clients(clients, place);
            return await next(call).ConfigureAwait(false);
        }
        finally
        {
            // SignalR asks its own object whether the invocation still has its place there.
            hub.Clients = clients;

            // The activator leaves its place after the reply, so that replies keep their order too.
            if (place != hub.Place)
                place.Leave();
        }
    }
}
