using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Activity;

/// <summary>Action 83: asks what the hubs and rooms of a fleet have done (PROTOCOL.md section 4.22). The reply is <see cref="ActivityView"/>.</summary>
/// <param name="WithDetails">Parameter <c>details</c>: includes the ids of rooms and the texts of errors, which are for operators only.</param>
internal sealed record ActivityRequest(bool WithDetails) : Message
{
    public const int Action = 83;

    public static Message Read(ref RequestReader given) => new ActivityRequest(given.Flag("details") ?? false);

    /// <summary>Writes the parameters after action and seq.</summary>
    public void Write(ParameterWriter parameters)
    {
        if (WithDetails)
            parameters.Add("details"u8, "1");
    }
}
