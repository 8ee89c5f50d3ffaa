using System.Text.Json;

namespace ClusterActors.Protocol.Messages;

/// <summary>An event that a manager recorded: an element of <c>events</c> in the reply to action 9 (PROTOCOL.md section 4.3).</summary>
/// <param name="TimeMs">The Unix time in milliseconds, by the clock of the replying manager.</param>
/// <param name="Kind">The event type.</param>
/// <param name="Node">The node id of the affected server.</param>
/// <param name="Text">The description, one sentence without a full stop.</param>
internal sealed record FleetEvent(long TimeMs, FleetEventKind Kind, string Node, string Text)
{
    /// <summary>The maximum number of events in a request or reply.</summary>
    public const int MaxEvents = 1000;

    /// <summary>The maximum number of events in a report (PROTOCOL.md section 4.1).</summary>
    public const int MaxReported = 32;

    /// <summary>The maximum length of <see cref="Text"/> in characters. Longer text is truncated when written.</summary>
    public const int MaxTextLength = 300;

    /// <summary>The latest time that <see cref="At"/> can represent.</summary>
    internal const long MaxTimeMs = 253_402_300_799_999;

    /// <summary>Who gave the command; <see langword="null"/> if no command caused the event.</summary>
    public string? By { get; init; }

    /// <summary>When it happened.</summary>
    public DateTimeOffset At => DateTimeOffset.FromUnixTimeMilliseconds(
        Math.Clamp(TimeMs, DateTimeOffset.MinValue.ToUnixTimeMilliseconds(), DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
}

/// <summary>The type of a <see cref="FleetEvent"/> (PROTOCOL.md section 4.3).</summary>
internal enum FleetEventKind
{
    /// <summary>A type that only a newer server knows.</summary>
    Unknown,

    /// <summary>A server reported to this manager for the first time.</summary>
    Came,

    /// <summary>A server is up again after being late, unreachable, gone or draining.</summary>
    Up,

    /// <summary>A server has not reported for three intervals.</summary>
    Late,

    /// <summary>A server cannot be reached.</summary>
    Unreachable,

    /// <summary>A server left, or was unreachable long enough to be considered gone.</summary>
    Gone,

    /// <summary>A server accepts no new clients.</summary>
    Draining,

    /// <summary>A server became the leader.</summary>
    Authority,

    /// <summary>The fleet lost its leader.</summary>
    NoAuthority,

    /// <summary>A worker executed a command.</summary>
    Command,

    /// <summary>A worker did not execute a command.</summary>
    Refused,

    /// <summary>A worker became the primary for another worker's local store.</summary>
    Adopted,

    /// <summary>A store has fewer replicas than configured.</summary>
    Degraded,

    /// <summary>A store has the configured number of replicas again.</summary>
    Serving,

    /// <summary>A store is damaged and not served.</summary>
    Broken,
}

/// <summary>The names of <see cref="FleetEventKind"/> values on the wire and on the console (PROTOCOL.md section 4.3).</summary>
internal static class FleetEventKindWords
{
    /// <summary>Returns the name of an event type.</summary>
    public static string ToWord(this FleetEventKind kind) => WireNames.Of(Enum.IsDefined(kind) ? kind : FleetEventKind.Unknown);

    /// <summary>Parses a name; <see cref="FleetEventKind.Unknown"/> if it is not recognized.</summary>
    internal static FleetEventKind FromWord(string word) => WireNames.Parse<FleetEventKind>(word) ?? FleetEventKind.Unknown;
}

/// <summary>A <see cref="FleetEvent"/> as an element of <c>events</c> in a report or a view (PROTOCOL.md sections 4.1 and 4.3).</summary>
internal static class FleetEventJson
{
    /// <summary>Writes an event for a view, with all members.</summary>
    public static void Write(Utf8JsonWriter json, FleetEvent fleetEvent)
    {
        json.WriteNumber("time"u8, fleetEvent.TimeMs);
        json.WriteString("kind"u8, fleetEvent.Kind.ToWord());
        json.WriteString("node"u8, fleetEvent.Node);
        WriteText(json, fleetEvent);
    }

    /// <summary>Writes an event for a report, without node and time: the manager knows the sender and uses its own clock.</summary>
    public static void WriteReported(Utf8JsonWriter json, FleetEvent fleetEvent)
    {
        json.WriteString("kind"u8, fleetEvent.Kind.ToWord());
        WriteText(json, fleetEvent);
    }

    public static FleetEvent Read(JsonObjectReader members)
    {
        var fleetEvent = new FleetEvent(
            members.Whole("time", FleetEvent.MaxTimeMs, 0),
            FleetEventKindWords.FromWord(members.Text("kind")),
            members.TextIfAny("node") is null or "" ? "" : members.Name("node"),
            members.Text("text"))
        {
            By = members.NameIfAny("by"),
        };
        if (fleetEvent.Text.Length > FleetEvent.MaxTextLength || fleetEvent.Text.Any(char.IsControl))
            members.Refuse($"text must have at most {FleetEvent.MaxTextLength} characters, none of them a control character");
        return fleetEvent;
    }

    private static void WriteText(Utf8JsonWriter json, FleetEvent fleetEvent)
    {
        json.WriteString("text"u8, Wording.Fitted(fleetEvent.Text, FleetEvent.MaxTextLength));
        json.WriteIfAny("by"u8, fleetEvent.By);
    }
}
