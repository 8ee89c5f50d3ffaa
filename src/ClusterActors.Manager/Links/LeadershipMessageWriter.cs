using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Core.Configuration;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>Serializes leadership messages as notes (actions 60-69 and 49, PROTOCOL.md sections 4.5 and 4.8).</summary>
internal static class LeadershipMessageWriter
{
    /// <summary>Writes a message as action 60-68 or 49.</summary>
    /// <exception cref="ArgumentException">The message is a <see cref="WorkerRequest.Command"/>, which is sent as the
    /// command itself.</exception>
    public static AuthorityNote Write(LeadershipMessage message) => message switch
    {
        VoterRequest.PreVote ask => Note(60, ask, Number("n", ask.Seq), Number("epoch", ask.Epoch), Number("released", ask.Released)),
        VoterRequest.Vote ask => Note(61, ask, Number("n", ask.Seq), Number("epoch", ask.Epoch), Number("released", ask.Released)),
        VoterRequest.Renew renew => Note(62, renew, Number("n", renew.Seq), Number("epoch", renew.Epoch)),
        VoterRequest.GetPromised ask => Note(63, ask, Number("n", ask.Seq)),
        VoterReply reply => Write(reply),
        Transfer transfer => Note(65, transfer, Number("epoch", transfer.Epoch)),
        WorkerRequest.Claim claim => Note(66, claim, Number("n", claim.Seq), Number("epoch", claim.Epoch)),
        WorkerReply reply => Write(reply),
        IncarnationMessage.Confirm confirm => OfVoters(LeadershipKeywords.Confirm, confirm, Text("id", confirm.Id)),
        IncarnationMessage.Confirmed confirmed => OfVoters(
            LeadershipKeywords.Confirmed, confirmed, Text("id", confirmed.Id), Incarnation("known", confirmed.Known),
            confirmed.IsFresh ? Number("fresh", 1) : null),
        IncarnationMessage.Readmit readmit => OfVoters(LeadershipKeywords.Readmit, readmit, Incarnation("new", readmit.New)),
        IncarnationMessage.Readmitted readmitted => Write(readmitted),
        VoterSetMessage.Ask ask => OfVoters(LeadershipKeywords.Ask, ask),
        VoterSetMessage.Announcement announcement => OfVoters(
            LeadershipKeywords.Announced,
            announcement,
            Text("voters", LeadershipLists.Write(announcement.Voters.Voters)),
            Time("lease", announcement.Voters.Lease)),
        RegisterReplicaRequest.Read read => OfRegisters(
            LeadershipKeywords.Read, read, Number("n", read.Seq), Number("epoch", read.Epoch), read.After is { } after ? Text("after", after) : null),
        RegisterReplicaRequest.Write write => OfRegisters(
            LeadershipKeywords.Write,
            write,
            Number("n", write.Seq),
            Text("to", write.Run),
            Number("epoch", write.Epoch),
            Text("registers", RegisterLists.Write(write.Registers))),
        RegisterReplicaRequest.Settle settle => OfRegisters(
            LeadershipKeywords.Settle, settle, Number("n", settle.Seq), Text("to", settle.Run), Number("epoch", settle.Epoch)),
        RegisterReplicaReply.Page page => Write(page),
        RegisterReplicaReply.Acknowledged taken => OfRegisters(
            LeadershipKeywords.Acknowledged,
            taken,
            Number("n", taken.Seq),
            Text("to", taken.Run),
            Number("epoch", taken.Epoch),
            Number("promised", taken.Promised)),
        WorkerRequest.Command => throw new ArgumentException("A command cannot be written as a note.", nameof(message)),
    };

