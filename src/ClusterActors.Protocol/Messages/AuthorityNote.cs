namespace ClusterActors.Protocol.Messages;

/// <summary>
/// A notification about leader election (actions 60-69, PROTOCOL.md section 4.5) or registers (action 49, section 4.8). It
/// may be lost, and a valid one gets no reply.
/// </summary>
/// <param name="Action"><see cref="FirstAction"/> to <see cref="LastAction"/>, or <see cref="RegisterAction"/>.</param>
internal sealed record AuthorityNote(int Action) : Message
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
internal sealed record AuthorityMove : Message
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

/// <summary>Writes the parameters of actions 6 and 71 after action and seq (PROTOCOL.md section 4.6).</summary>
internal static class AuthorityWriter
{
    public static void Write(ParameterWriter parameters, AuthorityMove move)
    {
        parameters.AddIfAny("node"u8, move.Node);
        parameters.AddIfAny("ip"u8, move.Ip);
        parameters.AddIfAny("port"u8, move.Port);
        parameters.AddIfAny("epoch"u8, move.Epoch);
        parameters.AddIfAny("by"u8, move.By);
    }

    public static void Write(ParameterWriter parameters, ForceAuthorityRequest request)
    {
        parameters.AddList("voters"u8, request.Voters);
        parameters.Add("confirm"u8, 1);
        parameters.AddIfAny("by"u8, request.By);
    }
}

/// <summary>
/// Action 71 (extension): forces a new voter set after a majority of the old one is lost (PROTOCOL.md section 4.6). This is
/// safe only if the other voters are stopped. The operator confirms that with the required parameter <c>confirm=1</c>, which
/// is always written.
/// </summary>
/// <param name="Voters">The new voters, 1-5 distinct host:port addresses. Parameter <c>voters</c>, comma-separated.</param>
internal sealed record ForceAuthorityRequest(IReadOnlyList<string> Voters) : Message
{
    /// <summary>The maximum number of <see cref="Voters"/>.</summary>
    public const int MaxVoters = 5;

    /// <summary>Parameter <c>by</c> (extension): who gave the command, for the logs.</summary>
    public string? By { get; init; }
}

/// <summary>Action 72 (extension): makes a voter that lost its state request readmission (PROTOCOL.md section 4.6).</summary>
internal sealed record ReadmitRequest : Message
{
    /// <summary>Parameter <c>by</c> (extension): who gave the command, for the logs.</summary>
    public string? By { get; init; }
}
