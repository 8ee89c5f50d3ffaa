using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;

namespace ClusterActors.Rooms.Records;

/// <summary>The shapes that one state, table, call, job input or class of entries has had.</summary>
/// <param name="Shapes">The shapes, oldest first. Each reads what the one before it has written, or the change was declared or accepted.</param>
/// <param name="Running">The index of the shape that has started last. It is not the newest after a rollback.</param>
/// <param name="Retired">The <see cref="Shape.Loose"/> names of the members that have been given up.</param>
internal sealed record ShapeHistory(ImmutableList<Shape> Shapes, int Running, ImmutableHashSet<string> Retired)
{
    public static ShapeHistory Of(Shape shape) => new([shape], Running: 0, []);

    public bool Knows(Shape shape) => Shapes.Exists(known => known.Id == shape.Id);

    /// <summary>Whether a member of this name has ever been declared or accepted.</summary>
    public bool Explains(string name) => Has(Shape.Loose(name)) || Has(TypeModel.AnyName);

    /// <summary>Lists what a new shape lacks. A known one lacks nothing, so that a rollback starts.</summary>
    /// <remarks>The shapes before the running one do not count, so a member that it declares as ignored can go with the next release.</remarks>
    public IEnumerable<Lack> LacksOf(Shape shape) => Knows(shape)
        ? []
        : Shapes.Skip(Running).Append(Shapes.FindLast(known => known.Version == shape.Version)).OfType<Shape>()
            .SelectMany(shape.LacksOf)
            .DistinctBy(lack => (lack.Path, lack.Part.Kind));

    /// <summary>Returns the history after a shape has started. It returns the same object if that changes nothing.</summary>
    public ShapeHistory Started(Shape shape)
    {
        if (Shapes.FindIndex(known => known.Id == shape.Id) is >= 0 and var index)
            return index == Running ? this : this with { Running = index };
        var before = Shapes.Skip(Running).SelectMany(known => known.Names).ToList();
        return new(Shapes.Add(shape), Shapes.Count, Retired.Except(shape.Names.Except(before)).Union(before.Except(shape.Names)));
    }

    /// <summary>Returns the history with a shape that was not compared with the others, so that the next one is compared with all of them.</summary>
    public ShapeHistory Beside(Shape shape) => Knows(shape) ? this : this with { Shapes = Shapes.Insert(Running, shape) };

    /// <summary>Returns the history in which the members among some lacks are given up.</summary>
    public ShapeHistory Retiring(IEnumerable<Lack> lacks)
    {
        var all = Retired.Union(lacks.Where(lack => lack.Part.Kind is PartKind.Member or PartKind.Table).Select(lack => Shape.Loose(lack.Part.Name)));
        return all.Count > Retired.Count ? this with { Retired = all } : this;
    }

    private bool Has(string looseName) => Retired.Contains(looseName) || Shapes.Exists(shape => shape.Names.Contains(looseName));
}

/// <summary>The shapes of one room type. It is stored as a record of a reserved room type, so that any <see cref="IRoomStore"/> and backup has it.</summary>
/// <param name="Subjects">The histories by their subject: one of the constants, with the name of a table, a call, a job or a class.</param>
internal sealed record ShapeRecord(ImmutableDictionary<string, ShapeHistory> Subjects)
{
    /// <summary>No room class can have this name.</summary>
    public const string Type = "~shape";

    public const string State = "state";
    public const string Tables = "set of tables";
    public const string Table = "table ";
    public const string Call = "call ";
    public const string Job = "job ";
    public const string Entry = "entry ";

    // Half of what a store takes.
    private const int MaxBytes = 512 * 1024;
    private const int MaxBuilds = 50;
    private const int MaxForgotten = 2000;

    private static readonly JsonSerializerOptions Format = new(JsonSerializerOptions.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        RespectRequiredConstructorParameters = true,
        Converters = { new JsonStringEnumConverter<PartKind>() },
    };

    public static ShapeRecord Empty { get; } = new(ImmutableDictionary<string, ShapeHistory>.Empty);

    /// <summary>The latest builds of the room's class that have started. One may have run before a job or a class of entries was first used.</summary>
    public ImmutableList<string> Builds { get; init; } = [];

