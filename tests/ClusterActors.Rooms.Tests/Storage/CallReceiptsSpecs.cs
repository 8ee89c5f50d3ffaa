using System.Text;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

public class CallReceiptsSpecs
{
    private readonly CallReceipts _receipts = new();

    [Fact]
    public void A_stored_room_record_round_trips_byte_for_byte()
    {
        const string Json = """
            {"format":5,"state":{"a":[1]},"alarms":{"close":[5000,2]},"indexed":[4000,77],"forgotten":[3,2],"calls":[[9,0,1,10,0,0,"ok"],[9,1,2,11,11,0],[9,2,3,12,12,1,"bad","System.Exception"]]}
            """;

        var record = RoomRecordJson.Read(Encoding.UTF8.GetBytes(Json), out var receipts);

        Assert.Equal((new Alarm(5000, 2), new IndexPosition(4000, 77)), (record.Alarms["close"], record.Indexed));
        Assert.Equal("\"ok\""u8.ToArray(), receipts.Find(Request(slot: 0, sequence: 1, sentAt: 10))!.Json);
        Assert.Equal(Json, Encoding.UTF8.GetString(RoomRecordJson.Write(record, receipts).Span));
    }

    [Fact]
    public void A_slot_keeps_only_its_last_call_and_refuses_earlier_ones()
    {
        for (var sequence = 1; sequence <= 1000; sequence++)
            Record(Request(slot: 0, sequence, sentAt: sequence));

        Assert.Single(_receipts.All);
        Assert.Equal(RoomStatus.Forgotten, _receipts.Find(Request(slot: 0, sequence: 999, sentAt: 999))!.Status);
        Assert.Equal(RoomStatus.Done, _receipts.Find(Request(slot: 0, sequence: 1000, sentAt: 1000))!.Status);
        Assert.Null(_receipts.Find(Request(slot: 0, sequence: 1001, sentAt: 1)));
    }

    [Fact]
    public void Receipts_are_bounded_and_a_resend_of_a_dropped_one_is_refused()
    {
        for (var slot = 0; slot < 100; slot++)
            Record(Request(slot, sequence: 1, sentAt: 100 + slot), bytes: 60_000);

        _receipts.Trim(sentBefore: 0);

        Assert.InRange(RoomRecordJson.Write(RoomRecord.Empty, _receipts).Length, 1, CallReceipts.MaxBytes);
        Assert.Equal(RoomStatus.Done, _receipts.Find(Request(slot: 99, sequence: 1, sentAt: 199, isResend: true))!.Status);
        Assert.Equal(RoomStatus.Forgotten, _receipts.Find(Request(slot: 0, sequence: 1, sentAt: 100, isResend: true))!.Status);
        Assert.Null(_receipts.Find(Request(slot: 500, sequence: 1, sentAt: 100)));
    }

    [Theory]
    [InlineData(2000, 0)]
    [InlineData(0, 2000)]
    public void Long_errors_count_towards_the_limit_as_they_are_escaped(int error, int errorType)
    {
        for (var slot = 0; slot < 100; slot++)
        {
            var request = Request(slot, sequence: 1, sentAt: 100);
            _receipts.Record(request, new RoomReply(request.Id, RoomStatus.Failed, []) { Error = new('\u0001', error), ErrorType = new('\u0001', errorType) });
        }

        _receipts.Trim(sentBefore: 0);

        Assert.InRange(RoomRecordJson.Write(RoomRecord.Empty, _receipts).Length, CallReceipts.MaxBytes / 2, CallReceipts.MaxBytes);
    }

    [Fact]
    public void A_receipt_that_is_added_late_does_not_replace_a_later_call_of_its_slot()
    {
        var later = Request(slot: 0, sequence: 2, sentAt: 200);
        Record(later);
        Record(Request(slot: 0, sequence: 1, sentAt: 100));

        Assert.True(_receipts.Find(later) is { Status: RoomStatus.Done, IsRecorded: true });
        _receipts.Trim(sentBefore: 300);
        Assert.Equal(RoomStatus.Forgotten, _receipts.Find(Request(slot: 0, sequence: 2, sentAt: 200, isResend: true))?.Status);
    }

    [Fact]
    public void A_resend_is_refused_if_its_receipt_may_have_been_dropped_by_age()
    {
        Record(Request(slot: 0, sequence: 1, sentAt: 100), bytes: 10);

        _receipts.Trim(sentBefore: 101);

        Assert.Empty(_receipts.All);
        Assert.Equal(RoomStatus.Forgotten, _receipts.Find(Request(slot: 0, sequence: 1, sentAt: 100, isResend: true))?.Status);
        Assert.Null(_receipts.Find(Request(slot: 1, sequence: 1, sentAt: 101, isResend: true)));
    }

