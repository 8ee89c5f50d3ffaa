using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Leadership.Registers;
using ClusterActors.Actors.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>Parses leadership notes (actions 60-69 and 49, PROTOCOL.md sections 4.5 and 4.8). The input is untrusted.</summary>
internal static class LeadershipMessageReader
{
    /// <summary>
    /// Parses action 60-68 or 49. If the note is invalid, returns null and the reason for a
    /// <see cref="FailureCode.BadRequest"/>.
    /// </summary>
    public static LeadershipMessage? Read(AuthorityNote note, out string? reason)
    {
        var fields = new LeadershipFields(note);
        var from = fields.From();
        var set = fields.Set();
        LeadershipMessage? message = note.Action switch
        {
            60 => new VoterRequest.PreVote(from, set, fields.Number("n"), fields.Number("epoch"), fields.NumberOrNull("released")),
            61 => new VoterRequest.Vote(from, set, fields.Number("n"), fields.Number("epoch"), fields.NumberOrNull("released")),
            62 => new VoterRequest.Renew(from, set, fields.Number("n"), fields.Number("epoch")),
            63 => new VoterRequest.GetPromised(from, set, fields.Number("n")),
            64 => ReadVoterReply(fields, from, set),
            65 => new Transfer(from, set, fields.Number("epoch")),
            66 => new WorkerRequest.Claim(from, set, fields.Number("n"), fields.Number("epoch")),
            67 => ReadWorkerReply(fields, from, set),
            68 => ReadOfVoters(fields, from, set),
            AuthorityNote.RegisterAction => ReadOfRegisters(fields, from, set),
            _ => null,
        };
        reason = fields.Reason ?? (message is null ? $"action {note.Action} is not 49 or 60-68" : null);
        return reason is null ? message : null;
    }

    /// <summary>
    /// Parses a node's status (action 69). If the note is invalid, returns null and the reason for a
    /// <see cref="FailureCode.BadRequest"/>.
    /// </summary>
    public static PeerStatus? ReadStatus(AuthorityNote note, out string? reason)
    {
        var fields = new LeadershipFields(note);
        var from = fields.From();
        var status = new PeerStatus(
            from.Node,
            from.Run,
            fields.Set(),
            fields.Name("node"),
            (int)fields.Number("role", 1, 3),
            (int)fields.Number("workers", max: int.MaxValue),
            fields.Has("promised") || fields.Has("admitted") ? ReadReport(fields) : null)
        { Release = fields.NameOrNull("release"), Uptime = fields.NumberOrNull("uptime") };
        reason = note.Action == 69 ? fields.Reason : $"action {note.Action} is not 69";
        return reason is null ? status : null;
    }

    private static VoterReply ReadVoterReply(LeadershipFields fields, ManagerRun from, VoterSetId set) => new(
        from,
        set,
        fields.Name("to"),
        fields.Number("n"),
        fields.Number("epoch"),
        fields.Has("refused") ? fields.Word("refused", LeadershipWords.Refusals) : VoterRefusal.None,
        fields.Number("promised"),
        fields.Name("incarnation"),
        fields.Table());

    private static WorkerReply ReadWorkerReply(LeadershipFields fields, ManagerRun from, VoterSetId set) => new(
        from,
        set,
        fields.Name("to"),
        fields.Number("n"),
        fields.Number("epoch"),
        fields.Word("verdict", LeadershipWords.Verdicts),
        fields.Number("fence"));

    private static LeadershipMessage? ReadOfVoters(LeadershipFields fields, ManagerRun from, VoterSetId set) =>
        fields.Word("kind", LeadershipWords.Kinds) switch
        {
            LeadershipWords.Confirm => new IncarnationMessage.Confirm(from, set, fields.Name("id")),
            LeadershipWords.Confirmed => new IncarnationMessage.Confirmed(from, set, fields.Name("id"), fields.Incarnation("known")),
            LeadershipWords.Readmit => new IncarnationMessage.Readmit(from, set, fields.Incarnation("new")),
            LeadershipWords.Readmitted => ReadReadmitted(fields, from, set),
            LeadershipWords.Ask => new VoterSetMessage.Ask(from, set),
            _ => fields.Voters(set) is { } voters ? new VoterSetMessage.Announcement(from, voters) : null,
        };

    private static LeadershipMessage ReadOfRegisters(LeadershipFields fields, ManagerRun from, VoterSetId set)
    {
        var kind = fields.Word("kind", LeadershipWords.RegisterKinds);
        var (seq, epoch) = (fields.Number("n"), fields.Number("epoch"));
        return kind switch
        {
            LeadershipWords.Read => new RegisterReplicaRequest.Read(from, set, seq, epoch, fields.NameOrNull("after")),
            LeadershipWords.Write => new RegisterReplicaRequest.Write(from, set, seq, epoch, fields.Name("to"), fields.Registers()),
            LeadershipWords.Settle => new RegisterReplicaRequest.Settle(from, set, seq, epoch, fields.Name("to")),
            LeadershipWords.Taken => new RegisterReplicaReply.Taken(from, set, fields.Name("to"), seq, epoch, fields.Number("promised")),
            _ => new RegisterReplicaReply.Page(
                from, set, fields.Name("to"), seq, epoch, fields.Number("whole"), fields.Flag("complete"), fields.Registers(), fields.Flag("more")),
        };
    }

