namespace ClusterActors.Actors.Rooms.Storage;

/// <summary>The stored outcome of a call.</summary>
/// <param name="Reply">The reply, with the call's id.</param>
/// <param name="SentAt">The call's <see cref="RoomRequest.SentAt"/>.</param>
/// <param name="ResentAt">The latest <see cref="RoomRequest.SentAt"/> of a resend that has run in this slot; 0 if none has.</param>
internal readonly record struct Receipt(RoomReply Reply, long SentAt, long ResentAt)
{
    /// <summary>An upper bound of the size in the record. JSON may need six bytes for a character.</summary>
    public int Bytes => 128 + Reply.Json.Length + (6 * ((Reply.Error?.Length ?? 0) + (Reply.ErrorType?.Length ?? 0)));
}

/// <summary>
/// The outcomes of a room's recent calls. They are stored with the state, so that a call that is sent again after a crash
/// or a hand-off gets its first reply and does not run twice.
/// </summary>
/// <remarks>
/// Receipts are dropped by age and by size. The room remembers how recent the dropped ones were, and refuses a request that
/// might belong to one of them. A call therefore never saves twice, whatever the clocks show.
/// </remarks>
internal sealed class CallReceipts
{
    public const int MaxBytes = 256 * 1024;

    private Dictionary<(long Caller, int Slot), Receipt>? _bySlot;

    /// <summary>The latest <see cref="Receipt.SentAt"/> of a dropped receipt.</summary>
    public long ForgottenUpTo { get; set; }

    /// <summary>The latest <see cref="Receipt.ResentAt"/> of a dropped receipt. Only a resend can overtake a first attempt.</summary>
    public long ResendsForgottenUpTo { get; set; }

    public IEnumerable<Receipt> All => _bySlot?.Values ?? Enumerable.Empty<Receipt>();

    /// <summary>Returns the reply for a request that must not run, or <see langword="null"/> if it is new.</summary>
    public RoomReply? Find(RoomRequest request)
    {
        var id = request.Id;
        if (_bySlot is not null && _bySlot.TryGetValue((id.Caller, id.Slot), out var receipt) && receipt.Reply.Id.Sequence >= id.Sequence)
            return receipt.Reply.Id == id ? receipt.Reply : RoomReply.Of(request, RoomStatus.Forgotten, "The caller has given up on this call.");
        return request.SentAt <= (request.IsResend ? ForgottenUpTo : ResendsForgottenUpTo)
            ? RoomReply.Of(request, RoomStatus.Forgotten, "The room no longer remembers calls of that age. If this repeats, check the clocks of the workers.")
            : null;
    }

    /// <summary>Stores the outcome of a request, and returns the reply marked as recorded.</summary>
    public RoomReply Record(RoomRequest request, RoomReply reply)
    {
        reply = reply with { IsRecorded = true };
        Add(new Receipt(reply, request.SentAt, request.IsResend ? request.SentAt : 0));
        return reply;
    }

    /// <summary>Adds a receipt. It replaces the earlier one of its slot.</summary>
    public void Add(Receipt receipt)
    {
        _bySlot ??= [];
        var slot = SlotOf(receipt);
        if (_bySlot.TryGetValue(slot, out var other))
        {
            var later = other.Reply.Id.Sequence > receipt.Reply.Id.Sequence ? other : receipt;
            receipt = new Receipt(later.Reply, Math.Max(receipt.SentAt, other.SentAt), Math.Max(receipt.ResentAt, other.ResentAt));
        }

        _bySlot[slot] = receipt;
    }

    /// <summary>Drops the receipts of calls sent before a time, and then the oldest ones until the rest fits.</summary>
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
        foreach (var receipt in _bySlot.Values.OrderBy(receipt => receipt.SentAt).ToList())
        {
            Forget(receipt);
            if ((bytes -= receipt.Bytes) <= MaxBytes)
                break;
        }
    }

    private static (long Caller, int Slot) SlotOf(Receipt receipt) => (receipt.Reply.Id.Caller, receipt.Reply.Id.Slot);

    private void Forget(Receipt receipt)
    {
        _bySlot!.Remove(SlotOf(receipt));
        ForgottenUpTo = Math.Max(ForgottenUpTo, receipt.SentAt);
        ResendsForgottenUpTo = Math.Max(ResendsForgottenUpTo, receipt.ResentAt);
    }
}
