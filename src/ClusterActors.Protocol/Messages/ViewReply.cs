using System.Buffers;
using System.Globalization;
using System.Text.Json;

namespace ClusterActors.Protocol.Messages;

/// <summary>The servers that a manager knows: the successful reply to action 9 (PROTOCOL.md section 4).</summary>
/// <param name="Count">Number of servers. Parameter <c>count</c>.</param>
/// <param name="Authority">The leader's node id, if there is a leader. Parameter <c>authority</c>.</param>
/// <param name="Epoch">The leadership epoch, 0 before the first election. Parameter <c>epoch</c>.</param>
/// <param name="Manager">The node id of the replying manager. Parameter <c>manager</c>.</param>
/// <param name="Nodes">The servers. Parameter <c>nodes</c>, a JSON array.</param>
internal sealed record ViewReply(int Count, string? Authority, long Epoch, string Manager, IReadOnlyList<ServerView> Nodes)
{
    /// <summary>The host:port of the leader's cluster port, if there is a leader. Parameter <c>holder</c> (extension).</summary>
    public string? Holder { get; init; }

    /// <summary>Milliseconds since this manager learned of the leader. Parameter <c>since</c> (extension).</summary>
    public long? SinceMs { get; init; }

    /// <summary>Why there is no leader, in one sentence. Parameter <c>why</c> (extension).</summary>
    public string? Why { get; init; }

    /// <summary>The voters; empty if the manager does not report them. Parameter <c>voters</c> (extension), a JSON array.</summary>
    public IReadOnlyList<VoterView> Voters { get; init; } = [];

    /// <summary>
    /// The latest fleet events that this manager saw, oldest first; empty if none were requested or recorded.
    /// Parameter <c>events</c> (extension), a JSON array.
    /// </summary>
    public IReadOnlyList<FleetEvent> Events { get; init; } = [];

    /// <summary>Whether the server answers action 75, as only a manager does. Parameter <c>dataView</c> (extension), 1 or absent.</summary>
    public bool HasDataView { get; init; }

    /// <summary>The workers of the manager's previous run that have not reported since. Parameter <c>missing</c> (extension), a JSON array.</summary>
    internal IReadOnlyList<NamedServer> Missing { get; init; } = [];

    /// <summary>Converts this value to a reply.</summary>
    /// <param name="seq">The request id.</param>
    public Reply ToReply(string? seq = null) =>
        Reply.Done([.. ValuesBeforeNodes(), new("nodes", JsonArrays.Write(Nodes, ServerViewJson.Write))]) with { Seq = seq };

    /// <summary>Writes the reply without an intermediate string, which would take several MiB for a large fleet.</summary>
    /// <param name="writer">The destination.</param>
    /// <param name="seq">The request id.</param>
    public void Write(IBufferWriter<byte> writer, string? seq = null)
    {
        ArgumentNullException.ThrowIfNull(writer);
        MessageWriter.Write(writer, Reply.Done(ValuesBeforeNodes()) with { Seq = seq });
        writer.Write("&nodes="u8);
        JsonArrays.WriteValue(writer, Nodes, ServerViewJson.Write);
    }

    private List<Parameter> ValuesBeforeNodes()
    {
        List<Parameter> values = [new("count", Count.ToString(CultureInfo.InvariantCulture))];
        if (Authority is not null)
            values.Add(new("authority", Authority));
        values.Add(new("epoch", Epoch.ToString(CultureInfo.InvariantCulture)));
        values.Add(new("manager", Manager));
        if (Holder is not null)
            values.Add(new("holder", Holder));
        if (SinceMs is { } since)
            values.Add(new("since", since.ToString(CultureInfo.InvariantCulture)));
        if (Why is not null)
            values.Add(new("why", Why));
        if (HasDataView)
            values.Add(new("dataView", "1"));
        if (Voters.Count > 0)
            values.Add(new("voters", JsonArrays.Write(Voters, VoterViewJson.Write)));
        if (Events.Count > 0)
            values.Add(new("events", JsonArrays.Write(Events, FleetEventJson.Write)));
        if (Missing.Count > 0)
            values.Add(new("missing", JsonArrays.Write(Missing, NamedServer.Write)));
        return values;
    }

