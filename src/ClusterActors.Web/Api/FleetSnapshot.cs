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
    public static FleetSnapshot Of(ViewReply view) => new(Format("fleet", FleetJson.Of(view)), Redact(view));

    /// <summary>Creates the snapshot of a view whose events the manager did not give to this process.</summary>
    public static FleetSnapshot WithoutEvents(ViewReply view) => Same(Redact(view));

    /// <summary>Creates the snapshot that reports that no manager replied.</summary>
    public static FleetSnapshot Lost(string detail) => Same(Format("lost", new LostJson(detail)));

    private static FleetSnapshot Same(string text) => new(text, text);

    private static string Format<T>(string name, T data) => $"event: {name}\ndata: {JsonSerializer.Serialize(data, ApiJson.Of<T>())}\n\n";

    private static string Redact(ViewReply view) =>
        Format("fleet", FleetJson.Of(view with { Events = [] }) with { EventsHidden = true, Left = [.. LeftGracefully(view)] });

    // Without this list the dashboard would report every server that was shut down as lost.
    private static IEnumerable<string> LeftGracefully(ViewReply view) => view.Events
        .Where(happened => happened.Kind is not (FleetEventKind.Command or FleetEventKind.Refused))
        .OrderBy(happened => happened.TimeMs)
        .GroupBy(happened => happened.Node, happened => happened.Kind)
        .Where(kinds => kinds.ToArray() is [.., FleetEventKind.Gone] and not [.., FleetEventKind.Unreachable, _])
        .Select(kinds => kinds.Key);
}

internal sealed record LostJson(string Detail);