    /// <summary>Writes a node's status as action 69.</summary>
    public static AuthorityNote Write(PeerStatus status) => Note(
        69,
        new ManagerRun(status.Address, status.Run),
        status.Set,
        [
            Text("node", status.Node),
            Number("role", status.Role),
            Number("workers", status.Workers),
            .. status.Voter is { } voter ? Values(voter) : [],
            .. status is { Release: { } release, Uptime: { } uptime } ? [Text("release", release), Number("uptime", uptime)] : Array.Empty<Parameter>(),
            .. status.Dashboard is { } dashboard ? [Text("dashboard", dashboard)] : Array.Empty<Parameter>(),
            .. status.Database is { } database ? [Text("database", database)] : Array.Empty<Parameter>(),
            .. status.NextDatabase is { } next ? [Text("nextDatabase", next)] : Array.Empty<Parameter>(),
            status.Lease is { } lease ? Time("configuredLease", lease) : null,
            status.Host == HostState.Unknown ? null : Text("hosting", status.Host == HostState.Serving ? "serving" : "locked-out"),
            .. status.Load is { } load ? Values(load) : [],
        ]);

    private static AuthorityNote Write(VoterReply reply) => Note(
        64,
        reply,
        Number("n", reply.Seq),
        Text("to", reply.Run),
        Number("epoch", reply.Epoch),
        reply.Granted ? null : Text("refused", LeadershipKeywords.For(LeadershipKeywords.Refusals, reply.Refusal)),
        Number("promised", reply.Promised),
        Text("incarnation", reply.Incarnation),
        Text("table", LeadershipLists.Write(reply.Table)));

    private static AuthorityNote Write(WorkerReply reply) => Note(
        67,
        reply,
        Number("n", reply.Seq),
        Text("to", reply.Run),
        Number("epoch", reply.Epoch),
        Text("verdict", LeadershipKeywords.For(LeadershipKeywords.Verdicts, reply.Verdict)),
        Number("fence", reply.Fence));

    private static AuthorityNote Write(IncarnationMessage.Readmitted readmitted) => OfVoters(
        LeadershipKeywords.Readmitted,
        readmitted,
        Incarnation("new", readmitted.New),
        Incarnation("known", readmitted.Known),
        Text("incarnation", readmitted.Incarnation),
        Number("promised", readmitted.Promised),
        Text("table", LeadershipLists.Write(readmitted.Table)),
        Time("longest", readmitted.LongestLease));

    private static AuthorityNote Write(RegisterReplicaReply.Page page) => OfRegisters(
        LeadershipKeywords.Page,
        page,
        Number("n", page.Seq),
        Text("to", page.Run),
        Number("epoch", page.Epoch),
        Number("whole", page.Whole),
        Number("complete", page.IsWhole ? 1 : 0),
        Number("more", page.More ? 1 : 0),
        Text("registers", RegisterLists.Write(page.Registers)));

    private static Parameter?[] Values(VoterReport voter) =>
    [
        Number("promised", voter.Promised),
        Number("admitted", voter.Admitted ? 1 : 0),
        Time("silent", ClampRemaining(voter.Silent)),
        Time("lease", ClampRemaining(voter.Lease)),
        voter.Leader is { } leader ? Text("holder", leader) : null,
        Number("epoch", voter.Epoch),
    ];

    private static Parameter?[] Values(ManagerLoad load) =>
    [
        Percent("cpuUsage", load.CpuUsage),
        Percent("processCpuUsage", load.ProcessCpuUsage),
        Bytes("memoryTotal", load.MemoryTotal),
        Bytes("memoryUsed", load.MemoryUsed),
        Bytes("processMemory", load.ProcessMemory),
    ];

    private static AuthorityNote OfVoters(string kind, LeadershipMessage message, params ReadOnlySpan<Parameter?> values) =>
        Note(68, message, [Text("kind", kind), .. values]);

    private static AuthorityNote OfRegisters(string kind, LeadershipMessage message, params ReadOnlySpan<Parameter?> values) =>
        Note(AuthorityNote.RegisterAction, message, [Text("kind", kind), .. values]);

    private static AuthorityNote Note(int action, LeadershipMessage message, params ReadOnlySpan<Parameter?> values) =>
        Note(action, message.From, message.Set, values);

