using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Access;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Delivery;

/// <summary>Turns what a room publishes into an invocation of the client method that has the name of the room type.</summary>
internal static class RoomMessages
{
    private const string Prefix = "$rooms/";

    /// <summary>Lets rooms publish values with the options of the hubs' JSON protocol.</summary>
    public static void AddTo(IServiceCollection services) => services.AddSingleton<HiddenMembers>().AddOptions<RoomOptions>()
        .Configure<IOptions<JsonHubProtocolOptions>, HiddenMembers>((rooms, hubs, hidden) =>
            (rooms.HubJson, rooms.InspectPublished) = (hubs.Value.PayloadSerializerOptions, hidden.Inspect));

    /// <summary>Whether a group holds the subscribers of a room, and its name contains the room's type and id instead of their hash.</summary>
    public static bool IsRoom([NotNullWhen(true)] string? group) =>
        group is not null && group.StartsWith(Prefix, StringComparison.Ordinal) && group.AsSpan(Prefix.Length).Contains('/');

    /// <summary>Creates the invocation. Its arguments are the published value and the room's id.</summary>
    /// <remarks>The notice of a lost right goes to a method of its own, so that the method for messages receives only what the room publishes.</remarks>
    public static InvocationMessage CreateInvocation(IHubProtocol protocol, string group, ExchangeMessage message)
    {
        var slash = group.IndexOf('/', Prefix.Length);
        var type = group[Prefix.Length..slash];
        var id = group[(slash + 1)..];
        return message.Kind == MessageKind.Text && RefusalNotice.Read(message.Payload.Span) is { } refusal
            ? new InvocationMessage($"{type}.refused", [JsonArguments.Convert(protocol, refusal), id])
            : new InvocationMessage(type, [ValueOf(protocol, message), id]);
    }

    private static object? ValueOf(IHubProtocol protocol, ExchangeMessage message)
    {
        if (message.Kind == MessageKind.Binary)
            return message.Payload.ToArray();
        try
        {
            return JsonArguments.Convert(protocol, JsonElement.Parse(message.Payload.Span));
        }
        catch (JsonException)
        {
            return message.Text;
        }
    }
}
