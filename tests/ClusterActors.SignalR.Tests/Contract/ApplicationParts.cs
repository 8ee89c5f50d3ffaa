using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.SignalR.Tests.Harness;
using MessagePack;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Tests.Contract;

/// <summary>Notes what passes it, and changes nothing.</summary>
public sealed class SeeingFilter(string name) : IHubFilter
{
    public static AsyncLocal<string> Tenant { get; } = new();

    public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var journal = invocationContext.ServiceProvider.GetRequiredService<Journal>();
        invocationContext.ServiceProvider.GetRequiredService<UnitOfWork>().Steps += $"{name};";
        Tenant.Value = "north";
        try
        {
            var result = await next(invocationContext);
            journal.Note($"{name} commits {result?.GetType().Name}");
            return result;
        }
        catch (Exception failure)
        {
            journal.Note($"{name} catches {failure.GetType().Name}: {failure.Message}");
            throw;
        }
    }

    public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        try
        {
            await next(context);
        }
        catch (Exception failure)
        {
            context.ServiceProvider.GetRequiredService<Journal>().Note($"{name} catches {failure.GetType().Name}");
            throw;
        }
    }
}

/// <summary>Gives the user a friendly text for every exception.</summary>
public sealed class FriendlyFilter : IHubFilter
{
    public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        try
        {
            return await next(invocationContext);
        }
        catch (Exception failure)
        {
            throw new HubException("Something went wrong.", failure);
        }
    }
}

public sealed class UserFromQuery : IUserIdProvider
{
    public string? GetUserId(HubConnectionContext connection) => connection.GetHttpContext()?.Request.Query["user"];
}

[JsonSerializable(typeof(Card))]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(long))]
[JsonSerializable(typeof(string))]
public sealed partial class CardContext : JsonSerializerContext;

/// <summary>The ways in which applications extend SignalR, each as a set of registrations.</summary>
public static class ApplicationParts
{
    private sealed class SeeingProtocol(IHubProtocol inner, Journal journal) : IHubProtocol
    {
        public string Name => inner.Name;

        public int Version => inner.Version;

        public TransferFormat TransferFormat => inner.TransferFormat;

        public bool IsVersionSupported(int version) => inner.IsVersionSupported(version);

        public bool TryParseMessage(ref ReadOnlySequence<byte> input, IInvocationBinder binder, [NotNullWhen(true)] out HubMessage? message)
        {
            var isParsed = inner.TryParseMessage(ref input, binder, out message);
            if (message is InvocationMessage { Target: nameof(GuestHub.Echo) })
                journal.Note("the protocol reads");
            return isParsed;
        }

        public void WriteMessage(HubMessage message, IBufferWriter<byte> output) => inner.WriteMessage(See(message), output);

        public ReadOnlyMemory<byte> GetMessageBytes(HubMessage message) => inner.GetMessageBytes(See(message));

        private HubMessage See(HubMessage message)
        {
            if (message is CompletionMessage { Result: Card })
                journal.Note("the protocol writes");
            return message;
        }
    }

    private sealed class WrappingResolver(IHubProtocolResolver inner, Journal journal) : IHubProtocolResolver
    {
        public IReadOnlyList<IHubProtocol> AllProtocols => inner.AllProtocols;

        public IHubProtocol? GetProtocol(string protocolName, IReadOnlyList<string>? supportedProtocols) =>
            inner.GetProtocol(protocolName, supportedProtocols) is { } protocol ? new SeeingProtocol(protocol, journal) : null;
    }

    private sealed class OwnResolver(IEnumerable<IHubProtocol> protocols) : IHubProtocolResolver
    {
        public IReadOnlyList<IHubProtocol> AllProtocols { get; } = [.. protocols];

        public IHubProtocol? GetProtocol(string protocolName, IReadOnlyList<string>? supportedProtocols) =>
            AllProtocols.FirstOrDefault(protocol => protocol.Name == protocolName);
    }

    private sealed class OwnActivator(IServiceProvider services, Journal journal) : IHubActivator<GuestHub>
    {
        public GuestHub Create()
        {
            services.GetRequiredService<UnitOfWork>().Steps += "activator;";
            return ActivatorUtilities.CreateInstance<GuestHub>(services, journal);
        }

        public void Release(GuestHub hub) => hub.Dispose();
    }

    private sealed class DerivedHandler(IServiceProvider services) : HubConnectionHandler<GuestHub>(
        services.GetRequiredService<HubLifetimeManager<GuestHub>>(),
        services.GetRequiredService<IHubProtocolResolver>(),
        services.GetRequiredService<IOptions<HubOptions>>(),
        services.GetRequiredService<IOptions<HubOptions<GuestHub>>>(),
        services.GetRequiredService<ILoggerFactory>(),
        services.GetRequiredService<IUserIdProvider>(),
        services.GetRequiredService<IServiceScopeFactory>())
    {
        public override Task OnConnectedAsync(ConnectionContext connection)
        {
            services.GetRequiredService<Journal>().Note("the handler accepts");
            return base.OnConnectedAsync(connection);
        }
    }

    private sealed class WrappingManager(HubLifetimeManager<GuestHub> inner, Journal journal) : HubLifetimeManager<GuestHub>
    {
        public override async Task OnConnectedAsync(HubConnectionContext connection) => await inner.OnConnectedAsync(connection);

        public override Task OnDisconnectedAsync(HubConnectionContext connection) => inner.OnDisconnectedAsync(connection);