    [Fact]
    public void Large_replies_do_not_make_a_room_refuse_other_calls_also_after_a_move()
    {
        for (var slot = 0; slot < 100; slot++)
            Record(Request(slot, sequence: 1, sentAt: 200 - slot, isResend: true), bytes: 60_000);
        _receipts.Trim(sentBefore: 0);

        var json = RoomRecordJson.Write(RoomRecord.Empty, _receipts);
        RoomRecordJson.Read(json, out var loaded);

        Assert.Null(loaded.Find(Request(slot: 500, sequence: 1, sentAt: 100, isResend: true)));
        Assert.Equal(RoomStatus.Done, loaded.Find(Request(slot: 99, sequence: 1, sentAt: 101, isResend: true))!.Status);
        Assert.True(loaded.Find(Request(slot: 0, sequence: 1, sentAt: 200, isResend: true)) is { Status: RoomStatus.Forgotten, IsRecorded: false });

        // This is all that version 0.7 reads about the dropped replies.
        Assert.Equal("[200,200]", System.Text.Json.JsonElement.Parse(json.Span).GetProperty("forgotten").GetRawText());
    }

    [Fact]
    public void The_ids_of_dropped_replies_are_bounded()
    {
        for (var slot = 0; slot < 2 * CallReceipts.MaxIds; slot++)
            Record(Request(slot, sequence: 1, sentAt: 100 + slot), bytes: 1000);

        _receipts.Trim(sentBefore: 0);

        Assert.Equal(CallReceipts.MaxIds, _receipts.All.Count(receipt => !receipt.HasReply));
        Assert.Null(_receipts.Find(Request(slot: 9000, sequence: 1, sentAt: 100 + CallReceipts.MaxIds, isResend: true)));
        Assert.Equal(RoomStatus.Forgotten, _receipts.Find(Request(slot: 0, sequence: 1, sentAt: 100, isResend: true))!.Status);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(60)]
    public void Receipts_that_were_dropped_under_a_clock_that_was_ahead_refuse_only_calls_of_that_time(int minutesAhead)
    {
        const long Now = 1_000_000;
        var wrong = Now + (minutesAhead * TimeSpan.MillisecondsPerMinute);
        var forgotten = new ForgottenCalls();
        Record(Request(slot: 0, sequence: 1, sentAt: wrong, isResend: true));
        _receipts.Trim(sentBefore: wrong + 1);

        forgotten.FollowClock(_receipts, RoomRelations.None, Now, longestCall: 40_000);

        var present = Request(slot: 1, sequence: 1, sentAt: Now - 1);
        Assert.Null(_receipts.Find(present) ?? forgotten.Find(present, Now));
        Assert.NotNull(forgotten.Find(Request(slot: 0, sequence: 1, sentAt: wrong, isResend: true), Now));
    }

    [Fact]
    public void A_resend_is_refused_if_a_clock_that_was_briefly_ahead_has_dropped_its_receipt()
    {
        const long Now = 1_000_000;
        const long Wrong = Now + TimeSpan.MillisecondsPerDay;
        Record(Request(slot: 0, sequence: 1, sentAt: Now - 3000));
        Record(Request(slot: 1, sequence: 1, sentAt: Wrong));
        _receipts.Trim(sentBefore: Wrong + 1);

        new ForgottenCalls().FollowClock(_receipts, RoomRelations.None, Now, longestCall: 40_000);

        Assert.Equal(RoomStatus.Forgotten, _receipts.Find(Request(slot: 0, sequence: 1, sentAt: Now - 3000, isResend: true))?.Status);
        Assert.Null(_receipts.Find(Request(slot: 2, sequence: 1, sentAt: Now + 10_000, isResend: true)));
    }

    [Fact]
    public void A_first_attempt_is_refused_if_its_resend_may_have_been_dropped()
    {
        Record(Request(slot: 0, sequence: 1, sentAt: 100, isResend: true));
        Record(Request(slot: 0, sequence: 2, sentAt: 200));

        _receipts.Trim(sentBefore: 300);

        Assert.Empty(_receipts.All);
        Assert.Equal(RoomStatus.Forgotten, _receipts.Find(Request(slot: 0, sequence: 1, sentAt: 100))!.Status);
        Assert.Null(_receipts.Find(Request(slot: 0, sequence: 3, sentAt: 101)));
    }

    private static RoomRequest Request(int slot, long sequence, long sentAt, bool isResend = false) =>
        new(RoomHarness.Key, new CallRequest(new("call", [])), new RoomCallId(9, slot, sequence), sentAt, sentAt + 1000) { IsResend = isResend };

    private void Record(RoomRequest request, int bytes = 1) =>
        _receipts.Record(request, new RoomReply(request.Id, RoomStatus.Done, Encoding.UTF8.GetBytes(new string('1', bytes))));
}
