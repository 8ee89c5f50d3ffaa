using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// One actor's links to the other workers: it dials, sends the queues, redials and resends. The exchange and the groups
/// each have their own, so that a slow <see cref="IBusinessHandler.OnExchange"/> cannot delay group messages.
/// </summary>
/// <param name="options">Limits and names.</param>
/// <param name="roster">The workers of the fleet.</param>
/// <param name="self">The actor. It passes the messages that it does not know to <see cref="Handle"/>.</param>
internal sealed class WorkerLinks(LinkOptions options, WorkerRoster roster, IActorRef self)
{
    /// <summary>Stands for the other workers in the result of <see cref="Confirm"/> if they are not known.</summary>
    public const string UnknownWorkers = "*";

    /// <summary>How often the actor calls <see cref="Tick"/>.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan RedialInterval = TimeSpan.FromSeconds(1);

    /// <summary>Raised when the connection to a worker has ended.</summary>
    public event Action<WorkerLink>? Disconnected;

    /// <summary>Raised when a worker has opened a new connection to this one.</summary>
    public event Action<WorkerLink>? PeerConnected;

    /// <summary>Whether no request waits to be sent or answered.</summary>
    public bool IsIdle => roster.All.All(link => link.Queue.IsEmpty);

    /// <summary>A worker of the fleet that has stopped confirming messages, as of the last tick. Any thread may read it.</summary>
    public string? StalledWorker { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private WorkerDiscovery Discovery => roster.Discovery;

    private TimeSpan Now => options.Now();

    /// <summary>Handles a message from the gateway or from a link.</summary>
    /// <returns>False if the message is something else.</returns>
    public bool Handle(object message)
    {
        switch (message)
        {
            case ExchangeLinkEvents.Answered answered:
                HandleReply(answered);
                break;
            case ExchangeLinkEvents.Opened opened:
                HandleOpened(opened);
                break;
            case ExchangeLinkEvents.Failed failed:
                HandleDialFailed(failed);
                break;
            case ExchangeLinkEvents.Ended ended:
                HandleEnded(ended);
                break;
            case ExchangeEvents.PeerLeft left:
                roster.Find(left.Node)?.ClosedWithGoingAway = true;
                break;
            case ExchangeEvents.PeerConnected connected:
                HandlePeerConnected(connected);
                break;
            case GatewayEvents.WorkersAnswered answer:
                roster.Update(answer);
                HandleLookup(answer.Ticket, null);
                break;
            case GatewayEvents.WorkersUnavailable unavailable:
                HandleLookup(unavailable.Ticket, unavailable.Reason);
                break;
            default:
                return false;
        }

        return true;
    }

    /// <summary>Queues a question.</summary>
    /// <param name="to">A node id, or the address of a cluster port.</param>
    /// <param name="request">The question.</param>
    /// <param name="timeout">How long to wait for the reply.</param>
    /// <param name="waiter">Receives the reply on the actor's thread, possibly during this call.</param>
    /// <param name="isUrgent">Whether the question overtakes numbered requests.</param>
    public void Ask(string to, ExchangeRequest request, TimeSpan timeout, IExchangeWaiter waiter, bool isUrgent = false)
    {
        if (roster.FindOrCreate(to) is not { Queue.IsFull: false } link)
        {
            waiter.OnReply(ExchangeReply.Failed(FailureCode.NoCapacity, $"the queue for {to} is full, or there are too many links; it was not sent"));
            return;
        }

        var now = Now;
        link.Queue.Add(new QueuedQuestion(request, now + timeout, waiter), isUrgent);
        Send(link, now);
    }

    /// <summary>Sends what was just added to a queue, and enforces the queue's memory limit.</summary>
    public void Send(WorkerLink link, TimeSpan now)
    {
        link.UsedAt = now;
        if (link.Queue.IsStalled && link.Queue.Bytes > options.Queue.ResendMemory)
            Trim(link, now);
        Advance(link, now);
    }

    /// <summary>Updates the list of workers unless it has only just arrived, and then calls back.</summary>
    public void RefreshWorkers(Action done)
    {
        Discovery.Expire(options.Now());
        Discovery.Refresh(options.Now());
        Discovery.WhenRefreshed(done);
    }

    /// <summary>Calls back when every worker has confirmed what is queued now, or has stalled.</summary>
    public void Flush(Action done) => Discovery.WhenRefreshed(() =>
    {
        var left = roster.Members.Count + 1;
        foreach (var link in roster.Members.ToList())
            link.WhenConfirmed(null, CountDown, Now);
        CountDown(true);

        void CountDown(bool isConfirmed)
        {
            if (--left == 0)
                done();
        }
    });

    /// <summary>Calls back when some workers have confirmed what is queued now, or have stalled.</summary>
    /// <param name="isConcerned">Selects the workers.</param>
    /// <param name="needsList">Whether to wait for a pending list of workers first, even if an earlier one is available.</param>
    /// <param name="completed">Receives those that have not confirmed, in ordinal order.</param>
    public void Confirm(Func<WorkerLink, bool> isConcerned, bool needsList, Action<IReadOnlyList<string>> completed)
    {
        if (needsList || !Discovery.WasComplete)
            Discovery.WhenRefreshed(Wait);
        else
            Wait();

        void Wait()
        {
            var links = roster.Members.Where(link => !link.HasLeft && isConcerned(link)).ToList();
            List<string> unconfirmed = options.IsAlone || roster.Members.Count > 0 || Discovery.Directory.ListedAt is not null ? [] : [UnknownWorkers];
            var left = links.Count + 1;
            foreach (var link in links)
                link.WhenConfirmed(null, isConfirmed => CountDown(isConfirmed || link.HasLeft ? null : link.To), Now);
            CountDown(null);

            void CountDown(string? missing)
            {
                if (missing is not null)
                    unconfirmed.Add(missing);
                if (--left == 0)
                    completed([.. unconfirmed.Order(StringComparer.Ordinal)]);
            }
        }
    }

    /// <summary>Like <see cref="Confirm"/>, for all workers that are expected to answer. It asks for the list if messages wait for it.</summary>
    public void ConfirmAll(Action<IReadOnlyList<string>> completed)
    {
        if (roster.AwaitsList)
            Discovery.Refresh(Now);
        Confirm(link => link.IsExpected, needsList: true, nodes => completed(roster.AwaitsList ? [UnknownWorkers] : [.. nodes.Except([UnknownWorkers])]));
    }

    /// <summary>Applies the timeouts.</summary>
    public void Tick()
    {
        var now = Now;
        roster.Tick(now);
        foreach (var link in roster.All.Where(link => !link.Queue.IsEmpty || link.Connection is not null).ToList())
        {
            Reply(link.Queue.AbandonLate(now), FailureCode.Timeout, $"{link.To} has not answered in time; it may have received the message");
            Reply(link.Queue.RemoveUnsent(now), FailureCode.Unreachable, $"{link.To} could not be reached in time; it was not sent");
            Trim(link, now);
            link.CheckBarriers(now);
            Advance(link, now);

            // The link to a machine that is gone stays open, so no dial asks the leader about that worker.
            if (link is { Connection: not null, Queue.IsStalled: true, UnlistedSince: null })
                Discovery.Refresh(now);
            if (link.Connection is not null && link.Queue.IsEmpty && now - link.UsedAt >= options.IdleTimeout)
                CloseIdle(link);
        }

        StalledWorker = roster.Members.FirstOrDefault(static link => link is { IsExpected: true, Queue: { IsStalled: true, IsEmpty: false } })?.To;
    }

    /// <summary>Fails all questions, and logs and counts the unconfirmed messages.</summary>
    public void Stop()
    {
        foreach (var link in roster.All.ToList())
        {
            Reply(link.Queue.Disconnected(), FailureCode.Timeout, "this server has ended the exchange before the answer came");
            Reply(link.Queue.RemoveUnsent(TimeSpan.MaxValue), FailureCode.Unreachable, "this server has ended the exchange; it was not sent");
            roster.Abandon(link, "this node is stopping");
        }

        roster.Stop();
    }

    private static void Reply(List<QueuedQuestion> questions, string code, string reason)
    {
        foreach (var question in questions)
            question.Waiter.OnReply(ExchangeReply.Failed(code, reason));
    }

    private void SendAll()
    {
        foreach (var link in roster.All.ToList())
            Advance(link, Now);
    }

    private void Advance(WorkerLink link, TimeSpan now)
    {
        if (link.Connection is not null)
        {
            if (link.Transmit(options.Node, now) is > 0 and var resent)
                options.Counters.Add(DeliveryCount.Resent, resent);
            return;
        }

        if (link.IsDialing || (now < link.RetryAt && !link.Queue.HasQuestions) || link.Queue.IsEmpty)
            return;

        // A node id can look like an address. An address must not wait for the leader, so the refresh only helps the next attempt.
        var isAddress = HostAndPort.TryParse(link.To, out var given) && (link.Stream == 0 || Discovery.Directory.FindAny(link.To) == given);
        if (isAddress && !options.IsAlone)
            Discovery.Refresh(now);

        link.IsDialing = true;
        if (isAddress)
            Dial(link, given);
        else if (Discovery.Directory.Find(link.To) is { } cached)
            Dial(link, cached, isCached: true);
        else
            Discovery.LookUp(link.To);
    }

    private void Dial(WorkerLink link, HostAndPort address, bool isCached = false)
    {
        link.IsAddressCached = isCached;
        Discovery.Gateway.Tell(new ExchangeLinkCommands.Dial(address, link.To), self);
    }

    // The worker may have restarted at another address since it was listed, so ask the leader before giving up.
    private void HandleDialFailed(ExchangeLinkEvents.Failed failed)
    {
        if (roster.Find(failed.To) is { IsAddressCached: true })
            Discovery.LookUp(failed.To);
        else
            Fail(roster.Find(failed.To), FailureCode.Unreachable, $"{failed.To} cannot be reached: {failed.Reason}");
    }

    private void HandleLookup(long ticket, string? failure)
    {
        var to = roster.Complete(ticket);
        if (to is not null && roster.Find(to) is { } link)
            DialOrFail(link, failure);
        SendAll();
    }

    private void DialOrFail(WorkerLink link, string? failure)
    {
        var listed = Discovery.Directory.FindAny(link.To);
        if (listed is { } address)
        {
            // Without a leader the list can be out of date, so the worker's own address gets every second attempt.
            Dial(link, failure is not null && link.Failures % 2 == 1 ? link.OwnAddress ?? address : address);
            return;
        }

        var (code, reason) = failure switch
        {
            not null => (FailureCode.Unreachable, $"the address of {link.To} cannot be looked up: {failure}"),
            null when Discovery.Directory.IsLost(link.To) => (FailureCode.Unreachable, $"{link.To} was lost, and the managers do not see it either"),
            null => (FailureCode.UnknownNode, $"no worker '{link.To}' is in the fleet now, not counting CshBBrain (Java) servers; "
                + "a worker is named by its node id or by the host:port of its cluster port"),
        };

        // A worker that the leader has lost may still be running. Questions fail early unless it has been in contact since.
        if (link.UnlistedSince > link.ContactAt)
            Reply(link.Queue.RemoveUnsent(TimeSpan.MaxValue), code, reason);
        if ((link.OwnAddress ?? link.ListedAddress) is { } last && !link.Queue.IsEmpty)
            Dial(link, last);
        else
            Fail(link, code, reason);
    }

    private void HandleOpened(ExchangeLinkEvents.Opened opened)
    {
        if (roster.Find(opened.To) is not { Connection: null } link)
        {
            opened.Link.Tell(new ExchangeLinkCommands.Close(), self);
            return;
        }

        (link.Connection, link.IsDialing, link.Failures, link.ClosedWithGoingAway) = (opened.Link, false, 0, false);
        link.Queue.Connected();
        Send(link, Now);
    }

    private void HandlePeerConnected(ExchangeEvents.PeerConnected connected)
    {
        if (roster.Contact(connected.Node) is not { } link)
            return;
        (link.OwnAddress, link.RetryAt, link.ClosedWithGoingAway) = (connected.Address, TimeSpan.Zero, false);
        PeerConnected?.Invoke(link);
        Advance(link, Now);
    }

    private void Fail(WorkerLink? link, string code, string reason)
    {
        if (link is null)
            return;
        var now = Now;
        Discovery.MarkStale(link.To);
        (link.IsDialing, link.RetryAt) = (false, now + RedialInterval);
        link.Failures++;
        link.Queue.Stall();
        Reply(link.Queue.RemoveUnsent(TimeSpan.MaxValue), code, reason);
        link.CheckBarriers(now);
    }

    private void HandleEnded(ExchangeLinkEvents.Ended ended)
    {
        if (roster.Find(ended.To) is not { } link || !ended.Link.Equals(link.Connection))
            return;
        Discovery.MarkStale(link.To);
        (link.Connection, link.RetryAt) = (null, Now + TickInterval);
        var unanswered = link.Queue.Disconnected();
        Disconnected?.Invoke(link);
        Reply(unanswered, FailureCode.Timeout, $"the link to {link.To} was lost before it answered ({ended.Reason}); it may have received the message");
        Advance(link, Now);
    }

    private void HandleReply(ExchangeLinkEvents.Answered answered)
    {
        if (roster.Find(answered.To) is not { } link || link.Queue.Find(answered.Number) is not { } exchange)
            return;

        // The link is closing and did not send the request. It stays in flight, and is resent on the next link.
        var reply = answered.Reply;
        if (exchange is NumberedExchange && reply.Code == FailureCode.Unreachable)
            return;
        var now = link.ContactAt = Now;
        link.Queue.Complete(answered.Number, now);
        if (exchange is QueuedQuestion { IsAbandoned: false } question)
            question.Waiter.OnReply(reply);
        else if (exchange is NumberedExchange { IsAbandoned: false } numbered && reply.Code is not (null or FailureCode.Refused or FailureCode.Internal))
            roster.ReportDropped(link, numbered.Count, $"the request was rejected ({reply.Code}: {reply.Reason})");
        link.CheckBarriers(now);
        Send(link, now);
    }

    private void Trim(WorkerLink link, TimeSpan now) => roster.ReportDropped(
        link, link.Queue.Trim(now), "it does not respond, and worker.groups.resendTimeout or resendMemory is exceeded");

    private void CloseIdle(WorkerLink link)
    {
        options.Log.Debug("Closing the link to {Node}, which was idle for {Seconds} s", link.To, options.IdleTimeout.TotalSeconds);
        link.Connection!.Tell(new ExchangeLinkCommands.Close(), self);
        link.Connection = null;
        link.Queue.Disconnected();
    }
}

/// <summary>What <see cref="WorkerLinks"/> and <see cref="WorkerRoster"/> need.</summary>
internal sealed record LinkOptions
{
    /// <summary>The node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>Whether this worker is in no fleet.</summary>
    public required bool IsAlone { get; init; }

    /// <summary>What the numbered requests carry, for the log.</summary>
    public required string Carries { get; init; }

    /// <summary>The limits of each queue.</summary>
    public required QueueOptions Queue { get; init; }

    /// <summary>
    /// Whether a worker that is discovered later gets the messages of the last seconds, and a notice of the earlier ones. It discards what is
    /// older than its process. Groups need neither, because a worker asks what its members have missed.
    /// </summary>
    public bool KeepsRecent { get; init; }

    /// <summary>How long an unused link stays open.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The actor's clock.</summary>
    public required Func<TimeSpan> Now { get; init; }

    /// <summary>Counts resent and dropped messages.</summary>
    public required DeliveryCounters Counters { get; init; }

    /// <summary>The actor's log.</summary>
    public required ILoggingAdapter Log { get; init; }

    /// <summary>Limits repeated log lines.</summary>
    public required LogThrottle Throttle { get; init; }
}
