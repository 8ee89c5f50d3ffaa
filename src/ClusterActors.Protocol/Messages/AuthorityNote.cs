namespace ClusterActors.Protocol.Messages;

/// <summary>
/// A notification about leader election (actions 60-69, PROTOCOL.md section 4.5) or registers (action 49, section 4.8). It
/// may be lost, and a valid one gets no reply.
/// </summary>
/// <param name="Action"><see cref="FirstAction"/> to <see cref="LastAction"/>, or <see cref="RegisterAction"/>.</param>
[EditorBrowsable(Never)]
public sealed record AuthorityNote(int Action) : Message
{
    /// <summary>The action for registers.</summary>
    public const int RegisterAction = 49;

    /// <summary>The lowest election action.</summary>
    public const int FirstAction = 60;

    /// <summary>The highest election action.</summary>
    public const int LastAction = 69;

    /// <summary>All parameters except <c>action</c> and <c>seq</c>, decoded, in the order received.</summary>
    public IReadOnlyList<Parameter> Values { get; init; } = [];

    /// <summary>Returns whether the action is such a notification.</summary>
    public static bool Knows(long action) => action is RegisterAction or (>= FirstAction and <= LastAction);

    /// <summary>Returns the value of a parameter, or <see langword="null"/> if it is missing.</summary>
    public string? Find(string name)
    {
        foreach (var value in Values)
        {
            if (value.Name == name)
                return value.Value;
        }

        return null;
    }
}

/// <summary>
/// Action 6: a leadership change (PROTOCOL.md section 4.6). Either an operator names the next leader (<see cref="Node"/>),
/// or a manager announces the current one (<see cref="Ip"/>, <see cref="Port"/>, <see cref="Epoch"/>), never both.
/// </summary>
[EditorBrowsable(Never)]
public sealed record AuthorityMove : Message
{
    /// <summary>Parameter <c>node</c>: the node id of the next leader; 1-128 bytes.</summary>
    public string? Node { get; init; }

    /// <summary>Parameter <c>ip</c>: the host of the leader's cluster port.</summary>
    public string? Ip { get; init; }

    /// <summary>Parameter <c>port</c>: the leader's cluster port, 1-65535.</summary>
    public int? Port { get; init; }

    /// <summary>Parameter <c>epoch</c>: the leader's epoch.</summary>
    public long? Epoch { get; init; }

    /// <summary>Parameter <c>by</c> (extension): who gave the command, for the logs of every server that handles it.</summary>
    public string? By { get; init; }
}

