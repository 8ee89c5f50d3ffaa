using System.Globalization;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>A one-way call that its target has not confirmed yet. The names of all members are part of the stored format.</summary>
/// <remarks>A call that version 0.8 has stored lacks the members that describe failures, and is not set aside.</remarks>
/// <param name="Type">The target's room type.</param>
/// <param name="Id">The target's id.</param>
/// <param name="Call">The name of the call; empty for the end of a stream.</param>
/// <param name="Json">The call as JSON.</param>
/// <param name="Stream">A random number that the consecutive calls to one target share.</param>
/// <param name="Sequence">Counts the calls of the stream.</param>
internal sealed record OneWayCall(string Type, string Id, string Call, byte[] Json, long Stream = 0, long Sequence = 0)
{
    /// <summary>Why a call is not tried again without an operator's confirmation.</summary>
    public const string RepeatProblem =
        "Its calls to other rooms may have taken effect, and would do so again, because its retry is too late or makes different calls.";

    /// <summary>The <see cref="EffectsSince"/> of a call that can only begin anew, so that its retry needs the same confirmation as a late one.</summary>
    public const long LongAgo = 1;

    private const int MaxProblemLength = 300;

    /// <summary>How often the target has failed to handle the call.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Failures { get; init; }

    /// <summary>When to try again, in Unix milliseconds; 0 if no attempt has failed, or the call is set aside.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long RetryAt { get; init; }

    /// <summary>Why the last attempt has failed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Problem { get; init; }

    /// <summary>Whether the call waits for an operator. It is then the only call of its stream.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSetAside { get; init; }

    /// <summary>Its first position, once it has been set aside. The keys of its nested calls come from that one. Records of version 0.10 lack it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public CallPosition? Origin { get; init; }

    /// <summary>When the first failed attempt began whose nested calls may have taken effect, in Unix milliseconds; 0 if none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long EffectsSince { get; init; }

    /// <summary>The turn that has sent it, if that was traced.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TraceOrigin? Trace { get; init; }

    [JsonIgnore]
    public RoomKey Target => new(Type, Id);

    [JsonIgnore]
    public CallPosition Position => new(Stream, Sequence);

    [JsonIgnore]
    public bool IsEnd => Call.Length == 0;

    /// <summary>Identifies a call that is set aside.</summary>
    [JsonIgnore]
    public string Key => Stream.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>About how many bytes it takes in the record.</summary>
    [JsonIgnore]
    public int Bytes => 90 + Type.Length + Id.Length + Call.Length + (Json.Length * 4 / 3) + (Problem?.Length ?? 0) + (Trace is null ? 0 : TraceOrigin.Bytes);

    /// <summary>Returns the call with the time of its next attempt.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="problem">Why the attempt has failed.</param>
    /// <param name="counts">Whether the target has failed to handle the call. Otherwise it was not available.</param>
    public OneWayCall AfterFailure(long now, string problem, bool counts) => this with
    {
        Failures = counts ? Failures + 1 : Failures,
        RetryAt = now + (counts ? RoomRecord.RetryDelay(Failures) : RoomRecord.OneWayRetryDelay),
        Problem = string.Concat(problem.EnumerateRunes().Take(MaxProblemLength)),
    };

    public OneWayCall SetAside() => this with { IsSetAside = true, RetryAt = 0, Origin = Origin ?? Position, Stream = Random.Shared.NextInt64(), Sequence = 1 };

    /// <summary>Returns the call as one whose nested calls all run again.</summary>
    public OneWayCall Renewed() => this with { Origin = null, EffectsSince = 0 };
}

/// <summary>An operator's decision about calls that are set aside.</summary>
/// <param name="Drops">Whether to drop them. Otherwise each gets one more attempt.</param>
/// <param name="Key">The <see cref="OneWayCall.Key"/> of one call; <see langword="null"/> for all.</param>
internal sealed record Resolution(bool Drops, string? Key)
{
    /// <summary>Whether to retry also the calls whose nested calls would take effect a second time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsConfirmed { get; init; }

    public bool Names(OneWayCall call) => call.IsSetAside && (Key ?? call.Key) == call.Key;
}

/// <summary>The place of a one-way call among those from one room to another. The names of its members are part of the stored format.</summary>
/// <param name="Stream">The <see cref="OneWayCall.Stream"/>.</param>
/// <param name="Sequence">The <see cref="OneWayCall.Sequence"/>.</param>
internal readonly record struct CallPosition(long Stream, long Sequence);
