using Npgsql;

namespace ClusterActors.Rooms.PostgreSql;

/// <summary>What a <see cref="SaveQueue"/> has done with a save.</summary>
internal enum SaveOutcome
{
    /// <summary>Nothing was written, and the save must run as a statement of its own.</summary>
    Declined,

    Written,

    /// <summary>The record does not have the expected version.</summary>
    Conflict,
}

/// <summary>Replaces the record of a room if that has the expected version. Its caller continues on the thread that completes it.</summary>
internal sealed class PendingSave : TaskCompletionSource<SaveOutcome>
{
    public required RoomTables Tables { get; init; }

    public required RoomKey Room { get; init; }

    public required long Expected { get; init; }

    /// <summary>The new version.</summary>
    public required long Version { get; init; }

    public required ReadOnlyMemory<byte> Json { get; init; }

    /// <summary>When the record expires; null for never.</summary>
    public required TimeSpan? Lifetime { get; init; }

    /// <summary>Adds one array for each column of several saves.</summary>
    public static void AddColumns(NpgsqlParameterCollection parameters, List<PendingSave> saves)
    {
        Add(save => save.Room.Type);
        Add(save => save.Room.Id);
        Add(save => save.Version);
        Add(save => save.Json, "json[]");
        Add(save => save.Lifetime);
        Add(save => save.Expected);

        void Add<T>(Func<PendingSave, T> select, string? type = null)
        {
            var column = new T[saves.Count];
            for (var index = 0; index < column.Length; index++)
                column[index] = select(saves[index]);
            parameters.Add(new NpgsqlParameter<T[]> { TypedValue = column, DataTypeName = type });
        }
    }
}