    /// <summary>Parses a reply to action 9.</summary>
    /// <param name="reply">A successful reply.</param>
    /// <param name="view">The view, on success.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryRead(Reply reply, out ViewReply? view, out string? reason)
    {
        ArgumentNullException.ThrowIfNull(reply);
        view = null;
        IReadOnlyList<ServerView> nodes = [];
        IReadOnlyList<VoterView> voters = [];
        IReadOnlyList<FleetEvent> events = [];
        IReadOnlyList<NamedServer> missing = [];
        var values = new ReplyReader(reply);
        var (count, epoch) = (values.Whole("count", 0, int.MaxValue), values.Whole("epoch", 0, long.MaxValue));
        var (manager, json) = (values.Text("manager"), values.Text("nodes"));
        var (since, holder) = (values.OptionalInteger("since", 0, long.MaxValue), reply.Find("holder"));
        reason = values.Reason ?? JsonArrays.TryRead("nodes", json, ServerViewJson.Read, out nodes);
        if (reason is null && holder is not null && !ClusterAddress.IsValid(holder))
            reason = $"holder {Wording.Quote(holder)} must be {ClusterAddress.Form}";
        if (reason is null && reply.Find("voters") is { } ballots)
            reason = JsonArrays.TryRead("voters", ballots, VoterViewJson.Read, out voters, VoterView.MaxVoters);
        if (reason is null && reply.Find("events") is { } happened)
            reason = JsonArrays.TryRead("events", happened, FleetEventJson.Read, out events, FleetEvent.MaxEvents);
        if (reason is null && reply.Find("missing") is { } absent)
            reason = JsonArrays.TryRead("missing", absent, NamedServer.Read, out missing);
        if (reason is null)
        {
            view = new ViewReply((int)count, reply.Find("authority"), epoch, manager, nodes)
            {
                Holder = holder,
                SinceMs = since,
                Why = reply.Find("why"),
                HasDataView = reply.Find("dataView") == "1",
                Voters = voters,
                Events = events,
                Missing = missing,
            };
        }

        return reason is null;
    }
}

/// <summary>A node id with the host:port of its cluster port: an element of <c>missing</c> (PROTOCOL.md section 4.3).</summary>
internal sealed record NamedServer(string Node, string Address)
{
    public static void Write(Utf8JsonWriter json, NamedServer server)
    {
        json.WriteString("node"u8, server.Node);
        json.WriteString("address"u8, server.Address);
    }

    public static NamedServer Read(JsonObjectReader members) => new(members.Name("node"), members.Address("address"));
}

/// <summary>Action 9: requests a manager's list of servers (PROTOCOL.md section 4). The reply is <see cref="ViewReply"/>.</summary>
internal sealed record ViewRequest : Message
{
    /// <summary>
    /// The number of recent events to return, up to <see cref="FleetEvent.MaxEvents"/>. Parameter <c>events</c> (extension).
    /// </summary>
    public int Events { get; init; }
}

/// <summary>
/// A manager's view of a voter: an element of <c>voters</c> in the reply to action 9 (PROTOCOL.md section 4.3).
/// Values that were not reported are <see langword="null"/>.
/// </summary>
/// <param name="Address">The host:port of its cluster port, which identifies a voter.</param>
internal sealed record VoterView(string Address)
{
    /// <summary>The maximum number of voters in a view. It exceeds the size of a voter set, because old and new sets may overlap.</summary>
    public const int MaxVoters = 16;

    /// <summary>Its node id.</summary>
    public string? Node { get; init; }

    /// <summary>1 worker, 2 manager, 3 both. A manager-only server sends no reports and appears in no other list.</summary>
    public int? Role { get; init; }

    /// <summary>The version of its program.</summary>
    public string? Release { get; init; }

    /// <summary>Milliseconds since its process started.</summary>
    public long? Uptime { get; init; }

    /// <summary>The URL of its dashboard, if other machines of the fleet can reach it.</summary>
    public string? Dashboard { get; init; }

    /// <summary>CPU of the whole machine, percent, 0-100. Only a dedicated manager has this and the other figures of its load.</summary>
    public double? CpuUsage { get; init; }

    /// <summary>CPU of its process in percent of the whole machine, 0-100.</summary>
    public double? ProcessCpuUsage { get; init; }

