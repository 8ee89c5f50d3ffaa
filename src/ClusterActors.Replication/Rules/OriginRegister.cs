using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Replication.Primaries;
using ClusterActors.Store.Files;

namespace ClusterActors.Replication.Rules;

/// <summary>
/// The value that the voters store for an origin (rule B2). It changes only by compare-and-set. Each takeover attempt gets
/// its own number, and only the attempt with the newest number may change the active entry.
/// </summary>
/// <param name="Issued">The newest ownership number issued; 0 before the first.</param>
/// <param name="Active">The current primary and its replicas; null before the first.</param>
internal sealed record OriginRegister(long Issued, Ownership? Active)
{
    /// <summary>The id of the fleet store that a partition belongs to; null for a local store, or if version 0.7 wrote the value.</summary>
    public string? Fleet { get; init; }

    /// <summary>Whether an operator has given the store up. The next change removes the mark (see <see cref="Retirement"/>).</summary>
    public bool IsRetired { get; init; }

    /// <summary>The <see cref="PrimaryState.FoundedAt"/> of a local store's first primary; null if it is not known.</summary>
    public long? FoundedAt { get; init; }

    /// <summary>The register of an origin that never had a primary.</summary>
    public static OriginRegister Empty { get; } = new(0, null);

    /// <summary>The name of an origin's register.</summary>
    public static string NameOf(string origin) => "origin/" + origin;

    /// <summary>Parses a register value. Null gives <see cref="Empty"/>.</summary>
    /// <exception cref="FormatException">The value is invalid.</exception>
    public static OriginRegister Parse(string? text)
    {
        if (text is null)
            return Empty;
        try
        {
            using var document = JsonDocument.Parse(text);
            var root = document.RootElement;
            return new OriginRegister(root.Whole("issued", 0, long.MaxValue), root.OrNull("active") is { } active ? ReadOwnership(active) : null)
            {
                Fleet = root.TryGetProperty("fleet", out _) ? root.Text("fleet") : null,
                FoundedAt = root.TryGetProperty("founded", out _) ? root.Whole("founded", 0, long.MaxValue) : null,
                IsRetired = root.TryGetProperty("retired", out var mark) && mark.ValueKind == JsonValueKind.True,
            };
        }
        catch (JsonException error)
        {
            throw new FormatException($"invalid JSON: {error.Message}", error);
        }
    }

    /// <summary>Returns the register with the next number issued.</summary>
    public OriginRegister Issue() => this with { Issued = Issued + 1 };

    /// <summary>
    /// Returns the register with the entry that it once confirmed to a primary, if the voters have lost that since (rule B14).
    /// A register without a primary that has issued a later number was retired, not lost.
    /// </summary>
    public OriginRegister RestoredFrom(ReplicaId primary, StoreMetadata file) =>
        file.Set is { } set && (Active is not null || Issued <= file.Term.Ownership) ? RestoredFrom(new Ownership(file.Term.Ownership, primary, set)) : this;

    /// <summary>Returns the register with an entry that it once confirmed, if that is newer than its own.</summary>
    public OriginRegister RestoredFrom(Ownership known) =>
        known.Rank > (Active?.Rank ?? 0) ? this with { Issued = Math.Max(Issued, known.Number), Active = known } : this;

    /// <summary>Serializes the register to JSON.</summary>
    public string Write()
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            json.WriteNumber("issued", Issued);
            if (Fleet is not null)
                json.WriteString("fleet", Fleet);
            if (FoundedAt is { } founded)
                json.WriteNumber("founded", founded);
            if (Active is null)
            {
                json.WriteNull("active");
            }
            else
            {
                json.WriteStartObject("active");
                json.WriteNumber("ownership", Active.Number);
                json.WriteString("owner", Active.Primary.Node);
                json.WriteString("store", Active.Primary.Store);
                json.WriteSet("set", Active.Set);
                json.WriteEndObject();
            }

            json.WriteEndObject();
        }

        return System.Text.Encoding.UTF8.GetString(bytes.ToArray());
    }

    private static Ownership ReadOwnership(JsonElement active) => new(
        active.Whole("ownership", 1, long.MaxValue),
        new ReplicaId(active.Text("owner"), active.Text("store")),
        active.OrNull("set") is { } set ? set.ReadSet() : throw new FormatException("set must be an object"));
}

/// <summary>The active entry of an origin's register.</summary>
/// <param name="Number">The ownership number, issued to this primary only.</param>
/// <param name="Primary">The primary's worker and store.</param>
/// <param name="Set">The in-sync replicas.</param>
internal sealed record Ownership(long Number, ReplicaId Primary, ReplicaSet Set)
{
    /// <summary>The number of a store that was created, without force, because no earlier one was found (rule B19).</summary>
    public const long First = 1;

    /// <summary>The store id of a primary whose disk is lost, in an entry that is made from its replicas.</summary>
    public const string LostStore = "lost";

    /// <summary>Whether a replica has put this entry in place of that of a younger store (rule B19).</summary>
    [JsonIgnore]
    public bool IsReclaimed => Primary.Store == LostStore;

    /// <summary>Orders the entries of one register: by ownership number, and then by the version of the set.</summary>
    [JsonIgnore]
    public long Rank => (Number << 32) + Set.Version;

    /// <summary>The in-sync replicas and the primary.</summary>
    [JsonIgnore]
    public IEnumerable<ReplicaId> Members => Set.Replicas.Append(Primary);
}

/// <summary>The result of a register query.</summary>
internal closed record RegisterAnswer
{
    private RegisterAnswer()
    {
    }

    /// <summary>The read or change succeeded.</summary>
    public sealed record Found(long Revision, OriginRegister Value) : RegisterAnswer;

    /// <summary>The change failed because the revision differed. Carries the current revision and value.</summary>
    public sealed record Conflict(long Revision, OriginRegister Value) : RegisterAnswer;

    /// <summary>There was no usable reply. A change may or may not have been applied.</summary>
    public sealed record Unavailable(string Reason) : RegisterAnswer;
}
