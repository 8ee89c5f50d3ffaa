using System.Text;

namespace ClusterActors.Protocol.Messages;

/// <summary>
/// The single reply to a request (PROTOCOL.md section 3): action 1000 for success, 2000 for failure. A reply is never
/// answered.
/// </summary>
internal sealed record Reply : Message
{
    /// <summary>The error code, one of <see cref="FailureCode"/> or a code from a newer peer; <see langword="null"/> on success.</summary>
    public string? Code { get; init; }

    /// <summary>The error message, parameter <c>msg</c>; <see langword="null"/> on success.</summary>
    public string? Msg { get; init; }

    /// <summary>All other parameters, in the order received.</summary>
    public IReadOnlyList<Parameter> Values { get; init; } = [];

    /// <summary>Whether the request succeeded: action 1000.</summary>
    public bool IsDone => Code is null;

    /// <summary>Creates a success reply (action 1000).</summary>
    public static Reply Done(params IReadOnlyList<Parameter> values) => new() { Values = values };

    /// <summary>Creates a failure reply (action 2000).</summary>
    /// <param name="code">One of <see cref="FailureCode"/>.</param>
    /// <param name="msg">A human-readable error message.</param>
    /// <param name="values">Additional parameters for the code.</param>
    public static Reply Failed(string code, string msg, params IReadOnlyList<Parameter> values) =>
        new() { Code = code, Msg = msg, Values = values };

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

/// <summary>Reads the values of a reply by name and records the first error.</summary>
internal sealed class ReplyReader(Reply reply)
{
    public string? Reason { get; private set; } = reply.IsDone ? null : $"the reply is {reply.Code}: {reply.Msg}";

    /// <summary>Reads a required, non-empty string.</summary>
    public string Text(string name)
    {
        if (reply.Find(name) is { Length: > 0 } text)
            return text;
        Reason ??= $"the reply has no {name}";
        return "";
    }

    public long? OptionalInteger(string name, long min, long max) => reply.Find(name) is null ? null : Whole(name, min, max);

    /// <summary>Reads a required integer.</summary>
    public long Whole(string name, long min, long max)
    {
        var text = Text(name);
        if (NumberReading.TryReadWhole(Encoding.UTF8.GetBytes(text), max, out var number) && number >= min)
            return number;
        Reason ??= $"{name} {Wording.Quote(text)} must be a whole number from {min} to {max}";
        return 0;
    }
}

/// <summary>The values of <c>code</c> in action 2000 (PROTOCOL.md section 3). A peer may send others.</summary>
public static class FailureCode
{
    /// <summary>The message is malformed or a parameter is invalid.</summary>
    public const string BadRequest = "bad-request";

    /// <summary>The receiver knows no such action.</summary>
    public const string UnknownAction = "unknown-action";

    /// <summary>The sender is not allowed to make this request.</summary>
    public const string NotAuthorized = "not-authorized";

    /// <summary>The receiver is not the leader; <c>ip</c>, <c>port</c> and <c>epoch</c> identify the leader.</summary>
    public const string NotAuthority = "not-authority";

    /// <summary>The command comes from a leader that has been replaced.</summary>
    public const string StaleEpoch = "stale-epoch";

    /// <summary>No server of that name is known.</summary>
    public const string UnknownNode = "unknown-node";

    /// <summary>No matching client is connected.</summary>
    public const string UnknownClient = "unknown-client";

    /// <summary>No worker can accept a client now.</summary>
    public const string NoCapacity = "no-capacity";

    /// <summary>The register is at another revision; <c>revision</c> and <c>value</c> give its current state.</summary>
    public const string Conflict = "conflict";

    /// <summary>The port is in use.</summary>
    public const string PortInUse = "port-in-use";

    /// <summary>The number is well formed but outside what this server allows.</summary>
    public const string OutOfRange = "out-of-range";

    /// <summary>Another live server has the same node id; <c>msg</c> gives its address.</summary>
    public const string DuplicateNode = "duplicate-node";

    /// <summary>The target server is unreachable.</summary>
    public const string Unreachable = "unreachable";

    /// <summary>No reply arrived in time.</summary>
    public const string Timeout = "timeout";

    /// <summary>The receiver's handler refused the request; <c>msg</c> gives its reason.</summary>
    public const string Refused = "refused";

    /// <summary>The receiver failed.</summary>
    public const string Internal = "internal";
}
