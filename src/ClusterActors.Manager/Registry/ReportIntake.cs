using System.Buffers;
using System.Globalization;
using ClusterActors.Core;
using ClusterActors.Gateway;
using static ClusterActors.Manager.Registry.ManagerEvents;

namespace ClusterActors.Manager.Registry;

/// <summary>Applies a report to the registry.</summary>
/// <remarks>
/// The link that reported last owns the entry. A duplicate node id never closes a link, because a reconnecting server has two
/// links for a while. Servers that share a node id are distinguished by their run ids (<see cref="DuplicateServers"/>). Without run
/// ids, a duplicate is detected only when an older link is still alive and takes the id back.
/// </remarks>
internal static class ReportIntake
{
    /// <summary>The maximum length of a node id, in UTF-16 code units.</summary>
    public const int MaxNodeLength = 128;

    /// <summary>The minimum interval between repeats of a warning.</summary>
    public static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private static readonly SearchValues<char> ControlCharacters = SearchValues.Create(
        [.. Enumerable.Range(0, 0x100).Select(code => (char)code).Where(char.IsControl)]);

    /// <summary>Returns the next state and a receipt, or the same state and a refusal.</summary>
    public static (ManagerState State, IReportReceipt Receipt) Take(ManagerState state, ServerReported message, TimeSpan now)
    {
        var link = message.Server.Link;
        var node = NodeOf(message);
        if (node.Length > MaxNodeLength || node.AsSpan().ContainsAny(ControlCharacters))
            return (state, new ReportRefused(link, "bad-request",
                $"a node id has at most {MaxNodeLength} characters and no control characters"));

        var isBound = state.Registry.NodeOf(link) == node;
        var next = isBound ? state : Rename(SilentServers.Remove(state, link), link, node, now);
        var known = next.Registry.Find(node);
        if (known is null)
            next = Housekeeping.EvictIfFull(next, now);
        if (known is null && next.Registry.Count >= next.Settings.MaxServers)
            return RefuseAsFull(state, node, link, now);

        if (DuplicateServers.Judge(next, known, message, now) is { } namesake)
            return namesake;
        next = NoteOwner(next, known, message, now, out var contestLoggedAt);
        var isOnTime = known is { Presence: Presence.Linked } && known.Silence(now) <= next.Settings.LateAfter(known.Server.Kind);
        var entry = (known ?? Create(next, node, message, now)) with
        {
            OnTimeSince = isOnTime ? known!.OnTimeSince : now,
            Server = message.Server,
            Report = message.Report.Events.Count == 0 ? message.Report : message.Report with { Events = [] },
            ReportedAt = now,
            Presence = Presence.Linked,
            DisconnectReason = "",
            ContestLoggedAt = contestLoggedAt,
        };
        if (message.Report.Leases.Count > 0)
            entry = entry with { Leases = entry.Leases.Except(message.Report.Leases) };
        (next, entry) = ClaimWatch.Take(next, known, entry, now);
        if (!isBound)
            next = next with { Registry = next.Registry.Bind(link, node) };
        next = ReportedEvents.Note(next, node, known?.Report, message.Report);
        (entry, var receipt) = DuplicateServers.CreateReceipt(entry, now);
        return (next.Put(entry, now), receipt);
    }

    /// <summary>The reported node id; address and port for a server that reports none (PROTOCOL.md section 5).</summary>
    public static string NodeOf(ServerReported message) => string.IsNullOrEmpty(message.Report.Node)
        ? string.Create(CultureInfo.InvariantCulture, $"{message.Server.Ip}:{message.Report.Port}")
        : message.Report.Node;

    private static ServerEntry Create(ManagerState state, string node, ServerReported message, TimeSpan now) => new()
    {
        Node = node,
        Hash = Rendezvous.Hash(node),
        Membership = state.Members.GetValueOrDefault(node) ?? Membership.None,
        Server = message.Server,
        Report = message.Report,
        ReportedAt = now,
    };

    /// <summary>When a link reports a new node id, marks the server under the old id as having left.</summary>
    private static ManagerState Rename(ManagerState state, LinkId link, string node, TimeSpan now)
    {
        if (state.Registry.NodeOf(link) is not { } before)
            return state;
        return state.Registry.Find(before) is { Presence: Presence.Linked } entry && entry.Server.Link == link
            ? state.Put(entry with { Presence = Presence.Left, DisconnectedSince = now, DisconnectReason = $"reports as {node} now" }, now)
            : state;
    }

    private static (ManagerState State, IReportReceipt Receipt) RefuseAsFull(
        ManagerState state, string node, LinkId link, TimeSpan now)
    {
        var receipt = new ReportRefused(link, "no-capacity",
            $"the registry is full: it holds {state.Settings.MaxServers} servers");
        return IsDue(state.FullLoggedAt, now)
            ? ((state with { FullLoggedAt = now }).Note(new ManagerNotice.RegistryFull(node, link)), receipt)
            : (state, receipt);
    }

    private static ManagerState NoteOwner(
        ManagerState state, ServerEntry? known, ServerReported message, TimeSpan now, out TimeSpan? contestLoggedAt)
    {
        var link = message.Server.Link;
        contestLoggedAt = known?.ContestLoggedAt;
        if (known is not { Presence: Presence.Linked } || known.Server.Link == link)
            return state;
        var before = known.Server.Link;
        if (state.Registry.NodeOf(link) != known.Node)
            return state.Note(new ManagerNotice.TakenOver(known.Node, link, before));

        // After a pause, a manager reads the waiting reports of a server's old and new link in any order.
        var isSameServer = message.Report.Run is { } run && run == known.Report.Run;
        if (isSameServer || !IsDue(contestLoggedAt, now))
            return state;
        contestLoggedAt = now;
        return state.Note(new ManagerNotice.Contested(known.Node, link, before));
    }

    private static bool IsDue(TimeSpan? loggedAt, TimeSpan now) => loggedAt is not { } at || now - at >= WarningInterval;
}
