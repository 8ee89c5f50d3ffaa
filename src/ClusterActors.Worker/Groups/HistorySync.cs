using ClusterActors.Actors.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// Exchanges message histories with the other workers, and tells them when messages are delayed (PROTOCOL.md section
/// 4.13). Used by one actor.
/// </summary>
/// <param name="settings">Settings.</param>
/// <param name="kept">The histories here.</param>
/// <param name="fleet">The other workers.</param>
/// <param name="clock">The actor's clock.</param>
internal sealed class HistorySync(GroupsSettings settings, MessageHistory kept, GroupFleet fleet, Func<TimeSpan> clock)
{
    // Shorter delays are covered by KeptMessages.Overlap.
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(2);

    private TimeSpan? _unreportedSince;
    private TimeSpan _nextReportAt;

    /// <summary>Whether no delay waits to be reported.</summary>
    public bool IsIdle => _unreportedSince is null;

    /// <summary>Merges the other workers' history of a group into the one here. They must know that the group is wanted.</summary>
    /// <param name="group">The group.</param>
    /// <param name="done">Called afterwards, possibly during this call.</param>
    public void Fetch(string group, Action done)
    {
        var peers = fleet.CandidatePeersFor(group);
        var isComplete = fleet.IsKnown;
        List<GroupPeer> missing = [.. peers.Where(peer => peer.IsSilent)];
        List<FetchedHistory> answers = [];
        var (askedAt, left) = (clock(), peers.Count - missing.Count + 1);
        foreach (var peer in peers.Except(missing).ToList())
        {
            fleet.Ask(peer, new GroupContent.Kept(group), FetchTimeout, reply =>
            {
                if (reply.Answer is { } answer && GroupCodec.ReadKept(answer.Payload) is { } messages)
                    answers.Add(new FetchedHistory(peer.Node, messages, clock()));
                else
                    missing.Add(peer);
                CountDown();
            });
        }

        CountDown();

        void CountDown()
        {
            if (--left > 0)
                return;
            kept.Merge(group, WithoutNewest(answers, askedAt), isComplete && !missing.Exists(peer => peer.Link.IsExpected), clock());
            done();
        }
    }

    /// <summary>
    /// Answers <see cref="GroupContent.Kept"/>. The answer waits until the asking worker has confirmed the messages queued
    /// for it, because its new member would otherwise get them from the history and again from the stream.
    /// </summary>
    public void Answer(ExchangeLinkEvents.RequestReceived received, GroupPeer? peer, string group)
    {
        var askedAt = clock();
        if (peer is null)
            Reply(true);
        else
            peer.Link.WhenConfirmed(askedAt + FetchTimeout, Reply, askedAt);

        void Reply(bool isConfirmed)
        {
            var messages = isConfirmed ? kept.Find(group)?.Export(settings.Node, settings.MaxBytes, askedAt, clock()) ?? [] : [];
            received.Reply(isConfirmed
                ? ExchangeReply.Of(new ExchangeMessage(MessageKind.Binary, GroupCodec.WriteKept(messages)))
                : ExchangeReply.Failed(FailureCode.Timeout, "earlier messages for the asking worker are not confirmed yet"));
        }
    }

    /// <summary>Records that messages of a given age have only just arrived, or have not arrived, at some worker.</summary>
    public void ReportDelay(TimeSpan age, TimeSpan now)
    {
        if (age < MinDelay)
            return;
        kept.Delays.Add(now - age, now);
        if (!(_unreportedSince < now - age))
            _unreportedSince = now - age;
    }

    /// <summary>Looks for delayed messages in the queues, and reports delays to the other workers.</summary>
    public void Tick()
    {
        var now = clock();
        foreach (var peer in fleet.Peers)
        {
            // The receiver of a gap notice reports that delay itself, unless it has restarted.
            if (peer.Link.IsExpected && peer.Link.Queue.Unconfirmed.FirstOrDefault() is { } oldest)
                ReportDelay(now - oldest.FirstAt, now);
        }

        if (_unreportedSince is not { } since || now < _nextReportAt)
            return;
        (_unreportedSince, _nextReportAt) = (null, now + MinDelay);
        if (kept.Bytes == 0)
            return;
        foreach (var peer in fleet.Peers.Where(peer => peer is { HasAnswered: true, IsSilent: false }))
            fleet.Ask(peer, new GroupContent.Delay(WireAge.Of(now - since)), FetchTimeout, static _ => { });
    }

    /// <summary>
    /// Leaves out what one worker has received from another since the question. If the origin has answered, such a message
    /// is in that answer or still on its way here.
    /// </summary>
    private static IEnumerable<FetchedHistory> WithoutNewest(List<FetchedHistory> answers, TimeSpan askedAt)
    {
        var answered = answers.Select(answer => answer.Node).ToHashSet(StringComparer.Ordinal);
        return answers.Select(answer => answer with
        {
            Messages = answer.Messages.RemoveAll(
                message => message.Origin != answer.Node && answered.Contains(message.Origin) && answer.TimeOf(message) >= askedAt),
        });
    }
}