    private static AuthorityNote Note(int action, ManagerRun from, VoterSetId set, ReadOnlySpan<Parameter?> values)
    {
        List<Parameter> all =
        [
            Text("from", from.Node),
            Text("run", from.Run),
            Text("set", string.Create(CultureInfo.InvariantCulture, $"{set.Version}:{set.Hash}")),
        ];
        foreach (var value in values)
        {
            if (value is { } present)
                all.Add(present);
        }

        return new AuthorityNote(action) { Values = all };
    }

    private static Parameter Text(string name, string value) => new(name, value);

    private static Parameter Number(string name, long value) => new(name, value.ToString(CultureInfo.InvariantCulture));

    private static Parameter? Number(string name, long? value) => value is { } number ? Number(name, number) : null;

    // A figure that is out of range is omitted, because the peer would refuse the whole status.
    private static Parameter? Percent(string name, double? value) =>
        value is >= 0 and <= 100 ? Text(name, value.Value.ToString("0.##", CultureInfo.InvariantCulture)) : null;

    private static Parameter? Bytes(string name, long? value) => value is >= 0 and <= LeadershipFields.MaxNumber ? Number(name, value) : null;

    private static Parameter Incarnation(string name, Incarnation value) =>
        Text(name, string.Create(CultureInfo.InvariantCulture, $"{value.Number}:{value.Id}"));

    // Round up, so that a remaining time is zero only when it has expired and a silent period is never shortened.
    private static Parameter Time(string name, TimeSpan value) => Number(name, (long)Math.Ceiling(value.TotalMilliseconds));

    private static TimeSpan ClampRemaining(TimeSpan time) =>
        TimeSpan.FromTicks(Math.Clamp(time.Ticks, 0, LeadershipLimits.MaxLease.Ticks));
}

/// <summary>The keywords of actions 49 and 60-69 (PROTOCOL.md sections 4.8 and 4.5) and their meanings.</summary>
internal static class LeadershipKeywords
{
    public const string Confirm = "confirm";
    public const string Confirmed = "confirmed";
    public const string Readmit = "readmit";
    public const string Readmitted = "readmitted";
    public const string Ask = "ask";
    public const string Announced = "told";
    public const string Read = "read";
    public const string Write = "write";
    public const string Settle = "settle";
    public const string Page = "page";
    public const string Acknowledged = "taken";

    /// <summary>Parameter <c>kind</c> of action 68.</summary>
    public static readonly ImmutableArray<(string Word, string Meaning)> Kinds =
        [.. new[] { Confirm, Confirmed, Readmit, Readmitted, Ask, Announced }.Select(kind => (kind, kind))];

    /// <summary>Parameter <c>kind</c> of action 49.</summary>
    public static readonly ImmutableArray<(string Word, string Meaning)> RegisterKinds =
        [.. new[] { Read, Write, Settle, Page, Acknowledged }.Select(kind => (kind, kind))];

    /// <summary>Parameter <c>refused</c> of action 64. It is omitted if the request is granted.</summary>
    public static readonly ImmutableArray<(string Word, VoterRefusal Meaning)> Refusals =
    [
        ("not-admitted", VoterRefusal.NotAdmitted),
        ("silent", VoterRefusal.Silent),
        ("promised", VoterRefusal.Promised),
        ("leased", VoterRefusal.Leased),
        ("other-voters", VoterRefusal.OtherVoters),
    ];

    /// <summary>Parameter <c>verdict</c> of action 67.</summary>
    public static readonly ImmutableArray<(string Word, FenceVerdict Meaning)> Verdicts =
    [
        ("accepted", FenceVerdict.Accepted),
        ("stale", FenceVerdict.Stale),
        ("another-holder", FenceVerdict.AnotherLeader),
        ("unknown", FenceVerdict.Unknown),
    ];

    /// <summary>The word for a meaning.</summary>
    public static string For<T>(ImmutableArray<(string Word, T Meaning)> words, T meaning) =>
        words.First(pair => EqualityComparer<T>.Default.Equals(pair.Meaning, meaning)).Word;
}
