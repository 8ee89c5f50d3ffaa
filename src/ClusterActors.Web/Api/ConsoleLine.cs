using ClusterActors.Protocol.Messages;

namespace ClusterActors.Web.Api;

/// <summary>Formats the arguments of <c>clusteractors</c> that have the same effect as a request.</summary>
internal static class ConsoleLine
{
    public static string Of(string node, ServerCommand command) => command switch
    {
        ServerCommand.Drain => $"{command.ToWords()} {Quoted(node)}",
        ServerCommand.MoveClients { Count: 0 } => "rebalance --stop",
        ServerCommand.MoveClients move => FormattableString.Invariant($"drain {Quoted(node)} --over {move.Milliseconds / 1000}s"),
        ServerCommand.Backup(BackupOrder.Scrub, var origin, _) => $"backup scrub {Quoted(origin ?? node)}",
        ServerCommand.Backup(BackupOrder.Adopt, { } origin, var force) => $"backup adopt {Quoted(origin)} --by {Quoted(node)}{Force(force)}",
        ServerCommand.Backup(_, _, var force) => $"backup restore {Quoted(node)}{Force(force)}",
        ServerCommand.Disconnect(var which, var reason) => $"disconnect {Quoted(node)}{(which.Id is { } id ? $" {id}" : "")}"
            + $"{Option("--address", which.Address)}{Option("--user", which.User)}{Option("--reason", reason)}",
        ServerCommand.Exchange(var to, var content) => $"exchange {Quoted(node)} {Quoted(to)}{Option("--content", content)}",
        ServerCommand.SendEntries(var to, var which, _) => $"exchange {Quoted(node)} {Quoted(to)}"
            + $"{Option("--data", (which as EntrySelection.ByPrefix)?.Prefix)}{Option("--keys", (which as EntrySelection.ByKeys)?.Keys.Text)}",
        _ => $"command {Quoted(node)} {command.ToWords()}",
    };

    public static string HandOver(string node) => $"handover {Quoted(node)}";

    public static string Allocate(string? key, string? origin, bool explain) =>
        $"allocate{Option("--key", key)}{Option("--origin", origin)}{(explain ? " --explain" : "")}";

    private static string Option(string name, string? value) => value is null ? "" : $" {name} {Quoted(value)}";

    private static string Force(bool force) => force ? " --force" : "";

    private static string Quoted(string text) =>
        text.Length > 0 && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or ':' or '-')
            ? text
            : $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
