using System.Text.Json;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Web.Api;

/// <summary>One server-sent event of <see cref="FleetStream"/>, in the two forms that listeners receive.</summary>
/// <param name="Full">The form for listeners that may see the fleet's events.</param>
/// <param name="Redacted">The form for all other listeners. Events name operators and their addresses.</param>
internal sealed record FleetSnapshot(string Full, string Redacted)
{
    /// <summary>Creates the snapshot of a view that includes events.</summary>
    public static FleetSnapshot Of(ViewReply view, FleetHealth health) => new(Format("fleet", FleetJson.Of(view, health)), Redact(view, health));

    /// <summary>Creates the snapshot of a view whose events the manager did not give to this process.</summary>
    public static FleetSnapshot WithoutEvents(ViewReply view, FleetHealth health) => Same(Redact(view, health));

    /// <summary>Creates the snapshot that reports that no manager replied.</summary>
    public static FleetSnapshot Lost(string detail) => Same(Format("lost", new LostJson(detail)));

    private static FleetSnapshot Same(string text) => new(text, text);

    private static string Format<T>(string name, T data) => $"event: {name}\ndata: {JsonSerializer.Serialize(data, ApiJson.Of<T>())}\n\n";

    private static string Redact(ViewReply view, FleetHealth health) => Format("fleet", FleetJson.Of(view with { Events = [] }, health) with
    {
        EventsHidden = true,
        Left = [.. health.Servers.Where(server => server.HasLeft == true).Select(server => server.Node)],
    });
}

internal sealed record LostJson(string Detail);