/// <summary>Reads actions 6, 71 and 72 (PROTOCOL.md section 4.6) from a well-formed message.</summary>
internal ref struct AuthorityReader
{
    private const int MoveAction = 6;
    private const int ForceAction = 71;
    private const int ReadmitAction = 72;

    // The maximum length of a DNS name.
    private const int MaxHostBytes = 253;
    private const int MaxVotersBytes = ForceAuthorityRequest.MaxVoters * (MaxHostBytes + 10) * 3;

    private string? _node;
    private string? _ip;
    private int? _port;
    private long? _epoch;
    private string? _by;
    private string[]? _voters;
    private bool _isConfirmed;

    /// <summary>Whether <see cref="Read"/> knows the action.</summary>
    public static bool Knows(long action) => action is MoveAction or ForceAction or ReadmitAction;

    /// <summary>Returns the request, or an error message.</summary>
    public static (Message? Message, string? Reason) Read(long action, ReadOnlySpan<byte> payload)
    {
        var reader = new AuthorityReader();
        var position = 0;
        while (ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (reader.Take(action, name, value) is { } wrong)
                return (null, wrong);
        }

        return action switch
        {
            MoveAction => reader.BuildMove(),
            ForceAction => reader.BuildForce(),
            _ => (new ReadmitRequest { By = reader._by }, null),
        };
    }

    private readonly (Message? Message, string? Reason) BuildMove()
    {
        var isOrder = _node is not null && _ip is null && _port is null && _epoch is null;
        var isAnnouncement = _node is null && _ip is not null && _port is not null && _epoch is not null;
        return isOrder || isAnnouncement
            ? (new AuthorityMove { Node = _node, Ip = _ip, Port = _port, Epoch = _epoch, By = _by }, null)
            : (null, "action 6 needs either node (the next leader) or ip, port and epoch (the current leader)");
    }

    private readonly (Message? Message, string? Reason) BuildForce()
    {
        if (_voters is not { } voters)
            return (null, "action 71 needs voters");
        return _isConfirmed
            ? (new ForceAuthorityRequest(voters) { By = _by }, null)
            : (null, "confirm must be 1 to confirm that every voter not listed in voters is stopped");
    }

    /// <summary>Reads a parameter of this action. Parameters of other actions are ignored like unknown ones.</summary>
    private string? Take(long action, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (name.SequenceEqual("by"u8))
            return CommandReader.TakeName("by", value, ref _by);
        return action switch
        {
            MoveAction => TakeOfMove(name, value),
            ForceAction => TakeOfForce(name, value),
            _ => null,
        };
    }

    private string? TakeOfMove(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (name.SequenceEqual("node"u8))
            return CommandReader.TakeName("node", value, ref _node);
        if (name.SequenceEqual("ip"u8))
            return TakeHost(value);
        if (name.SequenceEqual("port"u8))
            return TakePort(value);
        return name.SequenceEqual("epoch"u8) ? TakeEpoch(value) : null;
    }

    private string? TakeOfForce(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (name.SequenceEqual("voters"u8))
            return TakeVoters(value);
        if (name.SequenceEqual("confirm"u8))
            _isConfirmed = CommandReader.Plain(value).SequenceEqual("1"u8);
        return null;
    }

    private string? TakeHost(ReadOnlySpan<byte> value)
    {
        _ip = value.Length <= MaxHostBytes * 3 ? PercentCoding.DecodeText(value) : null;
        return _ip is { Length: > 0 and <= MaxHostBytes } && Uri.CheckHostName(_ip) != UriHostNameType.Unknown
            ? null
            : $"ip {Wording.Quote(value)} must be an IP address or a host name";
    }

    private string? TakePort(ReadOnlySpan<byte> value)
    {
        if (!NumberReading.TryReadWhole(CommandReader.Plain(value), 65535, out var port) || port == 0)
            return $"port {Wording.Quote(value)} must be a whole number from 1 to 65535";
        _port = (int)port;
        return null;
    }

    private string? TakeEpoch(ReadOnlySpan<byte> value)
    {
        if (!NumberReading.TryReadWhole(CommandReader.Plain(value), long.MaxValue, out var epoch))
            return $"epoch {Wording.Quote(value)} must be a whole number from 0 to {long.MaxValue}";
        _epoch = epoch;
        return null;
    }

    private string? TakeVoters(ReadOnlySpan<byte> value)
    {
        _voters = value.Length <= MaxVotersBytes ? PercentCoding.DecodeText(value)?.Split(',') : null;
        return _voters is { Length: <= ForceAuthorityRequest.MaxVoters }
            && _voters.All(ClusterAddress.IsValid)
            && _voters.Distinct(StringComparer.OrdinalIgnoreCase).Count() == _voters.Length
            ? null
            : $"voters {Wording.Quote(value)} must be 1-{ForceAuthorityRequest.MaxVoters} different addresses separated by commas, each {ClusterAddress.Form}";
    }
}

/// <summary>Writes the parameters of actions 6, 71 and 72 after action and seq (PROTOCOL.md section 4.6).</summary>
internal static class AuthorityWriter
{
    public static void Write(ParameterWriter parameters, AuthorityMove move)
    {
        if (move.Node is { } node)
            parameters.Add("node"u8, node);
        if (move.Ip is { } ip)
            parameters.Add("ip"u8, ip);
        if (move.Port is { } port)
            parameters.Add("port"u8, port);
        if (move.Epoch is { } epoch)
            parameters.Add("epoch"u8, epoch);
        WriteBy(parameters, move.By);
    }

    public static void Write(ParameterWriter parameters, ForceAuthorityRequest request)
    {
        parameters.AddList("voters"u8, request.Voters);
        parameters.Add("confirm"u8, 1);
        WriteBy(parameters, request.By);
    }

    public static void Write(ParameterWriter parameters, ReadmitRequest request) => WriteBy(parameters, request.By);

    private static void WriteBy(ParameterWriter parameters, string? by)
    {
        if (by is not null)
            parameters.Add("by"u8, by);
    }
}

/// <summary>
/// Action 71 (extension): forces a new voter set after a majority of the old one is lost (PROTOCOL.md section 4.6). This is
/// safe only if the other voters are stopped. The operator confirms that with the required parameter <c>confirm=1</c>, which
/// is always written.
/// </summary>
/// <param name="Voters">The new voters, 1-5 distinct host:port addresses. Parameter <c>voters</c>, comma-separated.</param>
[EditorBrowsable(Never)]
public sealed record ForceAuthorityRequest(IReadOnlyList<string> Voters) : Message
{
    /// <summary>The maximum number of <see cref="Voters"/>.</summary>
    public const int MaxVoters = 5;

    /// <summary>Parameter <c>by</c> (extension): who gave the command, for the logs.</summary>
    public string? By { get; init; }
}

/// <summary>Action 72 (extension): makes a voter that lost its state request readmission (PROTOCOL.md section 4.6).</summary>
[EditorBrowsable(Never)]
public sealed record ReadmitRequest : Message
{
    /// <summary>Parameter <c>by</c> (extension): who gave the command, for the logs.</summary>
    public string? By { get; init; }
}
