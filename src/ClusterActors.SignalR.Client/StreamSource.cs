using System.Text.Json;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>The hub method from which a <see cref="LiveStream"/> reads.</summary>
/// <param name="Connection">The connection.</param>
/// <param name="Method">The hub method.</param>
/// <param name="Args">Its arguments, without the position in a history.</param>
internal sealed record StreamSource(HubConnection Connection, string Method, object?[] Args)
{
    /// <summary>The subject of errors.</summary>
    public string Name { get; init; } = Method;

    /// <summary>Carries the stream if it belongs to a room object.</summary>
    public RoomChannel? Channel { get; init; }

    /// <summary>Deserializes the values, unless <see cref="LiveOptions.Json"/> is set.</summary>
    public JsonSerializerOptions Json { get; init; } = LiveOptions.DefaultJson;

    /// <summary>Returns the source of a program that names the hub method itself.</summary>
    public static StreamSource Named(HubConnection connection, string method, object?[] args)
    {
        RoomWire.UseMethod(connection, method);
        return new(connection, method, args);
    }

    /// <summary>Opens a stream without a type.</summary>
    public IAsyncEnumerable<object?> Open(object?[] furtherArgs, CancellationToken close) =>
        Channel?.StreamAsync(this, [.. Args, .. furtherArgs], close) ?? Connection.StreamAsyncCore<object?>(Method, [.. Args, .. furtherArgs], close);
}
