using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Rooms;

/// <summary>Action 82: lists the projections of a fleet, or rebuilds them (PROTOCOL.md section 4.21). The reply is <see cref="ProjectionsView"/>.</summary>
internal sealed record ProjectionsRequest : Message
{
    public const int Action = 82;

    /// <summary>Parameter <c>rebuild</c>: has all existing rooms delivered again. Without it, the request only lists.</summary>
    public bool Rebuilds { get; init; }

    /// <summary>Parameter <c>name</c>: the one projection to rebuild. Without it, all are.</summary>
    public string? Name { get; init; }

    /// <summary>Parameter <c>by</c>: the caller's name for the audit log.</summary>
    public string? By { get; init; }

    /// <summary>Returns why the request is invalid, or null.</summary>
    public string? WhyNot() => new RoomsRequest { By = By }.WhyNot() ?? Name switch
    {
        null => null,
        _ when !RoomsRequest.IsName(Name, RoomsRequest.MaxIdBytes) =>
            $"the name of a projection must have 1 to {RoomsRequest.MaxIdBytes} bytes and no control characters",
        _ => Rebuilds ? null : "name needs rebuild",
    };

    public static Message? Read(ref RequestReader given)
    {
        // A malformed text is replaced by one that WhyNot refuses.
        var request = new ProjectionsRequest { Rebuilds = given.Flag("rebuild") ?? false, Name = given.Text("name", notUtf8: ""), By = given.Name("by") };
        return request.WhyNot() is { } wrong ? given.Refuse(wrong) : request;
    }

    /// <summary>Writes the parameters after action and seq.</summary>
    public void Write(ParameterWriter parameters)
    {
        if (Rebuilds)
            parameters.Add("rebuild"u8, "1");
        parameters.AddIfAny("name"u8, Name);
        parameters.AddIfAny("by"u8, By);
    }
}
