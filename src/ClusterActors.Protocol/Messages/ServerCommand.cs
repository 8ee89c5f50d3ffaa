using System.Globalization;
using System.Text;

namespace ClusterActors.Protocol.Messages;

/// <summary>A command that a manager sends to a running worker (PROTOCOL.md section 4.4).</summary>
internal closed record ServerCommand
{
    private ServerCommand()
    {
    }

    /// <summary>Action 2: add worker threads.</summary>
    /// <param name="Count">How many, 1 or more.</param>
    public sealed record AddThreads(int Count) : ServerCommand;

    /// <summary>Action 3: remove worker threads. Each finishes its queued work; the last one cannot be removed.</summary>
    /// <param name="Count">How many, 1 or more.</param>
    public sealed record RemoveThreads(int Count) : ServerCommand;

    /// <summary>Action 4: add event loops.</summary>
    /// <param name="Count">How many, 1 or more.</param>
    public sealed record AddReaderWriters(int Count) : ServerCommand;

    /// <summary>Action 5: remove event loops. Their connections move to the others; the last one cannot be removed.</summary>
    /// <param name="Count">How many, 1 or more.</param>
    public sealed record RemoveReaderWriters(int Count) : ServerCommand;

    /// <summary>Action 7: open a listening port for clients.</summary>
    /// <param name="Port">1-65535; other numbers fail with <see cref="FailureCode.OutOfRange"/>.</param>
    public sealed record OpenPort(int Port) : ServerCommand;

    /// <summary>Action 8: close a listening port.</summary>
    /// <param name="Port">The port.</param>
    /// <param name="DrainSeconds">Seconds until the port's connections, which are notified immediately, are closed;
    /// <see langword="null"/> keeps them open.</param>
    public sealed record ClosePort(int Port, int? DrainSeconds) : ServerCommand;

    /// <summary>Action 10: stop or resume accepting new clients. Connected clients are still served.</summary>
    /// <param name="On">Whether to drain.</param>
    public sealed record Drain(bool On) : ServerCommand
    {
        /// <summary>
        /// Whether a <see cref="MoveClients"/> follows, so that the handler need not send its clients away. Parameter <c>paced</c>
        /// (extension).
        /// </summary>
        public bool IsPaced { get; init; }
    }

    /// <summary>
    /// Action 78: drain a worker and move all data off it, or undo that. The reply confirms the start; action 75 shows the
    /// progress.
    /// </summary>
    /// <param name="On">Whether to decommission the worker.</param>
    public sealed record Decommission(bool On) : ServerCommand;

    /// <summary>
    /// Action 91: close clients at a steady rate, so that they reconnect to other workers. It replaces a move in progress. The
    /// reply confirms the start; reports show the progress.
    /// </summary>
    /// <param name="Count">The most clients to close; 0 only stops a move.</param>
    /// <param name="Milliseconds">The time over which to spread the closes.</param>
    /// <param name="All">Whether to include clients that would return to this worker if it accepted them.</param>
    public sealed record MoveClients(int Count, int Milliseconds, bool All) : ServerCommand
    {
        /// <summary>Stops a move.</summary>
        public static MoveClients Stop { get; } = new(0, 0, false);
    }

    /// <summary>Action 11: start an operation on a local store. The reply confirms the start; reports show the progress.</summary>
    /// <param name="What">The operation.</param>
    /// <param name="Origin">The store, named by its worker's node id (1-128 bytes without control characters);
    /// <see langword="null"/> for the receiver's own. Required except to scrub or restore.</param>
    /// <param name="Force">Whether to proceed even if acknowledged writes may be lost.</param>
    public sealed record Backup(BackupOrder What, string? Origin, bool Force) : ServerCommand;

    /// <summary>Action 32: send content to another worker's handler and return its reply.</summary>
    /// <param name="To">Node id of that worker, or <c>host:port</c> of its cluster port; see <see cref="CommandRequest.IsName"/>.</param>
    /// <param name="Content">The content.</param>
    public sealed record Exchange(string To, string Content) : ServerCommand;

    /// <summary>
    /// Action 32: transfer entries to another worker, which stores them. One command runs for about a second, and its reply
    /// gives the position to continue from.
    /// </summary>
    /// <param name="To">The target worker, as in <see cref="Exchange.To"/>.</param>
    /// <param name="Which">The entries to transfer.</param>
    /// <param name="Position">Transfer only keys after this one; empty to start.</param>
    public sealed record SendEntries(string To, EntrySelection Which, string Position) : ServerCommand;

    /// <summary>Action 14: set a component's log level until the server exits or the level is set again.</summary>
    /// <param name="Part">The component, such as <c>manager</c>, <c>gateway</c> or <c>backup</c>; 1-128 bytes without
    /// control characters.</param>
    /// <param name="Level">The minimum level to log.</param>
    public sealed record SetLogLevel(string Part, PartLogLevel Level) : ServerCommand;

    /// <summary>Action 12: list connected clients, newest first. Changes nothing.</summary>
    /// <param name="Which">The clients to list.</param>
    /// <param name="Before">List only clients with a lower id; <see langword="null"/> for the first page.</param>
    /// <param name="Most">The page size, 1 to <see cref="ClientPage.MaxClients"/>.</param>
    public sealed record ListClients(ClientFilter Which, long? Before = null, int Most = ClientPage.UsualClients) : ServerCommand;

    /// <summary>Action 13: close the connections of clients.</summary>
    /// <param name="Which">The clients to disconnect. The filter must not be empty.</param>
    /// <param name="Reason">The close reason (see <see cref="IsReason"/>); <see langword="null"/> for a default that
    /// mentions the operator.</param>
    public sealed record Disconnect(ClientFilter Which, string? Reason = null) : ServerCommand
    {
        /// <summary>The maximum length of a reason in bytes, which is the limit of a close frame.</summary>
        public const int MaxReasonBytes = 123;

        /// <summary>Whether a text can be a reason: not empty, not too long, no control characters.</summary>
        public static bool IsReason(string text) => CommandRequest.IsName(text) && Encoding.UTF8.GetByteCount(text) <= MaxReasonBytes;
    }
}