    /// <summary>The memory of its machine, or the limit of its container, in bytes.</summary>
    public long? MemoryTotal { get; init; }

    /// <summary>Memory in use of <see cref="MemoryTotal"/>, in bytes.</summary>
    public long? MemoryUsed { get; init; }

    /// <summary>The working set of its process in bytes.</summary>
    public long? ProcessMemory { get; init; }

    /// <summary>Whether the manager currently has a link to the voter.</summary>
    public bool Linked { get; init; }

    /// <summary>Milliseconds since it last reported its state.</summary>
    public long? Seen { get; init; }

    /// <summary>The highest epoch that it has promised.</summary>
    public long? Promised { get; init; }

    /// <summary>Whether its vote counts. With new or lost state, it does not count until every other voter has confirmed it.</summary>
    public bool? Admitted { get; init; }

    /// <summary>Milliseconds until it may vote after a recent start; 0 if it may vote now.</summary>
    public long? Silent { get; init; }

    /// <summary>Milliseconds until its lease to <see cref="Holder"/> expires; 0 if there is no lease.</summary>
    public long? Lease { get; init; }

    /// <summary>The address of the server that has its lease.</summary>
    public string? Holder { get; init; }

    /// <summary>The epoch of the latest leader that it knows.</summary>
    public long? Epoch { get; init; }
}

/// <summary>A <see cref="VoterView"/> as an element of <c>voters</c> (PROTOCOL.md section 4.3).</summary>
internal static class VoterViewJson
{
    public static void Write(Utf8JsonWriter json, VoterView voter)
    {
        json.WriteString("address"u8, voter.Address);
        json.WriteIfAny("node"u8, voter.Node);
        json.WriteIfAny("role"u8, voter.Role);
        json.WriteBoolean("linked"u8, voter.Linked);
        json.WriteIfAny("seen"u8, voter.Seen);
        json.WriteIfAny("promised"u8, voter.Promised);
        if (voter.Admitted is { } admitted)
            json.WriteBoolean("admitted"u8, admitted);
        json.WriteIfAny("silent"u8, voter.Silent);
        json.WriteIfAny("lease"u8, voter.Lease);
        json.WriteIfAny("holder"u8, voter.Holder);
        json.WriteIfAny("epoch"u8, voter.Epoch);
        json.WriteIfAny("release"u8, voter.Release);
        json.WriteIfAny("uptime"u8, voter.Uptime);
        json.WriteIfAny("dashboard"u8, voter.Dashboard);
        if (voter.CpuUsage is { } cpu)
            json.WriteNumber("cpuUsage"u8, cpu);
        if (voter.ProcessCpuUsage is { } processCpu)
            json.WriteNumber("processCpuUsage"u8, processCpu);
        json.WriteIfAny("memoryTotal"u8, voter.MemoryTotal);
        json.WriteIfAny("memoryUsed"u8, voter.MemoryUsed);
        json.WriteIfAny("processMemory"u8, voter.ProcessMemory);
    }

    public static VoterView Read(JsonObjectReader members) => new(members.Address("address"))
    {
        Node = members.NameIfAny("node"),
        Role = (int?)members.OptionalInteger("role", 3),
        Release = members.TextIfAny("release"),
        Uptime = members.OptionalInteger("uptime", long.MaxValue),
        Dashboard = members.TextIfAny("dashboard"),
        CpuUsage = members.Number("cpuUsage"),
        ProcessCpuUsage = members.Number("processCpuUsage"),
        MemoryTotal = members.OptionalInteger("memoryTotal", long.MaxValue),
        MemoryUsed = members.OptionalInteger("memoryUsed", long.MaxValue),
        ProcessMemory = members.OptionalInteger("processMemory", long.MaxValue),
        Linked = members.FlagIfAny("linked") ?? false,
        Seen = members.OptionalInteger("seen", long.MaxValue),
        Promised = members.OptionalInteger("promised", long.MaxValue),
        Admitted = members.FlagIfAny("admitted"),
        Silent = members.OptionalInteger("silent", long.MaxValue),
        Lease = members.OptionalInteger("lease", long.MaxValue),
        Holder = members.AddressIfAny("holder"),
        Epoch = members.OptionalInteger("epoch", long.MaxValue),
    };
}