    private static IncarnationMessage.Readmitted ReadReadmitted(LeadershipFields fields, ManagerRun from, VoterSetId set) => new(
        from,
        set,
        fields.Incarnation("new"),
        fields.Incarnation("known"),
        fields.Name("incarnation"),
        fields.Number("promised"),
        fields.Table(),
        fields.Time("longest", LeadershipLimits.MinLease, LeadershipLimits.MaxLease));

    private static VoterReport ReadReport(LeadershipFields fields) => new(
        fields.Number("promised"),
        fields.Flag("admitted"),
        fields.Time("silent", TimeSpan.Zero, LeadershipLimits.MaxLease),
        fields.Time("lease", TimeSpan.Zero, LeadershipLimits.MaxLease),
        fields.NameOrNull("holder"),
        fields.Number("epoch"));
}

/// <summary>
/// The list formats of actions 60-69 (PROTOCOL.md section 4.5). A table is <c>address=number:id,address=number:id</c>, and
/// voters are <c>address,address</c>. In addresses and ids, <c>% , =</c> are escaped as <c>%XX</c>. Split first, then
/// decode.
/// </summary>
internal static class LeadershipLists
{
    /// <summary>The maximum number of entries in a table.</summary>
    public const int MaxEntries = 16;

    /// <summary>The highest incarnation number. It leaves room to increment without overflow.</summary>
    public const int MaxIncarnation = 1_000_000_000;

    /// <summary>Writes a table. An empty table is an empty string.</summary>
    public static string Write(IncarnationTable table) =>
        string.Join(',', table.Entries.Select(entry => $"{Encode(entry.Key)}={entry.Value.Number.ToString(CultureInfo.InvariantCulture)}:{Encode(entry.Value.Id)}"));

    public static string Write(ImmutableArray<string> voters) => string.Join(',', voters.Select(Encode));

    /// <summary>Reads a table. Returns null if it is malformed, too long, or lists a voter twice.</summary>
    public static IncarnationTable? ReadTable(string text)
    {
        var table = IncarnationTable.Empty;
        if (text.Length == 0)
            return table;
        foreach (var entry in text.Split(',', MaxEntries + 1))
        {
            var equals = entry.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0
                || table.Entries.Length == MaxEntries
                || ReadName(entry[..equals]) is not { } voter
                || table.Find(voter) is not null
                || !TryReadIncarnation(entry[(equals + 1)..], ReadName, out var incarnation))
                return null;
            table = table.With(voter, incarnation);
        }

        return table;
    }

    /// <summary>Reads voters. Returns null if an address is invalid.</summary>
    public static ImmutableArray<string>? ReadVoters(string text)
    {
        var voters = ImmutableArray.CreateBuilder<string>();
        foreach (var part in text.Split(',', MaxEntries + 1))
        {
            if (ReadName(part) is not { } voter)
                return null;
            voters.Add(voter);
        }

        return voters.ToImmutable();
    }

    /// <summary>Reads <c>number:id</c>. <paramref name="readId"/> parses the id and returns null if it is invalid.</summary>
    public static bool TryReadIncarnation(string text, Func<string, string?> readId, out Incarnation incarnation)
    {
        incarnation = default;
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon < 0 || !TryReadNumber(text.AsSpan(0, colon), MaxIncarnation, out var number) || number < 1 || readId(text[(colon + 1)..]) is not { } id)
            return false;
        incarnation = new Incarnation((int)number, id);
        return true;
    }

    /// <summary>Reads a digits-only integer from 0 to <paramref name="max"/>.</summary>
    public static bool TryReadNumber(ReadOnlySpan<char> text, long max, out long number)
    {
        number = 0;
        return !text.ContainsAnyExceptInRange('0', '9')
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number)
            && number <= max;
    }

    /// <summary>Decodes a list item that must be a name (<see cref="CommandRequest.IsName"/>).</summary>
    public static string? ReadName(string text) => Decode(text) is { } name && CommandRequest.IsName(name) ? name : null;

    /// <summary>Escapes a list item.</summary>
    public static string Encode(string text) => text
        .Replace("%", "%25", StringComparison.Ordinal)
        .Replace(",", "%2C", StringComparison.Ordinal)
        .Replace("=", "%3D", StringComparison.Ordinal);

    /// <summary>Unescapes a list item. Returns null if it is malformed.</summary>
    public static string? Decode(string text)
    {
        if (!text.Contains('%', StringComparison.Ordinal))
            return text;
        var bytes = Encoding.UTF8.GetBytes(text);
        var length = 0;
        for (var at = 0; at < bytes.Length; at++)
        {
            if (bytes[at] != '%')
            {
                bytes[length++] = bytes[at];
                continue;
            }

            if (at + 2 >= bytes.Length || !char.IsAsciiHexDigit((char)bytes[at + 1]) || !char.IsAsciiHexDigit((char)bytes[at + 2]))
                return null;
            bytes[length++] = (byte)Convert.ToInt32(Encoding.ASCII.GetString(bytes, at + 1, 2), 16);
            at += 2;
        }

        return Utf8.IsValid(bytes.AsSpan(0, length)) ? Encoding.UTF8.GetString(bytes, 0, length) : null;
    }
}
