using ClusterActors.Core.Configuration;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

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
            68 => ReadVoterMessage(fields, from, set),
            AuthorityNote.RegisterAction => ReadRegisterMessage(fields, from, set),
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
        {
            Release = fields.NameOrNull("release"),
            Uptime = fields.NumberOrNull("uptime"),
            Dashboard = fields.NameOrNull("dashboard"),
            Database = fields.NameOrNull("database"),
            NextDatabase = fields.NameOrNull("nextDatabase"),
            Host = fields.NameOrNull("hosting") switch
            {
                "serving" => HostState.Serving,
                "locked-out" => HostState.LockedOut,
                _ => HostState.Unknown,
            },
            Lease = fields.Has("configuredLease") ? fields.Time("configuredLease", LeadershipLimits.MinLease, LeadershipLimits.MaxLease) : null,
            Load = ReadLoad(fields),
        };
        reason = note.Action == 69 ? fields.Reason : $"action {note.Action} is not 69";
        return reason is null ? status : null;
    }

    private static VoterReply ReadVoterReply(LeadershipFields fields, ManagerRun from, VoterSetId set) => new(
        from,
        set,
        fields.Name("to"),
        fields.Number("n"),
        fields.Number("epoch"),
        fields.Has("refused") ? fields.Word("refused", LeadershipKeywords.Refusals) : VoterRefusal.None,
        fields.Number("promised"),
        fields.Name("incarnation"),
        fields.Table());

    private static WorkerReply ReadWorkerReply(LeadershipFields fields, ManagerRun from, VoterSetId set) => new(
        from,
        set,
        fields.Name("to"),
        fields.Number("n"),
        fields.Number("epoch"),
        fields.Word("verdict", LeadershipKeywords.Verdicts),
        fields.Number("fence"));

    private static LeadershipMessage? ReadVoterMessage(LeadershipFields fields, ManagerRun from, VoterSetId set) =>
        fields.Word("kind", LeadershipKeywords.Kinds) switch
        {
            LeadershipKeywords.Confirm => new IncarnationMessage.Confirm(from, set, fields.Name("id")),
            LeadershipKeywords.Confirmed => new IncarnationMessage.Confirmed(from, set, fields.Name("id"), fields.Incarnation("known"))
            {
                IsFresh = fields.Has("fresh") && fields.Flag("fresh"),
            },
            LeadershipKeywords.Readmit => new IncarnationMessage.Readmit(from, set, fields.Incarnation("new")),
            LeadershipKeywords.Readmitted => ReadReadmitted(fields, from, set),
            LeadershipKeywords.Ask => new VoterSetMessage.Ask(from, set),
            _ => fields.Voters(set) is { } voters ? new VoterSetMessage.Announcement(from, voters) : null,
        };

    private static LeadershipMessage ReadRegisterMessage(LeadershipFields fields, ManagerRun from, VoterSetId set)
    {
        var kind = fields.Word("kind", LeadershipKeywords.RegisterKinds);
        var (seq, epoch) = (fields.Number("n"), fields.Number("epoch"));
        return kind switch
        {
            LeadershipKeywords.Read => new RegisterReplicaRequest.Read(from, set, seq, epoch, fields.NameOrNull("after")),
            LeadershipKeywords.Write => new RegisterReplicaRequest.Write(from, set, seq, epoch, fields.Name("to"), fields.Registers()),
            LeadershipKeywords.Settle => new RegisterReplicaRequest.Settle(from, set, seq, epoch, fields.Name("to")),
            LeadershipKeywords.Acknowledged => new RegisterReplicaReply.Acknowledged(from, set, fields.Name("to"), seq, epoch, fields.Number("promised")),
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

    private static ManagerLoad? ReadLoad(LeadershipFields fields)
    {
        var load = new ManagerLoad(
            fields.PercentOrNull("cpuUsage"),
            fields.PercentOrNull("processCpuUsage"),
            fields.NumberOrNull("memoryTotal"),
            fields.NumberOrNull("memoryUsed"),
            fields.NumberOrNull("processMemory"));
        return load is (null, null, null, null, null) ? null : load;
    }

    private static VoterReport ReadReport(LeadershipFields fields) => new(
        fields.Number("promised"),
        fields.Flag("admitted"),
        fields.Time("silent", TimeSpan.Zero, LeadershipLimits.MaxLease),
        fields.Time("lease", TimeSpan.Zero, LeadershipLimits.MaxLease),
        fields.NameOrNull("holder"),
        fields.Number("epoch"));
}
