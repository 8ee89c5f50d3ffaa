using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Storage;

/// <summary>The stored outcome of a call.</summary>
/// <param name="Reply">The reply, with the call's id.</param>
/// <param name="SentAt">The call's <see cref="RoomRequest.SentAt"/>.</param>
/// <param name="ResentAt">The latest <see cref="RoomRequest.SentAt"/> of a resend that has run in this slot; 0 if none has.</param>
internal readonly record struct Receipt(RoomReply Reply, long SentAt, long ResentAt)
{
    /// <summary>Counts the receipts that this actor has recorded; 0 for one that it has loaded.</summary>
    public long Number { get; init; }

    /// <summary>Whether the reply is still stored. Otherwise the receipt only shows that the call has run.</summary>
    public bool HasReply => Reply.Status != RoomStatus.Forgotten;

    /// <summary>An upper bound of the size in the record, with the reply. JSON may need six bytes for a character.</summary>
    public int Bytes => HasReply ? 128 + Reply.Json.Length + (6 * ((Reply.Error?.Length ?? 0) + (Reply.ErrorType?.Length ?? 0))) : 0;

    public static RoomReply DroppedReply(RoomCallId id) =>
        new(id, RoomStatus.Forgotten, []) { Error = "The call has run, and the room no longer has its reply." };
}

/// <summary>
/// The outcomes of a room's recent calls. They are stored with the state, so that a call that is sent again after a crash
/// or a hand-off gets its first reply and does not run twice (R8).
/// </summary>
/// <remarks>
/// When the replies are too large, the oldest are dropped and their ids remain, so that other calls are not affected. Whole
/// receipts are dropped by age and by number. The room remembers how recent those were, and refuses a request that might belong
/// to one of them. A call therefore never saves twice, even if the clocks differ by minutes.
/// </remarks>
internal sealed class CallReceipts
{
    public const int MaxBytes = 256 * 1024;

    /// <summary>How many receipts without a reply are kept. Each has at most 80 bytes.</summary>
    public const int MaxIds = 2000;

    private static readonly Dictionary<(long Caller, int Slot), Receipt> None = [];

    private Dictionary<(long Caller, int Slot), Receipt>? _bySlot;
    private long _recorded;

    /// <summary>The latest <see cref="Receipt.SentAt"/> of a dropped receipt.</summary>
    public long ForgottenUpTo { get; set; }

    /// <summary>The latest <see cref="Receipt.ResentAt"/> of a dropped receipt. Only a resend can overtake a first attempt.</summary>
    public long ResendsForgottenUpTo { get; set; }

    public Dictionary<(long Caller, int Slot), Receipt>.ValueCollection All => (_bySlot ?? None).Values;

    /// <summary>Returns the reply to a request that may belong to a receipt that was dropped.</summary>
    public static RoomReply TooOld(RoomRequest request) =>
        RoomReply.Of(request, RoomStatus.Forgotten, "The room no longer remembers calls of that age. If this repeats, check the clocks of the workers.");

    /// <summary>Returns the reply for a request that must not run, or <see langword="null"/> if it is new.</summary>
    public RoomReply? Find(RoomRequest request)
    {
        var id = request.Id;
        if (_bySlot is not null && _bySlot.TryGetValue((id.Caller, id.Slot), out var receipt) && receipt.Reply.Id.Sequence >= id.Sequence)
            return receipt.Reply.Id == id ? receipt.Reply : RoomReply.Of(request, RoomStatus.Forgotten, "The caller has given up on this call.");
        return request.SentAt <= (request.IsResend ? ForgottenUpTo : ResendsForgottenUpTo) ? TooOld(request) : null;
    }

    /// <summary>Stores the outcome of a request, and returns the reply marked as recorded.</summary>
    public RoomReply Record(RoomRequest request, RoomReply reply)
    {
        // A receipt holds the JSON alone, by whose size it is limited.
        reply = reply with { IsRecorded = true, Json = reply.Json };
        Add(new Receipt(reply, request.SentAt, request.IsResend ? request.SentAt : 0) { Number = ++_recorded });
        return reply;
    }

    /// <summary>Stores only that a request has run, and returns its reply marked as recorded. The request must have changed nothing.</summary>
    /// <remarks>The mark stops the other attempts of the call. It has the form of a failure.</remarks>
    public RoomReply Mark(RoomRequest request, RoomReply reply)
    {
        Record(request, RoomReply.Of(request, RoomStatus.Failed) with { ErrorType = RoomReply.MarkType });
        return reply with { IsRecorded = true };
    }

    /// <summary>Adds a receipt. It replaces the earlier one of its slot.</summary>
    public void Add(Receipt receipt)
    {
        _bySlot ??= [];
        var slot = SlotOf(receipt);
        if (_bySlot.TryGetValue(slot, out var other))
        {
            var later = other.Reply.Id.Sequence > receipt.Reply.Id.Sequence ? other : receipt;
            receipt = later with { SentAt = Math.Max(receipt.SentAt, other.SentAt), ResentAt = Math.Max(receipt.ResentAt, other.ResentAt) };
        }

        _bySlot[slot] = receipt;
    }

    /// <summary>Drops the receipts of calls sent before a time, and then the oldest replies and ids until the rest fits.</summary>
    public void Trim(long sentBefore)
    {
        if (_bySlot is null)
            return;
        var bytes = 0;
        foreach (var receipt in _bySlot.Values)
        {
            if (receipt.SentAt < sentBefore)
                Forget(receipt);
            else
                bytes += receipt.Bytes;
        }

        if (bytes <= MaxBytes)
            return;
        foreach (var receipt in _bySlot.Values.Where(receipt => receipt.HasReply).OrderBy(receipt => (receipt.Number, receipt.SentAt)).ToList())
        {
            _bySlot[SlotOf(receipt)] = receipt with { Reply = Receipt.DroppedReply(receipt.Reply.Id) };
            if ((bytes -= receipt.Bytes) <= MaxBytes)
                break;
        }

        foreach (var receipt in _bySlot.Values.Where(receipt => !receipt.HasReply).OrderByDescending(receipt => receipt.SentAt).Skip(MaxIds).ToList())
            Forget(receipt);
    }

    private static (long Caller, int Slot) SlotOf(Receipt receipt) => (receipt.Reply.Id.Caller, receipt.Reply.Id.Slot);

    private void Forget(Receipt receipt)
    {
        _bySlot!.Remove(SlotOf(receipt));
        ForgottenUpTo = Math.Max(ForgottenUpTo, receipt.SentAt);
        ResendsForgottenUpTo = Math.Max(ResendsForgottenUpTo, receipt.ResentAt);
    }
}