/// <summary>The minimum log level of a component: parameter <c>level</c> of action 14 (PROTOCOL.md section 4.4).</summary>
internal enum PartLogLevel
{
    /// <summary>The configured level (<c>akka.loglevel</c>).</summary>
    Configured,

    /// <summary>Everything, including frames and decisions.</summary>
    Debug,

    /// <summary>Normal events.</summary>
    Info,

    /// <summary>Events that need an operator's attention.</summary>
    Warning,

    /// <summary>Failures.</summary>
    Error,
}

/// <summary>The names of <see cref="PartLogLevel"/> values on the wire and on the console.</summary>
internal static class PartLogLevelWords
{
    /// <summary>All levels, for error messages.</summary>
    public const string All = "debug, info, warning, error or configured";

    /// <summary>Returns the name of a level.</summary>
    public static string ToWord(this PartLogLevel level) => level.ToString().ToLowerInvariant();

    /// <summary>Parses a level name, ignoring case; <see langword="null"/> if it is unknown.</summary>
    public static PartLogLevel? FromWord(string? word)
    {
        foreach (var level in Enum.GetValues<PartLogLevel>())
        {
            if (level.ToWord().Equals(word, StringComparison.OrdinalIgnoreCase))
                return level;
        }

        return null;
    }
}

/// <summary>Formats commands as they appear on the command line and in the audit trail: <c>add-workers 2</c>.</summary>
internal static class ServerCommandWords
{
    /// <summary>Returns the command name and its arguments.</summary>
    public static string ToWords(this ServerCommand command)
    {
        ArgumentNullException.ThrowIfNull(command);
        return command switch
        {
            ServerCommand.AddThreads(var count) => Words("add-workers", count),
            ServerCommand.RemoveThreads(var count) => Words("remove-workers", count),
            ServerCommand.AddReaderWriters(var count) => Words("add-reader-writers", count),
            ServerCommand.RemoveReaderWriters(var count) => Words("remove-reader-writers", count),
            ServerCommand.OpenPort(var port) => Words("open-port", port),
            ServerCommand.ClosePort(var port, null) => Words("close-port", port),
            ServerCommand.ClosePort(var port, { } seconds) => Words(Words("close-port", port) + " --drain", seconds),
            ServerCommand.Drain(var on) => on ? "drain" : "undrain",
            ServerCommand.Decommission(var on) => on ? "decommission" : "decommission --undo",
            ServerCommand.MoveClients { Count: 0 } => "stop moving clients",
            ServerCommand.MoveClients(var count, var milliseconds, _) =>
                string.Create(
                    CultureInfo.InvariantCulture, $"move {(count == int.MaxValue ? "all" : (object)count)} clients over {milliseconds / 1000.0:0.#} s"),
            ServerCommand.SetLogLevel(var part, var level) => $"log-level {Wording.Name(part)} {level.ToWord()}",
            ServerCommand.Backup(var what, var origin, var force) =>
                $"backup {WireNames.Of(what)}{(origin is null ? "" : $" {origin}")}{(force ? " --force" : "")}",
            ServerCommand.Exchange(var to, var content) => $"exchange {to} --content {Wording.Quote(content)}",
            ServerCommand.SendEntries(var to, var which, var position) =>
                $"exchange {to} {ToWords(which)}{(position.Length == 0 ? "" : $" behind {Wording.Quote(position)}")}",
            ServerCommand.ListClients(var which, _, _) => $"clients {which.ToWords()}".TrimEnd(),
            ServerCommand.Disconnect(var which, _) => $"disconnect {which.ToWords()}",
        };
    }

    private static string ToWords(EntrySelection which) => which switch
    {
        EntrySelection.ByPrefix(var prefix) => $"--data {Wording.Quote(prefix)}",
        EntrySelection.ByKeys(var keys) => $"--keys {Wording.Quote(keys.Text)}",
    };

    private static string Words(string word, int number) => string.Create(CultureInfo.InvariantCulture, $"{word} {number}");
}
