using System.Globalization;
using System.Text.Json;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Protocol.Messages;

/// <summary>
/// Action 0: a client requests a worker from a manager (PROTOCOL.md section 4). The reply is <see cref="AllocationReply"/>.
/// </summary>
/// <param name="Key">Pins the client to one worker while that worker is alive; 1-256 characters. Parameter <c>key</c>.</param>
/// <param name="Explain">Whether the reply should explain the choice for each worker. Parameter <c>explain</c>, 0 or 1.</param>
internal sealed record AllocateRequest(string? Key = null, bool Explain = false) : Message
{
    /// <summary>Longest <see cref="Key"/> in characters.</summary>
    public const int MaxKeyLength = 256;

    /// <summary>
    /// The maximum length of <see cref="Avoid"/>. If this many workers are unreachable, the client's network is at fault.
    /// </summary>
    public const int MaxAvoided = 16;

    private static readonly string KeyForm = $"1-{MaxKeyLength} characters of UTF-8";

    /// <summary>
    /// The local store that the client needs, named by its worker's node id. The client is sent to the store's current
    /// primary, regardless of the key. Parameter <c>origin</c> (extension); <see langword="null"/> for any worker.
    /// </summary>
    public string? Origin { get; init; }

    /// <summary>
    /// The node ids of up to <see cref="MaxAvoided"/> workers that the client recently failed to reach. Another worker is
    /// chosen if one has capacity. Parameter <c>avoid</c> (extension), encoded like <c>keys</c> in section 8.1.
    /// </summary>
    public KeyList? Avoid { get; init; }

    /// <summary>Whether the client requires a TLS port, as an HTTPS page does. Parameter <c>secure</c>, 0 or 1 (extension).</summary>
    public bool Secure { get; init; }

    internal static AllocateRequest Read(ref RequestReader given) =>
        new(given.Text("key", KeyForm, key => key.Length is > 0 and <= MaxKeyLength), given.Flag("explain") ?? false)
        {
            Origin = given.NodeId("origin"),
            Avoid = ReadAvoided(ref given),
            Secure = given.Flag("secure") ?? false,
        };

    private static KeyList? ReadAvoided(ref RequestReader given)
    {
        if (!given.TryFind("avoid", out var value))
            return null;
        KeyList? avoid = null;
        var why = "is not UTF-8";
        if (PercentCoding.DecodeText(value) is not { } text || !KeyList.TryParse(text, out avoid, out why))
            given.Reject("avoid", $"avoid {why}");
        else if (avoid.Keys.Length > MaxAvoided || !avoid.Keys.All(CommandRequest.IsName))
            given.Expect("avoid", $"1-{MaxAvoided} node ids");
        return avoid;
    }
}

