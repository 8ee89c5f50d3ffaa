using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Core;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Registry;

/// <summary>Explains an allocation, server by server.</summary>
internal static class AllocationExplanation
{
    /// <summary>Returns one candidate per server, ordered by node id, from the state before the allocation.</summary>
    public static ImmutableArray<AllocationCandidate> Of(ManagerState state, string? key, Choice? choice, TimeSpan now) =>
    [
        .. state.Registry.Servers
            .OrderBy(server => server.Node, StringComparer.Ordinal)
            .Select(server => Candidate(server, state, key, choice, now)),
    ];

    public static string ExplainChoice(Choice choice, ManagerSettings settings) => choice switch
    {
        { Reason: ChoiceReason.OnlyOne } => "chosen: the only one with room",
        { Reason: ChoiceReason.Trial } => "chosen: to test whether clients can reach it again",
        { Reason: ChoiceReason.Origin } => "chosen: it serves the requested data",
        { Reason: ChoiceReason.LastResort } => "chosen: it is not ready, but no other worker has room",
        { Reason: ChoiceReason.Key } => "chosen: first with room in the order of this key",
        { Reason: ChoiceReason.Load, Other: { } other } => Invariant(
            $"chosen: lowest load of two picked ({choice.Chosen.Load(settings):0.00##} against {other.Load(settings):0.00##})"),
        { Reason: ChoiceReason.Cpu, Other: { } other } => Invariant(
            $"chosen: lowest CPU of two picked with equal load ({choice.Chosen.Report.CpuUsage:0.##} % against {other.Report.CpuUsage:0.##} %)"),
        _ => "chosen: at random from two picked with equal load and CPU",
    };

    private static AllocationCandidate Candidate(
        ServerEntry server, ManagerState state, string? key, Choice? choice, TimeSpan now)
    {
        var standing = server.Judge(state.Settings, now);
        var chosen = server.Node == choice?.Chosen.Node;
        return new(
            server.Node,
            standing.ToState(),
            server.Load(state.Settings),
            server.Report.CpuUsage,
            server.Leases.Count,
            chosen,
            choice is not null && choice.Avoided.Contains(server.Node) && !chosen
                ? "skipped: this client could not reach it"
                : choice is not null && (chosen || standing == Eligibility.Eligible)
                ? WhyEligible(server, state, key, choice, now)
                : EligibilityReason.Of(server, state.Settings, now));
    }

    private static string WhyEligible(ServerEntry server, ManagerState state, string? key, Choice choice, TimeSpan now)
    {
        var settings = state.Settings;
        if (choice.Reason == ChoiceReason.Origin)
            return server.Node == choice.Chosen.Node ? ExplainChoice(choice, settings) : "does not serve the requested data";
        if (server.Node == choice.Chosen.Node)
            return key is null || choice.Reason is ChoiceReason.Trial or ChoiceReason.LastResort
                ? ExplainChoice(choice, settings)
                : ExplainKeyChoice(server, state, key, now);
        if (key is not null)
            return "further down in the order of this key";
        if (server.Node != choice.Other?.Node)
            return "not picked by the draw";
        return choice.Reason switch
        {
            ChoiceReason.Load => Invariant(
                $"picked, but its load is higher ({server.Load(settings):0.00##} against {choice.Chosen.Load(settings):0.00##})"),
            ChoiceReason.Cpu => Invariant(
                $"picked, but its CPU is higher ({server.Report.CpuUsage:0.##} % against {choice.Chosen.Report.CpuUsage:0.##} %)"),
            _ => "picked, but lost the tie-break",
        };
    }

    /// <summary>Mentions full workers that rank higher for the key. Otherwise the move would look like lost affinity.</summary>
    private static string ExplainKeyChoice(ServerEntry chosen, ManagerState state, string key, TimeSpan now)
    {
        var hash = Rendezvous.Hash(key);
        var score = Rendezvous.Score(hash, chosen.Hash);
        var before = state.Registry.Servers.Count(server =>
            server.Judge(state.Settings, now) == Eligibility.Full && Rendezvous.Score(hash, server.Hash) > score);
        return before == 0
            ? "chosen: first in the order of this key"
            : Invariant($"chosen: next in the order of this key, {before} before it full");
    }

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