    /// <summary>The hashes of the latest shapes that were replaced while the type had no rooms. They can start again, but explain no member.</summary>
    public ImmutableList<string> Forgotten { get; init; } = [];

    /// <summary>Reads a record; <see langword="null"/> if it is damaged. The stored rooms then stand in for it, as they do for a missing one.</summary>
    public static ShapeRecord? Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize<ShapeRecord>(json, Format);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the record with a history. It returns the same object if it has that one already.</summary>
    public ShapeRecord With(string subject, ShapeHistory history) =>
        ReferenceEquals(Subjects.GetValueOrDefault(subject), history) ? this : this with { Subjects = Subjects.SetItem(subject, history) };

    /// <summary>Returns the record after a build has started. It returns the same object for a known one.</summary>
    public ShapeRecord WithBuild(string build) => Builds.Contains(build) ? this : this with { Builds = [.. Builds.TakeLast(MaxBuilds - 1), build] };

    /// <summary>Lists what a new shape of a subject lacks.</summary>
    public IEnumerable<Lack> LacksOf(string subject, Shape shape) =>
        Forgotten.Contains(HashOf(subject, shape)) ? [] : Subjects.GetValueOrDefault(subject)?.LacksOf(shape) ?? [];

    /// <summary>Lists the members that a new shape of a subject reads only if a migration or a naming policy finds them.</summary>
    public IEnumerable<Lack> DoubtsOf(string subject, Shape shape) =>
        Subjects.GetValueOrDefault(subject) is { } history && !history.Knows(shape) && !Forgotten.Contains(HashOf(subject, shape))
            ? history.Shapes.Skip(history.Running).SelectMany(shape.NamesLostFrom).DistinctBy(lack => lack.Path).Except(history.LacksOf(shape))
            : [];

    /// <summary>Returns the record in which all shapes are <see cref="Forgotten"/>.</summary>
    public ShapeRecord Forgetting()
    {
        var hashes = Subjects.SelectMany(each => each.Value.Shapes, (each, shape) => HashOf(each.Key, shape)).ToList();
        return this with { Subjects = Empty.Subjects, Forgotten = [.. Forgotten.Except(hashes).Concat(hashes).TakeLast(MaxForgotten)] };
    }

    /// <summary>Returns the record that a fleet needs once it has the rooms of a backup too.</summary>
    /// <returns>The same object if the backup adds nothing, and <see langword="null"/> if the running release lacks something of it.</returns>
    public ShapeRecord? Importing(ShapeRecord backup)
    {
        var merged = this;
        foreach (var (subject, imported) in backup.Subjects)
        {
            var own = Subjects.GetValueOrDefault(subject);
            if (own is not null && !own.Knows(imported.Shapes[^1]))
            {
                if (imported.LacksOf(own.Shapes[own.Running]).Any())
                    return null;
                merged = merged.With(subject, Join(imported.Started(own.Shapes[own.Running]), own));
            }
            else
            {
                merged = merged.With(subject, own is null ? imported : Join(own, imported));
            }
        }

        return merged;

        // The members that only the other history has must stay explained, because its rooms still have them.
        static ShapeHistory Join(ShapeHistory kept, ShapeHistory other) =>
            other.Retired.Union(other.Shapes.SelectMany(shape => shape.Names)).Where(name => !kept.Explains(name)).ToList() is [_, ..] names
                ? kept with { Retired = kept.Retired.Union(names) }
                : kept;
    }

    /// <summary>Writes the record. If it is too large, it leaves out the oldest shapes, and at last the calls, which are then checked as new ones.</summary>
    public byte[] ToJson()
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(this, Format);
        if (json.Length <= MaxBytes)
            return json;
        if (Subjects.MaxBy(each => each.Value.Shapes.Count) is (var subject, { Shapes.Count: > 1 } longest))
            return With(subject, longest with { Shapes = longest.Shapes.RemoveAt(0), Running = Math.Max(longest.Running - 1, 0) }).ToJson();
        return Subjects.Keys.FirstOrDefault(key => key.StartsWith(Call, StringComparison.Ordinal)) is { } call
            ? (this with { Subjects = Subjects.Remove(call) }).ToJson()
            : json;
    }

    private static string HashOf(string subject, Shape shape) => Shape.HashOf($"{subject} {shape.Id}");
}
