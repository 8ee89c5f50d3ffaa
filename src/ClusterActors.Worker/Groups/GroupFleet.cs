using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// Routes group messages and questions to the other workers (PROTOCOL.md section 4.13). A worker gets the messages of the
/// groups that it has asked for, and all messages until it has asked. Used by one actor.
/// </summary>
internal sealed class GroupFleet
{
    /// <summary>How often a worker sends its list of wanted groups when nothing has changed.</summary>
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);

    /// <summary>How many batches may be unconfirmed. Messages that are sent meanwhile share the next batch.</summary>
    public const int BatchWindow = 4;

    private const int MaxBatchBytes = 256 * 1024;
    private const int MaxGroupsPerRequest = 4096;

    private readonly Dictionary<string, GroupPeer> _peers = new(StringComparer.Ordinal);
    private readonly UndiscoveredSends _sent = new();
    private readonly GroupsSettings _settings;
    private readonly LinkOptions _options;
    private readonly WorkerRoster _roster;
    private readonly WorkerLinks _links;
    private readonly int _batchBytes;

    /// <param name="settings">Settings and collaborators.</param>
    /// <param name="own">The groups that are wanted here.</param>
    /// <param name="options">The options of the links.</param>
    /// <param name="roster">The workers of the fleet.</param>
    /// <param name="links">The links to them.</param>
    public GroupFleet(GroupsSettings settings, Interest own, LinkOptions options, WorkerRoster roster, WorkerLinks links)
    {
        (_settings, _options, _roster, _links) = (settings, options, roster, links);
        _batchBytes = Math.Min(MaxBatchBytes, settings.MaxBytes);
        var groupsPerRequest = Math.Min(MaxGroupsPerRequest, settings.MaxBytes / (2 * sizeof(ulong)));
        roster.Joined += link =>
        {
            foreach (var batch in link.Queue.Unconfirmed.Cast<GroupBatch>())
                batch.Narrow(link.To);
            var peer = new GroupPeer(link, new InterestSender(own, groupsPerRequest), _sent.MissedWith(roster.Undiscovered)) { ConfirmedAt = options.Now() };
            _peers[link.To] = peer;
            Discovered?.Invoke(peer);
        };
        roster.Removed += link => _peers.Remove(link.To);

        // The worker may come back as a new process with other groups.
        links.Disconnected += link => Find(link.To)?.ForgetInterest();
    }

    /// <summary>Raised when a worker has become one of the <see cref="Peers"/>.</summary>
    public event Action<GroupPeer>? Discovered;

    /// <summary>The other workers.</summary>
    public Dictionary<string, GroupPeer>.ValueCollection Peers => _peers.Values;

    /// <summary>Whether this worker is alone or has learned of the fleet, from the leader or from another worker.</summary>
    public bool IsKnown => _settings.IsAlone || _peers.Count > 0 || _roster.Discovery.Directory.ListedAt is not null;

    /// <summary>Converts a message to what members receive.</summary>
    public static ExchangeMessage ToExchange(GroupMessage message) => new(message.IsText ? MessageKind.Text : MessageKind.Binary, message.Payload);

    /// <summary>Finds a worker.</summary>
    public GroupPeer? Find(string node) => _peers.GetValueOrDefault(node);

    /// <summary>Records that a worker has sent a request, and finds it.</summary>
    public GroupPeer? Contact(string node) => _roster.Contact(node) is null ? null : Find(node);

    /// <summary>Queues a message for the workers that want it.</summary>
    public void Send(GroupMessage message, Delivery? delivery, TimeSpan now)
    {
        if (_settings.IsAlone)
            return;
        var (group, undiscovered) = (GroupCodec.Hash(message.Group), _roster.BeginSend(now));
        if (undiscovered is not null)
            GroupBatch.Append(undiscovered, message, null, _batchBytes, now);
        _sent.Add(group, undiscovered, now);
        var keeper = message.Id.Length > 0 ? FindKeeper(group, now) : null;
        foreach (var peer in _peers.Values)
        {
            if (peer != keeper && !peer.Wants(group, now))
            {
                peer.Withhold(group, now);
                continue;
            }

            Send(peer, peer.WithWithheldAge(GroupBatch.For(peer.Node, message), group, now), delivery, now);
        }
    }

    /// <summary>Queues an operation for one worker. It has no effect if that worker is not in the fleet.</summary>
    public void SendTo(string node, GroupMessage message, Delivery? delivery, TimeSpan now)
    {
        if (Find(node) is { } peer)
        {
            Send(peer, message, delivery, now);
            return;
        }

        // The worker may have started since the last list. It then begins with a copy of this queue.
        _roster.Discovery.Expire(now);
        if (_roster.BeginSend(now) is { } undiscovered)
            GroupBatch.Append(undiscovered, message, null, _batchBytes, now);
    }

    /// <summary>Whether a worker is known to have no connections with ids: it has left, is lost or is not listed.</summary>
    public bool IsGone(string node) =>
        Find(node) is { } peer ? peer.Link.HasLeft || peer.Link.IsLost : _roster.Discovery is { WasComplete: true, IsRefreshing: false };

    /// <summary>Handles <see cref="GroupCommands.Confirm"/>.</summary>
    public void Confirm(GroupMessage message, Action<IReadOnlyList<string>> completed)
    {
        if (ConnectionIds.TryGetNode(message.Connection, out var node))
        {
            if (node == _settings.Node)
                completed([]);
            else
                _links.Confirm(link => link.To == node, needsList: Find(node) is null, completed);
            return;
        }

        var concerned = CandidatePeersFor(message.Group).ConvertAll(peer => peer.Node);
        var known = _peers.Keys.ToHashSet(StringComparer.Ordinal);
        _links.Confirm(link => concerned.Contains(link.To) || !known.Contains(link.To), needsList: false, completed);
    }

    /// <summary>The workers that may have members or history of a group.</summary>
    public List<GroupPeer> CandidatePeersFor(string group)
    {
        var (hash, now) = (GroupCodec.Hash(group), _options.Now());
        return [.. _peers.Values.Where(peer => !peer.Link.HasLeft && (peer.IsSilent || peer.Wants(hash, now)))];
    }

    /// <summary>Asks a worker a question, which overtakes the queued messages.</summary>
    /// <param name="peer">The worker.</param>
    /// <param name="question">The question.</param>
    /// <param name="timeout">How long to wait.</param>
    /// <param name="replied">Receives the reply on the actor's thread, possibly during this call.</param>
    public void Ask(GroupPeer peer, GroupContent question, TimeSpan timeout, Action<ExchangeReply> replied) =>
        _links.Ask(peer.Node, GroupBatch.ToRequest(question), timeout, new CallbackWaiter(replied), isUrgent: true);

    private void Send(GroupPeer peer, GroupMessage message, Delivery? delivery, TimeSpan now)
    {
        GroupBatch.Append(peer.Link.Queue, message, delivery, _batchBytes, now);
        _links.Send(peer.Link, now);
    }

    // History must outlive this worker, even if no other worker has a member.
    private GroupPeer? FindKeeper(ulong group, TimeSpan now) =>
        _peers.Values.Any(peer => !peer.IsSilent && peer.Wants(group, now))
            ? null
            : _peers.Values.Where(peer => peer is { HasAnswered: true, IsSilent: false }).MinBy(peer => GroupCodec.Hash(peer.Node) ^ group);
}