/// <summary>The worker allocated to a client: the successful reply to action 0 (PROTOCOL.md section 4).</summary>
/// <param name="Ip">Address of the worker. Parameter <c>ip</c>.</param>
/// <param name="Port">Its client port. Parameter <c>port</c>.</param>
/// <param name="Node">Its node id. Parameter <c>node</c>.</param>
/// <param name="Lease">Token to present when connecting there. Parameter <c>lease</c>.</param>
/// <param name="ExpiresSeconds">Seconds until the lease expires if it is not claimed. Parameter <c>expires</c>.</param>
/// <param name="Explain">Why each worker was or was not chosen, if requested. Parameter <c>explain</c>, a JSON array.</param>
internal sealed record AllocationReply(
    string Ip, int Port, string Node, string Lease, int ExpiresSeconds, IReadOnlyList<AllocationCandidate>? Explain = null)
{
    /// <summary>The leader's epoch at allocation; <see langword="null"/> from CshBBrain managers. Parameter <c>epoch</c>.</summary>
    public long? Epoch { get; init; }

    /// <summary>
    /// The public URL, such as <c>wss://chat.example.com/</c>; <see langword="null"/> if clients connect to <see cref="Ip"/>
    /// and <see cref="Port"/>. Parameter <c>url</c> (extension).
    /// </summary>
    public string? Url { get; init; }

    /// <summary>Converts this value to a reply.</summary>
    /// <param name="seq">The request id.</param>
    public Reply ToReply(string? seq = null)
    {
        List<Parameter> values =
        [
            new("ip", Ip),
            new("port", Port.ToString(CultureInfo.InvariantCulture)),
            new("node", Node),
            new("lease", Lease),
            new("expires", ExpiresSeconds.ToString(CultureInfo.InvariantCulture)),
        ];
        if (Epoch is { } epoch)
            values.Add(new("epoch", epoch.ToString(CultureInfo.InvariantCulture)));
        if (Url is not null)
            values.Add(new("url", Url));
        if (Explain is not null)
            values.Add(new("explain", JsonArrays.Write(Explain, AllocationCandidateJson.Write)));
        return Reply.Done(values) with { Seq = seq };
    }

    /// <summary>Creates the reply for a request that found no worker, including the explanation.</summary>
    public static Reply Refused(string code, string msg, IReadOnlyList<AllocationCandidate> explain) =>
        Reply.Failed(code, msg, new Parameter("explain", JsonArrays.Write(explain, AllocationCandidateJson.Write)));

    /// <summary>Reads the explanation from a successful or failed reply to action 0; empty if there is none.</summary>
    public static IReadOnlyList<AllocationCandidate> ReadExplanation(Reply reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        return reply.Find("explain") is { } json && JsonArrays.TryRead("explain", json, AllocationCandidateJson.Read, out var explain) is null
            ? explain
            : [];
    }

    /// <summary>Parses a reply to action 0.</summary>
    /// <param name="reply">A successful reply.</param>
    /// <param name="allocation">The allocation, on success.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryRead(Reply reply, out AllocationReply? allocation, out string? reason)
    {
        ArgumentNullException.ThrowIfNull(reply);
        allocation = null;
        IReadOnlyList<AllocationCandidate>? explain = null;
        var values = new ReplyReader(reply);
        var (ip, port, node) = (values.Text("ip"), values.Whole("port", 1, 65535), values.Text("node"));
        var (lease, expires) = (values.Text("lease"), values.Whole("expires", 0, int.MaxValue));
        var epoch = values.OptionalInteger("epoch", 0, long.MaxValue);
        reason = values.Reason;
        if (reason is null && !LeaseToken.IsValid(lease))
            reason = $"lease {Wording.Quote(lease)} must be {LeaseToken.Form}";
        var url = reply.Find("url");
        if (reason is null && url is not null && !ClientUrl.IsValid(url))
            reason = $"url {Wording.Quote(url)} must be {ClientUrl.Form}";
        if (reason is null && reply.Find("explain") is { } json)
            reason = JsonArrays.TryRead("explain", json, AllocationCandidateJson.Read, out explain);
        if (reason is null)
            allocation = new AllocationReply(ip, (int)port, node, lease, (int)expires, explain) { Epoch = epoch, Url = url };
        return reason is null;
    }
}

/// <summary>Why a worker was or was not chosen: an element of <c>explain</c> in the reply to action 0 (PROTOCOL.md section 4).</summary>
/// <param name="Node">Node id.</param>
/// <param name="State">State in the manager's registry.</param>
/// <param name="Load">(clients + outstanding leases) / maxClientCount; 1 or more means full.</param>
/// <param name="CpuUsage">The machine's CPU usage in percent, if known. Breaks ties between equal loads.</param>
/// <param name="Leases">Leases outstanding.</param>
/// <param name="Chosen">Whether the request went to this worker.</param>
/// <param name="Reason">A human-readable explanation.</param>
[EditorBrowsable(Never)]
public sealed record AllocationCandidate(
    string Node,
    ServerState State,
    double Load,
    double? CpuUsage,
    int Leases,
    bool Chosen,
    string Reason);

/// <summary>An <see cref="AllocationCandidate"/> as an element of <c>explain</c> (PROTOCOL.md section 4).</summary>
internal static class AllocationCandidateJson
{
    public static void Write(Utf8JsonWriter json, AllocationCandidate candidate)
    {
        json.WriteString("node"u8, candidate.Node);
        json.WriteString("state"u8, WireNames.Of(candidate.State));

        // JSON cannot represent the load of a server with zero capacity (n / 0). It is omitted and read as NaN.
        if (double.IsFinite(candidate.Load))
            json.WriteNumber("load"u8, candidate.Load);
        if (candidate.CpuUsage is { } cpu)
            json.WriteNumber("cpuUsage"u8, cpu);
        json.WriteNumber("leases"u8, candidate.Leases);
        json.WriteBoolean("chosen"u8, candidate.Chosen);
        json.WriteString("reason"u8, candidate.Reason);
    }

    public static AllocationCandidate Read(JsonObjectReader members) => new(
        members.Text("node"),
        members.State("state"),
        members.Number("load") ?? double.NaN,
        members.Number("cpuUsage"),
        (int)members.Whole("leases", int.MaxValue, 0),
        members.Flag("chosen"),
        members.Text("reason"));
}