        public override Task SendAllAsync(string methodName, object?[] args, CancellationToken cancellationToken = default)
        {
            journal.Note("the manager sends");
            return inner.SendAllAsync(methodName, args, cancellationToken);
        }

        public override Task SendAllExceptAsync(
            string methodName, object?[] args, IReadOnlyList<string> excludedConnectionIds, CancellationToken cancellationToken = default) =>
            inner.SendAllExceptAsync(methodName, args, excludedConnectionIds, cancellationToken);

        public override Task SendConnectionAsync(string connectionId, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
            inner.SendConnectionAsync(connectionId, methodName, args, cancellationToken);

        public override Task SendConnectionsAsync(
            IReadOnlyList<string> connectionIds, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
            inner.SendConnectionsAsync(connectionIds, methodName, args, cancellationToken);

        public override Task SendGroupAsync(string groupName, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
            inner.SendGroupAsync(groupName, methodName, args, cancellationToken);

        public override Task SendGroupsAsync(
            IReadOnlyList<string> groupNames, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
            inner.SendGroupsAsync(groupNames, methodName, args, cancellationToken);

        public override Task SendGroupExceptAsync(
            string groupName, string methodName, object?[] args, IReadOnlyList<string> excludedConnectionIds, CancellationToken cancellationToken = default) =>
            inner.SendGroupExceptAsync(groupName, methodName, args, excludedConnectionIds, cancellationToken);

        public override Task SendUserAsync(string userId, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
            inner.SendUserAsync(userId, methodName, args, cancellationToken);

        public override Task SendUsersAsync(IReadOnlyList<string> userIds, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
            inner.SendUsersAsync(userIds, methodName, args, cancellationToken);

        public override Task AddToGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default) =>
            inner.AddToGroupAsync(connectionId, groupName, cancellationToken);

        public override Task RemoveFromGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default) =>
            inner.RemoveFromGroupAsync(connectionId, groupName, cancellationToken);

        public override Task<T> InvokeConnectionAsync<T>(string connectionId, string methodName, object?[] args, CancellationToken cancellationToken) =>
            inner.InvokeConnectionAsync<T>(connectionId, methodName, args, cancellationToken);

        public override Task SetConnectionResultAsync(string connectionId, CompletionMessage result) => inner.SetConnectionResultAsync(connectionId, result);

        public override bool TryGetReturnType(string invocationId, [NotNullWhen(true)] out Type? type) => inner.TryGetReturnType(invocationId, out type);
    }

    public static IReadOnlyDictionary<string, Action<IServiceCollection>> ByName { get; } = new Dictionary<string, Action<IServiceCollection>>
    {
        ["filters and JSON options"] = services => services.AddSignalR(hubs => hubs.AddFilter(new SeeingFilter("global")))
            .AddHubOptions<GuestHub>(hub => hub.AddFilter(new SeeingFilter("per hub")))
            .AddJsonProtocol(json => json.PayloadSerializerOptions = ReadOnly(new(JsonSerializerOptions.Web)
            {
                PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
                Converters = { new JsonStringEnumConverter() },
                TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { HideSecret } },
            })),
        ["a rewording filter and Newtonsoft.Json"] = services => services
            .AddSignalR(hubs => hubs.AddFilter(new FriendlyFilter())).AddNewtonsoftJsonProtocol(),
        ["wrapped services"] = services => services.AddSignalR(hubs => hubs.AddFilter(new SeeingFilter("global"))).Services
            .Decorate<IHubProtocolResolver>((inner, provider) => new WrappingResolver(inner, provider.GetRequiredService<Journal>())),
        ["derived services and fixed contracts"] = services => services.AddSignalR(hubs => hubs.EnableDetailedErrors = true)
            .AddJsonProtocol(json => json.PayloadSerializerOptions.TypeInfoResolver = CardContext.Default)
            .AddMessagePackProtocol(pack => pack.SerializerOptions = MessagePackSerializerOptions.Standard).Services
            .Replace(ServiceDescriptor.Singleton<IHubProtocolResolver>(provider => new OwnResolver(provider.GetServices<IHubProtocol>())))
            .AddScoped<IHubActivator<GuestHub>, OwnActivator>()
            .AddSingleton<HubConnectionHandler<GuestHub>, DerivedHandler>(),
    };

    /// <summary>What <see cref="GuestHub"/> needs.</summary>
    public static void AddBasics(IServiceCollection services)
    {
        services.AddScoped<UnitOfWork>().AddKeyedSingleton("till", "keyed").AddSingleton<IUserIdProvider, UserFromQuery>();
        services.AddAuthorizationBuilder().AddPolicy(
            "staff", policy => policy.RequireAssertion(check => check.Resource is HubInvocationContext { Context.UserIdentifier: "ann" }));
        services.AddSignalR().AddMessagePackProtocol();
    }

    /// <summary>Wraps the lifetime manager. A decorator must follow the registration that it wraps.</summary>
    public static void WrapManager(IServiceCollection services) =>
        services.Decorate<HubLifetimeManager<GuestHub>>((inner, provider) => new WrappingManager(inner, provider.GetRequiredService<Journal>()));

    public static void HideSecret(JsonTypeInfo contract)
    {
        if (contract.Properties.FirstOrDefault(property => property.Name == "secret") is { } secret)
            contract.Properties.Remove(secret);
    }

    private static JsonSerializerOptions ReadOnly(JsonSerializerOptions options)
    {
        options.MakeReadOnly();
        return options;
    }
}
