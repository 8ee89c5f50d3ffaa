using System.Text.Json.Serialization;

namespace ClusterActors.Rooms.Projections;

/// <summary>Whether a <see cref="ProjectionPass"/> removes the rows of missing rooms. The names are part of the stored format.</summary>
/// <remarks>
/// A store cannot tell whether the target belongs to another fleet. A projection's first rollout therefore removes no rows. A rebuild, an import
/// and the return after a rollback do.
/// </remarks>
[JsonConverter(typeof(JsonStringEnumConverter<RowRemoval>))]
internal enum RowRemoval
{
    /// <summary>It removes them at its end. A pass of version 0.10 has this value, also after its end.</summary>
    Due,

    /// <summary>It has ended, and the removal waits for its failed rooms, or for the pass that follows a rollout.</summary>
    Waiting,

    Done,

    /// <summary>It must not remove any, and neither must the next pass of its rollout.</summary>
    Forbidden,

    /// <summary>It was forbidden, and has ended with the projection on all workers.</summary>
    Skipped,

    /// <summary>It was due, but the store had no rooms.</summary>
    EmptyStore,
}
