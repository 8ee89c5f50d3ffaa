using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Net;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Web.Api;

/// <summary>A command for a worker, with the names of the command line: <c>{"command":"add-workers","count":2}</c>.</summary>
internal sealed record CommandBody(
    [Required, OneOf(CommandBody.Commands)] Input<string> Command,
    [Description("For add-* and remove-*: number of threads."), Range(1, int.MaxValue)] Input<long?> Count,
    [Description("For open-port and close-port."), Range(1, IPEndPoint.MaxPort)] Input<long?> Port,
    [Description("For log-level: the component, as the log names it after /user/.")] Input<string> Part,
    [Description("For log-level."), OneOf(PartLogLevelWords.All)] Input<string> Level,
    [Description("For close-port: asks the port's clients to leave, and closes them after this many seconds. By default they stay.")]
    [Range(0, int.MaxValue)] Input<long?> Drain,
    [Description("For drain: also moves the connected clients, over this many seconds."), Range(1, MoveEndpoints.MaxSeconds)] Input<long?> Over,
    [Description("For adopt, and optionally for scrub: name of the local store.")] Input<string> Origin,
    [Description("For restore and adopt: continue even if acknowledged writes may be lost.")] Input<bool?> Force,
    [Description("For exchange: node id of the receiving worker. Also give exactly one of content, prefix and keys.")] Input<string> To,
    [Description("For exchange: a text for the receiver's handler.")] Input<string> Content,
    [Description("For exchange: copies the entries whose keys start with this prefix, which may be empty.")] Input<string> Prefix,
    [Description("For exchange: copies these keys, separated by commas. In a key, write a comma as %2C and % as %25.")] Input<string> Keys,
    [Description("For exchange: continues a transfer whose last response had more. It is the field after of that response.")] Input<string> Position,
    [Description(CommandBody.SeqText), MaxLength(Message.MaxSeqLength)] Input<string> Seq)
{
    public const string SeqText = "Id of a command whose reply was lost. Returns its result without executing it twice.";

    private const string Commands =
        "add-workers, remove-workers, add-reader-writers, remove-reader-writers, open-port, close-port, log-level, drain, "
            + "undrain, stop-moving, scrub, restore, adopt or exchange";

    public ServerCommand ToCommand() => Command.Required() switch
    {
        "add-workers" => new ServerCommand.AddThreads(ReadCount()),
        "remove-workers" => new ServerCommand.RemoveThreads(ReadCount()),
        "add-reader-writers" => new ServerCommand.AddReaderWriters(ReadCount()),
        "remove-reader-writers" => new ServerCommand.RemoveReaderWriters(ReadCount()),
        "open-port" => new ServerCommand.OpenPort(ReadPort()),
        "close-port" => new ServerCommand.ClosePort(ReadPort(), (int?)Drain.Optional(0, int.MaxValue)),
        "log-level" => new LogLevelBody(Part, Level).ToCommand(),
        "drain" when Over.Optional(1, MoveEndpoints.MaxSeconds) is { } seconds => new ServerCommand.MoveClients(int.MaxValue, (int)(seconds * 1000), All: true),
        "stop-moving" => ServerCommand.MoveClients.Stop,
        "drain" => new ServerCommand.Drain(true),
        "undrain" => new ServerCommand.Drain(false),
        "scrub" => new ServerCommand.Backup(BackupOrder.Scrub, Origin.Optional(), Force: false),
        "restore" => new ServerCommand.Backup(BackupOrder.Restore, Origin: null, Force.IsSet()),
        "adopt" => new ServerCommand.Backup(BackupOrder.Adopt, Origin.Required(), Force.IsSet()),
        "exchange" => ReadExchange(),
        _ => throw Input.Invalid(nameof(Command), Commands),
    };

    private ServerCommand ReadExchange()
    {
        var (to, position) = (To.Required(), Position.Optional() ?? "");
        if (!CommandRequest.IsName(to))
            throw Input.Invalid(nameof(To), "the node id of a worker");
        return (Content.Optional(), Prefix.Optional(), Keys.Optional()) switch
        {
            ({ } content, null, null) => new ServerCommand.Exchange(to, content),
            (null, { } prefix, null) => new ServerCommand.SendEntries(to, new EntrySelection.ByPrefix(prefix), position),
            (null, null, { } text) => KeyList.TryParse(text, out var keys, out var reason)
                ? new ServerCommand.SendEntries(to, new EntrySelection.ByKeys(keys), position)
                : throw new ArgumentException($"keys {reason}."),
            _ => throw Input.Invalid("exactly one of content, prefix and keys", "present"),
        };
    }

    private int ReadCount() => (int)Count.Required(1, int.MaxValue);

    private int ReadPort() => (int)Port.Required(1, IPEndPoint.MaxPort);
}

internal sealed record DisconnectBody(
    [Description("Id of the client, 0 or greater.")] Input<long?> Client,
    [Description("Selects the clients with this IP address.")] Input<string> Address,
    [Description("Selects the clients of this user.")] Input<string> User,
    [Description("The reason that the clients receive, up to 123 bytes.")] Input<string> Reason,
    [Description(CommandBody.SeqText), MaxLength(Message.MaxSeqLength)] Input<string> Seq)
{
    public ServerCommand ToCommand()
    {
        var filter = new ClientFilter { Id = Client.Optional(0, long.MaxValue), Address = Address.Optional(), User = User.Optional() };
        var reason = Reason.Optional();
        if (filter == ClientFilter.All)
            throw Input.Invalid("client, address or user", "present, to select the clients");
        if (filter.WhyNot() is { } error)
            throw new ArgumentException($"The {error}.");
        return reason is null || ServerCommand.Disconnect.IsReason(reason)
            ? new ServerCommand.Disconnect(filter, reason)
            : throw Input.Invalid(nameof(Reason), $"a text of 1 to {ServerCommand.Disconnect.MaxReasonBytes} bytes without control characters");
    }
}

internal sealed record LogLevelBody(
    [Required, Description("The component, as the log names it after /user/.")] Input<string> Part,
    [Required, OneOf(PartLogLevelWords.All)] Input<string> Level)
{
    public ServerCommand.SetLogLevel ToCommand() =>
        new(Part.Required(), PartLogLevelWords.FromWord(Level.Required()) ?? throw Input.Invalid(nameof(Level), PartLogLevelWords.All));
}

internal sealed record AllocationBody(
    [Description("Requests with the same key get the same worker while it is up.")] Input<string> Key,
    [Description("Selects the worker that serves this local store.")] Input<string> Origin,
    [Description("Adds the reason why each worker was or was not chosen.")] Input<bool?> Explain);

internal sealed record HandoverBody([Required, Description("Node id of the new leader.")] Input<string> Node);
