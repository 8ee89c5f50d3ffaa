using System.Text.Json.Nodes;

namespace ClusterActors.Rooms.Primitives;

/// <summary>A history entry that may have been read as JSON, and then has members that a hub must not send.</summary>
internal interface IStoredEntry
{
    /// <summary>Removes those members from the JSON of the value; <see langword="null"/> if it was read as a class, or names none.</summary>
    Action<JsonNode?>? Hide { get; }
}
