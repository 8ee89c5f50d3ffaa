using System.Text.RegularExpressions;
using Akka.Cluster.SBR;
using Akka.Event;

namespace ClusterActors.Membership;

/// <summary>Puts what Akka logs during a normal start, stop or crash into the words of the manual. Pure.</summary>
/// <remarks>A text that a new version of Akka changes is logged as it is.</remarks>
internal static partial class AkkaWording
{
    /// <summary>Whether a line describes only Akka's own steps, or repeats a line of the <see cref="MembershipActor"/>.</summary>
    /// <remarks>The split brain resolver has a "leader" that is not the fleet's, and it logs its decisions as warnings.</remarks>
    public static bool IsRedundant(LogEvent line) => line switch
    {
        Info => line.LogClass?.Namespace == typeof(SplitBrainResolverProvider).Namespace || RemotingStep().IsMatch(TextOf(line)),
        Warning => TextOf(line).Contains("Marking node(s) as UNREACHABLE", StringComparison.Ordinal) || MovedShards().IsMatch(TextOf(line)),
        _ => false,
    };

    /// <summary>Rewords a warning of Akka.Remote.</summary>
    public static string OfRemoting(string text)
    {
        if (Gated().Match(text) is { Success: true } gated)
            return $"Cannot connect to the member at {gated.Groups["address"]}: {gated.Groups["reason"]}";
        return Quarantined().Match(text) is { Success: true } quarantined
            ? $"Messages from the member at {quarantined.Groups["address"]} are no longer accepted. It can join again as a new member"
            : text;
    }

    /// <summary>Describes a line of an endpoint about a message that it has dropped, or a queue that grows; null for a line about its connection.</summary>
    /// <returns>The text with the cause, and a kind that is the same for all messages of that type and cause.</returns>
    public static (string Kind, string Text)? OfDrop(LogEvent line)
    {
        var text = TextOf(line);
        if (line is not (Warning or Error) || !Dropped().IsMatch(text))
            return null;
        var cause = line.Cause?.GetBaseException().Message ?? "";
        var said = Transient().Replace(text, "").Trim();
        var details = said.Contains(cause, StringComparison.Ordinal) ? said : $"{said} {cause}".Trim();

        // Paths, sizes and counts differ from message to message.
        var kind = Varying().Replace(said.Length > 0 ? said.Split(". ")[0] : cause, "");
        return (kind, text.Contains("buffered messages", StringComparison.Ordinal) ? text : $"Akka.Remote dropped a message: {details}");
    }

    /// <summary>Rewords one of the <see cref="PassingWarnings"/> that has not lasted.</summary>
    public static string OfPassing(string text) =>
        text.StartsWith("rooms: ", StringComparison.Ordinal) ? "Some calls to rooms are waiting, because their shards are being placed or moved" : text;

    private static string TextOf(LogEvent line) => line.Message?.ToString() ?? "";

    [GeneratedRegex(@"^(Shutting down remote daemon|Remote daemon shut down|Remoting shut down|Quarantined address \[)")]
    private static partial Regex RemotingStep();

    [GeneratedRegex(@"\(association remains live\)|^Dropping message \[|buffered messages in EndpointWriter")]
    private static partial Regex Dropped();

    [GeneratedRegex(@" ?Transient [\w ]+ \(association remains live\)\.?")]
    private static partial Regex Transient();

    [GeneratedRegex(@"akka[\w.]*://\S+|\d+")]
    private static partial Regex Varying();

    // A stopping worker counts its shards until they have moved. One that moves during a count does not reply.
    [GeneratedRegex(@"^rooms: (Shard region had zero shards to gather metadata from|Queried \[\d+\] shards)")]
    private static partial Regex MovedShards();

    [GeneratedRegex(@"^Tried to associate with unreachable remote address \[(?<address>\S+)\]\..*?"
        + @"Reason: \[(\S+ cannot be connected to: )?(?<reason>.*?)\]( |$)")]
    private static partial Regex Gated();

    [GeneratedRegex(@"^Association to \[(?<address>\S+)\] having UID \[-?\d+\] is irrecoverably failed")]
    private static partial Regex Quarantined();
}
