using System.Runtime.CompilerServices;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Classes;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Adapts SignalR's options to one class of room hubs, and keeps what the application has chosen.</summary>
/// <param name="MaxOwnInvocations">The application's <see cref="HubOptions.MaximumParallelInvocationsPerClient"/>.</param>
/// <param name="MaxCallBytes">The most bytes that the type, id, name and input of a call may have as JSON; null for no limit.</param>
/// <param name="HasDetailedErrors">Whether a page gets the message of an unexpected exception.</param>
internal sealed record RoomHubOptions(int MaxOwnInvocations, long? MaxCallBytes, bool HasDetailedErrors)
{
    private const long DefaultMessageBytes = 32 * 1024;

    // A message also has a key, a method's name and headers. A call also has the names of its type, room and call, which may be escaped.
    private const int EnvelopeBytes = 1024;
    private const int MinEnvelopeBytes = 256;
    private const int NameBytes = 3072;

    private static readonly ConditionalWeakTable<HubOptions, RoomHubOptions> Applied = [];

    /// <summary>Call it before <c>MapHub</c>, which reads the options. A further call for the same hub changes nothing.</summary>
    public static RoomHubOptions ApplyTo<THub>(IServiceProvider services)
        where THub : RoomHub =>
        Applied.GetValue(services.GetRequiredService<IOptions<HubOptions<THub>>>().Value, options =>
        {
            // An application without rooms has none of the filters that the changes rely on.
            if (!services.GetServices<RoomClass>().Any())
                return new(options.MaximumParallelInvocationsPerClient, MaxCallBytes: null, HasDetailedErrors: false);
            if (!services.GetServices<IConfigureOptions<HubOptions<THub>>>().OfType<HubOptionsSetup<THub>>().Any())
                Inherit((HubOptions<THub>)options, services.GetRequiredService<IOptions<HubOptions>>());
            return Adapt(options, services.GetRequiredService<IOptions<RoomOptions>>().Value);
        });

    private static RoomHubOptions Adapt(HubOptions options, RoomOptions rooms)
    {
        var own = options.MaximumParallelInvocationsPerClient;
        options.MaximumParallelInvocationsPerClient = own + CallLanes.MaxInFlight;

        // An input can be longer than its call, because of escapes and computed properties.
        if (options.MaximumReceiveMessageSize == DefaultMessageBytes)
            options.MaximumReceiveMessageSize = Math.Max(DefaultMessageBytes, (2 * rooms.MaxCallBytes) + NameBytes + EnvelopeBytes);
        options.AddFilter(new FilteredMethods.Innermost());
        return new(own, options.MaximumReceiveMessageSize is { } size ? CallBytesOf(size) : null, options.EnableDetailedErrors ?? false);
    }

    /// <summary>A small limit leaves less space for headers, because it would otherwise leave none for the call.</summary>
    private static long CallBytesOf(long messageBytes) => messageBytes - Math.Clamp(messageBytes / 8, MinEnvelopeBytes, EnvelopeBytes);

    /// <summary>Does what <c>AddHubOptions</c> does. Without that, SignalR reads only five of a hub's own options, which therefore stay.</summary>
    private static void Inherit<THub>(HubOptions<THub> options, IOptions<HubOptions> global)
        where THub : Hub
    {
        var (protocols, handshake, keepAlive, clientTimeout, capacity) =
            (options.SupportedProtocols, options.HandshakeTimeout, options.KeepAliveInterval, options.ClientTimeoutInterval, options.StreamBufferCapacity);
        new HubOptionsSetup<THub>(global).Configure(options);
        options.SupportedProtocols = protocols ?? options.SupportedProtocols;
        options.HandshakeTimeout = handshake ?? options.HandshakeTimeout;
        options.KeepAliveInterval = keepAlive ?? options.KeepAliveInterval;
        options.ClientTimeoutInterval = clientTimeout ?? options.ClientTimeoutInterval;
        options.StreamBufferCapacity = capacity ?? options.StreamBufferCapacity;
        options.StatefulReconnectBufferSize = global.Value.StatefulReconnectBufferSize;
    }
}
