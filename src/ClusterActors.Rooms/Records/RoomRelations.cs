using System.Collections.Immutable;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>The last one-way call of a stream that has taken effect.</summary>
/// <param name="Stream">The stream.</param>
/// <param name="Sequence">The call.</param>
/// <param name="EndedAt">When the sender ended the stream, in Unix milliseconds; 0 if it has not.</param>
internal sealed record StreamPosition(long Stream, long Sequence, long EndedAt = 0)
{
    /// <summary>The attempt of the next call that is known to have failed; 0 for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int FailedAttempt { get; init; }

    /// <summary>Until when the next call may run, because its journal lasts; 0 if it has none. Version 0.17 drops it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long SafeUntil { get; init; }
}

/// <summary>A subscription to a room that knows its subscribers.</summary>
/// <param name="ConnectionId">The subscriber's connection.</param>
/// <param name="User">The subscriber's user.</param>
/// <param name="Ticket">Greater than that of every earlier subscription of the connection.</param>
internal sealed record Subscription(string ConnectionId, string? User, long Ticket)
{
    /// <summary>Whether the server has made it on its own authority, so that the room's access rules do not apply.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsServer { get; init; }

    [JsonIgnore]
    public Subscriber Subscriber => new(ConnectionId, User);
}

/// <summary>What a room stores about other rooms and about clients. The names of all members are part of the stored format.</summary>
/// <remarks>
/// A sender repeats a one-way call until it is confirmed, and the target recognizes a repetition by its position in the stream.
/// Once the confirmation of the last call is durable, the sender ends the stream, and the target can forget it.
/// Each call searches the calls or streams a few times. They are arrays, because that is ten times as fast as in an immutable list.
/// </remarks>
/// <param name="Outgoing">The one-way calls that are set aside, and then those to deliver, each in order.</param>
/// <param name="Incoming">The streams of one-way calls from other rooms.</param>
/// <param name="ForgottenUpTo">The latest end of a forgotten stream. An attempt that began before it may be a repetition.</param>
/// <param name="Subscriptions">The subscriptions, oldest first.</param>
internal sealed record RoomRelations(
    ImmutableArray<OneWayCall> Outgoing, ImmutableArray<StreamPosition> Incoming, long ForgottenUpTo, ImmutableList<Subscription> Subscriptions)
    : IJsonOnDeserialized
{
    public const int MaxOutgoing = 1000;
    public const int MaxSubscriptions = 1000;

    /// <summary>The limit for the state, relations, jobs and recent history together. The rest of a record's 1 MiB is for receipts and alarms.</summary>
    public const int MaxBytesWithState = 576 * 1024;

    // The calls to failing targets leave the rest of the record to the state and the other targets.
    private const int MaxStuckBytes = 256 * 1024;

    // The calls that store why they have failed.
    private const int MaxProblems = 100;

    // In milliseconds. An ended stream is kept for a while, so that the slow attempts of other streams are not refused.
    private const long KeepEnded = 10_000;
    private const int MaxEnded = 1000;

    public static JsonSerializerOptions Format { get; } = new(JsonSerializerOptions.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        MaxDepth = RawJson.Deep.MaxDepth,
    };

    public static RoomRelations None { get; } = new([], [], 0, []);

    /// <summary>The connections whose subscription the room has ended, until it has run its code for that; <see langword="null"/> for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableList<string>? Removed { get; init; }

    /// <summary>Whether the room was deleted under its subscribers, and has not been used since.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDeleted { get; init; }

    /// <summary>Whether the room has work to do even if nothing calls it.</summary>
    [JsonIgnore]
    public bool NeedsWake => !Subscriptions.IsEmpty || (!Outgoing.IsEmpty && Outgoing.Any(call => !call.IsSetAside));

    /// <summary>The first call of each stream that is being delivered.</summary>
    [JsonIgnore]
    public IEnumerable<OneWayCall> Heads => Outgoing.Where(call => !call.IsSetAside).DistinctBy(call => call.Stream);

    /// <summary>Whether anything would be lost if the record expired.</summary>
    [JsonIgnore]
    public bool IsInUse => !Outgoing.IsEmpty || !Subscriptions.IsEmpty || Incoming.Any(position => position.EndedAt == 0);

    public Subscription? FindSubscription(string connectionId) => Subscriptions.Find(each => each.ConnectionId == connectionId);

    public bool IsRemoved(Subscription subscription) => Removed?.Contains(subscription.ConnectionId) == true;

    public IReadOnlyList<Subscriber> ListSubscribers() => [.. Subscriptions.Where(each => !IsRemoved(each)).Select(each => each.Subscriber)];

    public RoomRelations WithRemoved(string connectionId) => this with { Removed = (Removed ?? []).Add(connectionId) };

    /// <summary>Returns when the room must be woken for its one-way calls and subscribers.</summary>
    public long NextWake(long now) => Heads
        .Select(call => call.RetryAt > now ? call.RetryAt : now + RoomRecord.OneWayRetryDelay)
        .Append(Subscriptions.IsEmpty ? long.MaxValue : now + RoomRecord.SubscriberCheckDelay)
        .Min();

    /// <summary>Returns why a further one-way call does not fit, or <see langword="null"/>. Failing and working targets have separate limits.</summary>
    /// <param name="sent">The calls that the running turn has sent already.</param>
    /// <param name="added">The further call.</param>
    public string? WhyFull(IReadOnlyCollection<OneWayCall> sent, OneWayCall added)
    {
        if (Outgoing.Count(call => !call.IsEnd) + sent.Count < MaxOutgoing && !Outgoing.Any(call => call.Failures > 0 || call.RetryAt != 0))
            return null;
        var failed = Outgoing.Where(call => call is { IsEnd: false, Failures: > 0 } or { IsEnd: false, RetryAt: not 0 }).ToLookup(call => call.Target);
        var isStuck = failed.Contains(added.Target);
        var alike = Outgoing.Concat(sent).Where(call => !call.IsEnd && failed.Contains(call.Target) == isStuck);
        if (!isStuck)
        {
            // A target that hangs has not failed yet, and must not use up the limit of the others either.
            var count = alike.CountBy(call => call.Target)
                .Where(backlog => backlog.Key == added.Target || backlog.Value <= MaxOutgoing / 2)
                .Sum(each => each.Value);
            return count >= MaxOutgoing || alike.Count() >= 2 * MaxOutgoing
                ? $"has {MaxOutgoing} one-way calls that are not delivered yet, which is the limit. The call to {added.Target} does not fit."
                : null;
        }

        var limit = alike.Count(call => call.Target == added.Target) >= MaxOutgoing ? $"{MaxOutgoing} one-way calls to it are undelivered"
            : alike.Append(added).Sum(call => call.Bytes) > MaxStuckBytes ? $"the calls to failing targets would exceed {MaxStuckBytes} bytes"
            : null;
        return limit is null ? null : $"cannot send to {added.Target}, because that room fails and {limit}. See 'clusteractors rooms show' for the sender.";
    }

    /// <summary>Whether a one-way call has taken effect; <see langword="null"/> if that is no longer known.</summary>
    /// <param name="call">The call.</param>
    /// <param name="sentAt">When its attempt began, in Unix milliseconds.</param>
    public bool? HasReceived(CallPosition call, long sentAt) => FindIncoming(call.Stream) is { } position
        ? position.Sequence >= call.Sequence
        : sentAt > ForgottenUpTo ? false : null;

    /// <summary>Returns the relations after a one-way call has taken effect.</summary>
    public RoomRelations WithReceived(CallPosition call) => With(new StreamPosition(call.Stream, call.Sequence));

    /// <summary>Whether this attempt of a one-way call, or a later one, is known to have failed.</summary>
    public bool HasFailed(CallPosition call, int attempt) => attempt > 0 && Before(call)?.FailedAttempt >= attempt;

    /// <summary>Returns the relations after an attempt has failed. A stream in which nothing has taken effect is forgotten like one that has ended.</summary>
    public RoomRelations WithFailedAttempt(CallPosition call, int attempt, long sentAt)
    {
        var isOpen = FindIncoming(call.Stream) is { EndedAt: 0 };
        return With(new StreamPosition(call.Stream, call.Sequence - 1, isOpen ? 0 : sentAt) { FailedAttempt = attempt, SafeUntil = SafeUntil(call) });
    }

    /// <summary>Returns the <see cref="StreamPosition.SafeUntil"/> of a one-way call that has not taken effect.</summary>
    public long SafeUntil(CallPosition call) => Before(call)?.SafeUntil ?? 0;

    public RoomRelations WithSafeUntil(CallPosition call, long time) =>
        With(new StreamPosition(call.Stream, call.Sequence - 1) { FailedAttempt = Before(call)?.FailedAttempt ?? 0, SafeUntil = time });

    /// <summary>Returns the relations after the sender of a stream has ended it. None of its calls runs afterwards, also if none has taken effect.</summary>
    public RoomRelations WithEnded(CallPosition last, long time) =>
        With(new StreamPosition(last.Stream, Math.Max(last.Sequence, FindIncoming(last.Stream)?.Sequence ?? 0), time));

    public RoomRelations With(Subscription subscription) => this with { Subscriptions = Subscriptions.Add(subscription) };

    public RoomRelations Without(Subscription subscription) => this with
    {
        Subscriptions = Subscriptions.Remove(subscription),
        Removed = Removed?.Remove(subscription.ConnectionId) is { IsEmpty: false } rest ? rest : null,
    };

    /// <summary>Appends a one-way call to the open stream to its target, or begins one.</summary>
    public RoomRelations WithOutgoing(OneWayCall call)
    {
        var last = Outgoing.LastOrDefault(each => each is { IsEnd: false, IsSetAside: false } && each.Target == call.Target);
        return this with { Outgoing = Outgoing.Add(call with { Stream = last?.Stream ?? Random.Shared.NextInt64(), Sequence = (last?.Sequence ?? 0) + 1 }) };
    }

    /// <summary>Removes a call that its target has confirmed. If it was the last one of its stream, the stream's end takes its place.</summary>
    public RoomRelations WithoutOutgoing(OneWayCall call)
    {
        var rest = Outgoing is [var only] && only == call ? [] : Outgoing.Remove(call);
        var isOpen = call.IsEnd || rest.Any(each => each.Stream == call.Stream);
        return this with { Outgoing = isOpen ? rest : rest.Add(new OneWayCall(call.Type, call.Id, "", [], call.Stream, call.Sequence)) };
    }

    /// <summary>Replaces a call with its copy that describes a failure.</summary>
    public RoomRelations WithFailed(OneWayCall call, OneWayCall failed) => this with { Outgoing = Outgoing.Replace(call, Fitted(call, failed)) };

    /// <summary>Takes a call out of its stream, so that the later ones are delivered.</summary>
    /// <remarks>It stays in <see cref="Outgoing"/>, in front of the streams. That is part of the stored format.</remarks>
    public RoomRelations WithSetAside(OneWayCall call, OneWayCall aside)
    {
        var rest = WithoutOutgoing(call).Outgoing;
        return this with { Outgoing = rest.Insert(rest.Count(each => each.IsSetAside), Fitted(call, aside)) };
    }

    /// <summary>Drops calls that are set aside, or appends them to their targets' streams. They keep their failures, so they get one attempt.</summary>
    /// <param name="resolution">The operator's decision.</param>
    /// <param name="repeatsEffects">Whether the nested calls of a call would take effect a second time, which needs a confirmation.</param>
    public (RoomRelations Relations, int Count) Resolved(Resolution resolution, Func<OneWayCall, bool> repeatsEffects)
    {
        var calls = Outgoing.Where(call => resolution.Names(call) && (resolution.Drops || resolution.IsConfirmed || !repeatsEffects(call))).ToList();
        var rest = calls.Count == 0 ? this : this with { Outgoing = Outgoing.RemoveRange(calls) };
        var retried = resolution.Drops ? [] : calls.Select(call => (IsRenewed(call) ? call.Renewed() : call) with { IsSetAside = false });
        return (retried.Aggregate(rest, (all, call) => all.WithOutgoing(call)), calls.Count);

        bool IsRenewed(OneWayCall call) => resolution.IsConfirmed && repeatsEffects(call);
    }

    /// <summary>Returns the lowest sequence number of a stream whose call may run again, because it is or was set aside.</summary>
    public long OldestRepeatable(CallPosition upTo) => Outgoing.Aggregate(
        upTo.Sequence, (oldest, call) => call.Origin is { } origin && origin.Stream == upTo.Stream ? Math.Min(oldest, origin.Sequence) : oldest);

    /// <summary>Forgets the streams that ended long ago, and the oldest of too many.</summary>
    public RoomRelations Trimmed(long now)
    {
        if (Incoming.Length <= MaxEnded && !Incoming.Any(each => each.EndedAt != 0 && each.EndedAt < now - KeepEnded))
            return this;
        var ends = Incoming.Select(each => each.EndedAt).OrderDescending();
        var upTo = ends.Where((end, index) => index >= MaxEnded || end < now - KeepEnded).FirstOrDefault();
        return upTo == 0
            ? this
            : this with { Incoming = Incoming.RemoveAll(each => each.EndedAt != 0 && each.EndedAt <= upTo), ForgottenUpTo = Math.Max(ForgottenUpTo, upTo) };
    }

    /// <summary>Returns the size of the JSON if that is above a limit. Otherwise it may return any size up to the limit, which is faster.</summary>
    public int BytesAbove(long limit)
    {
        // JSON needs at most six bytes for a character. The constants cover the names and numbers of each kind of item.
        var most = 160 + (160 * Incoming.Length) + (Removed?.Sum(connection => 3 + (6 * connection.Length)) ?? 0);
        foreach (var call in Outgoing)
        {
            var characters = call.Type.Length + call.Id.Length + call.Call.Length + (call.Problem?.Length ?? 0) + (call.Trace?.Parent.Length ?? 0);
            var hasFailed = call is not { Failures: 0, RetryAt: 0, Origin: null, EffectsSince: 0, IsSetAside: false, Problem: null };
            most += (hasFailed ? 400 : 160) + (6 * characters) + (call.Json.Length * 4 / 3);
        }

        most += Subscriptions.Sum(each => 96 + (6 * (each.ConnectionId.Length + (each.User?.Length ?? 0))));
        return most <= limit ? most : JsonSerializer.SerializeToUtf8Bytes(this, Format).Length;
    }

    void IJsonOnDeserialized.OnDeserialized()
    {
        if (Outgoing.Contains(null!) || Incoming.Contains(null!) || Subscriptions.Contains(null!))
            throw new FormatException("A list contains null.");
    }

    private StreamPosition? Before(CallPosition call) => FindIncoming(call.Stream) is { } position && position.Sequence == call.Sequence - 1 ? position : null;

    private RoomRelations With(StreamPosition position) =>
        this with { Incoming = IndexOfIncoming(position.Stream) is >= 0 and var index ? Incoming.SetItem(index, position) : Incoming.Add(position) };

    private StreamPosition? FindIncoming(long stream) => IndexOfIncoming(stream) is >= 0 and var index ? Incoming[index] : null;

    // The streams that are in use are usually the newest.
    private int IndexOfIncoming(long stream)
    {
        var streams = Incoming.AsSpan();
        var index = streams.Length - 1;
        while (index >= 0 && streams[index].Stream != stream)
            index--;
        return index;
    }

    private OneWayCall Fitted(OneWayCall before, OneWayCall failed) =>
        before.Problem is not null || Outgoing.Count(each => each.Problem is not null) < MaxProblems ? failed : failed with { Problem = null };
}
