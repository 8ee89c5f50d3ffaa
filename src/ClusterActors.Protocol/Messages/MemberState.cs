namespace ClusterActors.Protocol.Messages;

/// <summary>A server's membership state in Akka.Cluster (PROTOCOL.md section 4.3).</summary>
[EditorBrowsable(Never)]
public enum MemberState
{
    /// <summary>It is not a member: it does not take part, has not joined yet, or has left.</summary>
    None,

    /// <summary>It is a member and can be reached.</summary>
    Up,

    /// <summary>It is a member that the others cannot reach.</summary>
    Unreachable,

    /// <summary>It is a member that is about to leave.</summary>
    Leaving,
}

/// <summary>The wire names of <see cref="MemberState"/> values (PROTOCOL.md section 4.3).</summary>
internal static class MemberStateNames
{
    public static string ToWord(this MemberState state) => state switch
    {
        MemberState.None => "none",
        MemberState.Up => "up",
        MemberState.Unreachable => "unreachable",
        MemberState.Leaving => "leaving",
        _ => throw new ArgumentOutOfRangeException(nameof(state), state, "There is no such state."),
    };

    public static MemberState? FromWord(string? word) => word switch
    {
        "none" => MemberState.None,
        "up" => MemberState.Up,
        "unreachable" => MemberState.Unreachable,
        "leaving" => MemberState.Leaving,
        _ => null,
    };
}
