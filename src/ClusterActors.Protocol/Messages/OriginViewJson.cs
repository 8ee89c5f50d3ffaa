using System.Text.Json;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Protocol.Messages;

/// <summary>An <see cref="OriginView"/> as an element of <c>origins</c> (PROTOCOL.md section 4.1).</summary>
internal static class OriginViewJson
{
    /// <summary>Returns the origins that fit in a report: the worst ones, in their original order.</summary>
    public static IReadOnlyList<OriginView> SelectForReport(IReadOnlyList<OriginView> origins) =>
        Worst(origins, OriginView.MaxOrigins, origin => (int)origin.State);

    public static void Write(Utf8JsonWriter json, OriginView origin)
    {
        json.WriteString("origin"u8, origin.Origin);
        json.WriteString("state"u8, origin.State.ToWord());
        if (origin.Why is { } why)
            json.WriteString("why"u8, Wording.Cut(why, OriginView.MaxWhyLength));
        json.WriteIfAny("owner"u8, origin.Owner);
        if (origin.IsInCustody)
            json.WriteBoolean("custody"u8, true);
        if (origin.Acks is { } acks)
            json.WriteString("acks"u8, DataWireNames.Of(acks));
        json.WriteNumber("wanted"u8, origin.Wanted);
        json.WriteIfAny("sequence"u8, origin.Sequence);
        json.WriteIfAny("committed"u8, origin.Committed);
        json.WriteIfAny("scrubbed"u8, origin.ScrubbedMs);
        json.WriteIfAny("repaired"u8, origin.Repaired);
        json.WriteIfAny("done"u8, origin.ProgressDone);
        json.WriteIfAny("of"u8, origin.ProgressAll);
        if (origin.Copies.Count == 0)
            return;
        json.WriteObjects("copies"u8, Worst(origin.Copies, OriginView.MaxCopies, Severity), WriteReplica);
    }

    public static OriginView Read(JsonObjectReader members)
    {
        var origin = new OriginView(members.Name("origin"), OriginStateWords.FromWord(members.Text("state")))
        {
            Why = members.TextIfAny("why"),
            Owner = members.NameIfAny("owner"),
            IsInCustody = members.FlagIfAny("custody") ?? false,
            Acks = WireNames.Parse<AckLevel>(members.TextIfAny("acks")),
            Wanted = (int)members.Whole("wanted", int.MaxValue, 0),
            Sequence = members.OptionalInteger("sequence", long.MaxValue),
            Committed = members.OptionalInteger("committed", long.MaxValue),
            ScrubbedMs = members.OptionalInteger("scrubbed", long.MaxValue),
            Repaired = (int?)members.OptionalInteger("repaired", int.MaxValue),
            ProgressDone = members.OptionalInteger("done", long.MaxValue),
            ProgressAll = members.OptionalInteger("of", long.MaxValue),
            Copies = members.Objects("copies", ReadReplica, OriginView.MaxCopies),
        };
        if (origin.Why is { Length: > OriginView.MaxWhyLength })
            members.Refuse($"why must have at most {OriginView.MaxWhyLength} characters");
        return origin;
    }

    public static void WriteReplica(Utf8JsonWriter json, CopyView replica)
    {
        json.WriteString("node"u8, replica.Node);
        json.WriteBoolean("counts"u8, replica.Counts);
        json.WriteBoolean("there"u8, replica.IsThere);
        json.WriteNumber("behind"u8, replica.BehindEntries);
        json.WriteNumber("behindMs"u8, replica.BehindMs);
    }

    public static CopyView ReadReplica(JsonObjectReader members) => new(
        members.Name("node"),
        members.FlagIfAny("counts") ?? false,
        members.Whole("behind", long.MaxValue, 0),
        members.Whole("behindMs", long.MaxValue, 0),
        members.FlagIfAny("there") ?? false);

    private static int Severity(CopyView replica) => replica switch
    {
        { IsThere: false } => 3,
        { Counts: false } => 2,
        { BehindEntries: > 0 } => 1,
        _ => 0,
    };

    private static IReadOnlyList<T> Worst<T>(IReadOnlyList<T> items, int max, Func<T, int> trouble) => items.Count <= max
        ? items
        : [.. items.Index().OrderByDescending(item => trouble(item.Item)).Take(max).OrderBy(item => item.Index).Select(item => item.Item)];
}
