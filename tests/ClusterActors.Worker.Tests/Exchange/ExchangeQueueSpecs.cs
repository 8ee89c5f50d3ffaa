using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Tests.Exchange;

/// <summary>The requests for one worker, without actors.</summary>
public class ExchangeQueueSpecs
{
    private readonly SendBudget _budget = new();
    private readonly ExchangeQueue _queue = new(new QueueOptions(4, At(30), 10_000, () => new BroadcastGapNotice()));

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);

    private void Ask(int count, int due = 10, int bytes = 1, bool isUrgent = false)
    {
        for (var i = 0; i < count; i++)
            _queue.Add(new QueuedQuestion(new ExchangeRequest(true, new byte[bytes]), At(due), new CallbackWaiter(_ => { })), isUrgent);
    }

    private void Broadcast(int count, int at = 0)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.True(_budget.TryTake(1));
            var delivery = new Delivery(_budget, 1, null);
            _queue.Add(new QueuedBroadcast(new ExchangeRequest(true, default), delivery), At(at));
            delivery.Release();
        }
    }

    private List<(long Seq, ExchangeRequest Request)> Send(int at = 0)
    {
        List<(long, ExchangeRequest)> sent = [];
        while (_queue.Next(At(at)) is { } next)
            sent.Add(next);
        return sent;
    }

    /// <summary>The numbers of what is sent: <c>?</c> is a question, <c>+</c> a resend and <c>!</c> a gap notice.</summary>
    private string Sent(int at = 0) => string.Join(' ', Send(at).Select(each => each.Request switch
    {
        { Number: 0 } => "?",
        { Use: ExchangeUse.Gap } => $"{each.Request.Number}!",
        _ => $"{each.Request.Number}{(each.Request.IsResent ? "+" : "")}",
    }));

    [Fact]
    public void Questions_go_out_in_order_a_window_at_a_time()
    {
        Ask(40);
        Assert.Equal(Enumerable.Range(1, ExchangeQueue.Window).Select(seq => (long)seq), Send().Select(each => each.Seq));

        _queue.Complete(5, default);

        Assert.Null(_queue.Find(5));
        Assert.Equal([33], Send().Select(each => each.Seq));
    }

    [Fact]
    public void After_a_lost_link_numbered_requests_are_resent_and_questions_are_not()
    {
        Broadcast(2);
        Ask(1);
        Broadcast(3);
        Ask(1);
        Assert.Equal("1 2 ? 3 4", Sent());
        _queue.Complete(1, default);

        Assert.Single(_queue.Disconnected());

        Assert.Equal("2+ 3+ 4+ 5 ?", Sent());
    }

    [Fact]
    public void Urgent_questions_overtake_numbered_requests_and_leave_room_for_them()
    {
        Broadcast(5);
        Ask(40, isUrgent: true);

        Assert.Equal($"{string.Join(' ', Enumerable.Repeat("?", 28))} 1 2 3 4", Sent());
    }

    [Fact]
    public void Sent_and_unsent_questions_time_out_and_sent_questions_still_occupy_the_window()
    {
        Ask(33, due: 2);
        Ask(1, due: 9);
        Send();
        Assert.Empty(_queue.AbandonLate(At(1)));

        Assert.Equal(32, _queue.AbandonLate(At(2)).Count);
        Assert.Single(_queue.RemoveUnsent(At(2)));

        Assert.Equal("", Sent());
        _queue.Complete(1, At(3));
        Assert.Equal("?", Sent());
    }

    [Fact]
    public void The_queue_is_full_at_4096_questions_or_16_MiB()
    {
        Ask(4095);
        Assert.False(_queue.IsFull);
        Ask(1);
        Assert.True(_queue.IsFull);
        _queue.RemoveUnsent(TimeSpan.MaxValue);
        Assert.False(_queue.IsFull);
        Ask(1, bytes: 16 * 1024 * 1024);
        Assert.True(_queue.IsFull);
    }

    [Fact]
    public void A_slow_worker_holds_the_budget_and_loses_nothing()
    {
        Broadcast(100);

        for (var second = 4; second < 200; second += 4)
        {
            Send(second);
            _queue.Complete(second / 4, At(second));
            Assert.Equal((0, false), (_queue.Trim(At(second + 3)), _queue.IsStalled));
        }

        Assert.Equal(100 - 49, _budget.Bytes);
    }

    [Fact]
    public void A_silent_worker_frees_the_budget_and_later_gets_a_gap_notice_before_the_retained_messages()
    {
        Broadcast(2);
        Broadcast(2, at: 20);
        Send();

        Assert.Equal((0, true, 0), (_queue.Trim(At(25)), _queue.IsStalled, _budget.Bytes));
        Assert.Equal(2, _queue.Trim(At(30)));
        _queue.Disconnected();

        Assert.Equal("2! 3+ 4+", Sent(30));
    }

    [Fact]
    public void The_reply_to_a_gap_notice_does_not_confirm_messages_dropped_after_it()
    {
        Broadcast(1);
        _queue.Trim(At(30));
        var notice = Assert.Single(Send(30));
        Broadcast(25, at: 31);
        Assert.Equal(6, _queue.Trim(At(31)));

        _queue.Complete(notice.Seq, At(32));

        Assert.Equal("7! 8 9 10", Sent(32));
    }
}
