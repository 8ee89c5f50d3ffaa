using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// Knows which groups have members on which lanes of this worker, keeps their history, and owns the links that carry
/// group messages to other workers. Every group operation passes through it, so local members get messages in the order
/// of its mailbox, however slow other workers are.
/// </summary>
internal sealed class GroupsActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly LogThrottle _throttle = LogThrottle.Of(Context.System);
    private readonly GroupsSettings _settings;
    private readonly long _start;
    private readonly Interest _interest = new();
    private readonly MessageHistory _messageHistory;
    private readonly Dictionary<string, LocalGroup> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<(GroupCommands.Join Join, LaneMembers Members)>> _fetching = new(StringComparer.Ordinal);
    private WorkerLinks _links = null!;
    private LinkTicks _ticks = null!;
    private GroupFleet _fleet = null!;
    private InterestPublisher _publisher = null!;
    private HistorySync _history = null!;
    private RemoteChanges _changes = null!;
    private MemberWatches _watches = null!;
    private StoreNotices _storeNotices = null!;

    public GroupsActor(GroupsSettings settings)
    {
        _settings = settings;
        _start = settings.Time.GetTimestamp();
        _messageHistory = new MessageHistory(settings.HistoryLength, settings.KeptBytes, _interest);
    }

    private TimeSpan Now => _settings.Time.GetElapsedTime(_start);

    public static Props Props(GroupsSettings settings) => Akka.Actor.Props.Create(() => new GroupsActor(settings));

    protected override void PreStart()
    {
        var options = new LinkOptions
        {
            Node = _settings.Node,
            IsAlone = _settings.IsAlone,
            Carries = "group messages",
            Queue = new QueueOptions(
                GroupFleet.BatchWindow, _settings.ResendTimeout, _settings.ResendMemory, () => new GroupGapNotice(new GroupSet(_settings.MaxBytes))),
            Now = () => Now,
            Counters = _settings.Counters,
            Log = Log,
            Throttle = _throttle,
        };
        var roster = new WorkerRoster(options, new WorkerDiscovery(_settings.Node, _settings.Gateway, Self));
        _links = new WorkerLinks(options, roster, Self);
        HealthWatch.Of(Context.System).Add(
            "backplane", () => _links.StalledWorker is { } worker ? $"messages to groups and users do not reach {worker}; check it and the network" : null);
        _fleet = new GroupFleet(_settings, _interest, options, roster, _links);
        _changes = new RemoteChanges(_fleet);
        _history = new HistorySync(_settings, _messageHistory, _fleet, options.Now);
        _publisher = new InterestPublisher(_settings, options, _fleet, roster.Discovery, Timers);
        _watches = new MemberWatches(_interest, _fleet, _publisher, options.Now, Self);
        _storeNotices = new StoreNotices(_interest, _fleet, _publisher);
        _links.Disconnected += _ => _watches.Check(hasLostLink: true);
        _fleet.Discovered += peer => _publisher.Discover(peer, _groups.Values);
        _publisher.GapFound += HandleGap;
        _publisher.PeerSilent += _messageHistory.InvalidateAll;
        _links.Disconnected += _ => _messageHistory.InvalidateAll();
        _links.PeerConnected += link => _publisher.Retry(_fleet.Find(link.To)!);
        _ticks = new LinkTicks(Context.System.Scheduler, Self, new Tick());
    }

    protected override void PostStop()
    {
        _ticks.Stop();
        _settings.Budget.Close();
        _watches.Stop();
        _publisher.Stop();
        _links.Stop();
    }

    protected override void OnReceive(object message)
    {
        _ticks.IsIdle = false;
        switch (message)
        {
            case GroupCommands.Send send:
                Send(send);
                break;
            case GroupCommands.RunInOrder run:
                run.Action();
                break;
            case ExchangeLinkEvents.RequestReceived received:
                Receive(received);
                break;
            case GroupCommands.Add add:
                Add(add);
                break;
            case GroupCommands.Join join:
                Join(join);
                break;
            case GroupCommands.Remove remove:
                Remove(remove);
                break;
            case GroupCommands.Change change:
                _publisher.TurnOn();
                _changes.Send(change, Now);
                break;
            case GroupCommands.Confirm confirm:
                _fleet.Confirm(confirm.Message, confirm.Completed);
                break;
            case GroupLanes.MemberAdded joined:
                _watches.Announce(((LocalGroup)joined.Members.Group).Name, joined.Client, hasJoined: true);
                break;
            case GroupLanes.MemberRemoved left:
                Leave((LocalGroup)left.Members.Group, left.Members, left.Client);
                break;
            case GroupCommands.Watch watch:
                _watches.Add(watch.Group, watch.Watcher);
                break;
            case GroupCommands.Unwatch unwatch:
                _watches.Remove(unwatch.Group, unwatch.Watcher);
                break;
            case GroupCommands.ListenToStore listen:
                _storeNotices.Listen(listen.Listener);
                break;
            case GroupCommands.AnnounceStoreChange change:
                _storeNotices.Announce(change.IsWatched);
                break;
            case GroupCommands.Count count:
                _publisher.TurnOn();
                _publisher.WhenPublished(_groups.GetValueOrDefault(count.Group), () => Count(count));
                break;
            case GroupCommands.ListLocal list:
                list.Completed([.. _groups.Keys.Where(name => name.StartsWith(list.Prefix, StringComparison.Ordinal))]);
                break;
            case ExchangeEvents.GroupGap gap:
                HandleGap(gap.From, gap.Gap);
                break;
            case ExchangeCommands.RefreshWorkers refresh:
                _links.RefreshWorkers(refresh.Done);
                break;
            case ExchangeCommands.Confirm all:
                _links.ConfirmAll(all.Completed);
                break;
            case ExchangeCommands.Flush flush:
                _links.Flush(flush.Done);
                break;
            case InterestPublisher.PauseOver:
                _publisher.EndPause();
                break;
            case Tick:
                _links.Tick();
                _publisher.Tick();
                _history.Tick();
                _changes.Tick();
                _watches.Check(hasLostLink: false);
                _ticks.IsIdle = _links.IsIdle && _publisher.IsIdle && _history.IsIdle && _changes.IsIdle;
                break;
            case GatewayEvents.WorkersAnswered:
                _links.Handle(message);
                _publisher.Publish();
                break;
            default:
                if (!_links.Handle(message))
                    Unhandled(message);
                break;
        }
    }

    private static ExchangeReply Binary(byte[] answer) => ExchangeReply.Of(new ExchangeMessage(MessageKind.Binary, answer));

    private static FramedActor.CloseRequest CreateCloseRequest(GroupMessage close) =>
        GroupLanes.CreateCloseRequest(Encoding.UTF8.GetString(close.Payload.Span));

    private ImmutableArray<LaneMembers> LanesOf(string group) => _groups.TryGetValue(group, out var found) ? found.Lanes : [];

    private void Send(GroupCommands.Send send)
    {
        var (message, now, version) = (send.Message, Now, _interest.Version);
        if (message.Connection.Length > 0)
        {
            SendToConnection(send);
            return;
        }

        _publisher.UsedAt = now;
        if (message.Id.Length > 0)
            _messageHistory.Add(message with { Origin = send.Origin ?? _settings.Node }, now);

        // The other workers first: it takes them longer.
        if (send.Origin is null)
        {
            _publisher.TurnOn();
            _fleet.Send(message, send.Delivery, now);
        }

        if (message.Operation == GroupOperation.Send)
        {
            var group = GroupName.IsUserGroup(message.Group) ? null : message.Group;
            _settings.Clients.Send(LanesOf(message.Group), GroupFleet.ToExchange(message), group, Excluded(message), send.Done);
        }
        else
        {
            if (message.GapAgeMs == 0)
                _settings.Clients.Close(LanesOf(message.Group), CreateCloseRequest(message));
            else if (_groups.GetValueOrDefault(message.Group) is { } group && group.CreatedAt <= now - TimeSpan.FromMilliseconds(message.GapAgeMs))
                ReportGap(send.Origin ?? _settings.Node, [group], []);
            send.Done();
        }

        if (_interest.Version != version)
            _publisher.Publish();
    }

    private HashSet<IWorkerClient>? Excluded(GroupMessage message) =>
        message.Except.IsEmpty ? null : [.. message.Except.Select(_settings.Connections.Find).OfType<IWorkerClient>()];

    private void SendToConnection(GroupCommands.Send send)
    {
        var message = send.Message;
        var client = _settings.Connections.Find(message.Connection);
        if (client is not null && message.Operation == GroupOperation.Send)
        {
            _settings.Clients.Send(client, GroupFleet.ToExchange(message), message.Group.Length == 0 ? null : message.Group, send.Done);
            return;
        }

        if (client is not null)
        {
            _settings.Clients.Close(client, CreateCloseRequest(message));
        }
        else if (send.Origin is null && !_settings.IsAlone && ConnectionIds.NodeOf(message.Connection) is var node && node != _settings.Node)
        {
            _publisher.TurnOn();
            _fleet.SendTo(node, message, send.Delivery, Now);
        }

        send.Done();
    }

    /// <summary>Adds or removes a client for another worker, and replies when the change has taken effect.</summary>
    private void Change(string from, GroupMessage message)
    {
        if (_settings.Connections.Find(message.Connection) is not { } client || !CommandRequest.IsName(message.Group))
        {
            Reply(GroupOperation.NotDone);
            return;
        }

        if (message.Operation == GroupOperation.Remove)
        {
            _settings.Limit.Free(client, message.Group);
            Remove(new GroupCommands.Remove(message.Group, client));
            Reply(GroupOperation.Done);
            return;
        }

        try
        {
            _settings.Limit.Take(client, message.Group);
        }
        catch (InvalidOperationException limit)
        {
            Reply(GroupOperation.NotDone, limit.Message);
            return;
        }

        client.NoteGroup(message.Group);
        Add(new GroupCommands.Add(message.Group, client, _settings.Limit, () => Reply(GroupOperation.Done)));

        void Reply(GroupOperation result, string error = "") =>
            _fleet.SendTo(from, message with { Operation = result, Group = "", Payload = Encoding.UTF8.GetBytes(error) }, null, Now);
    }

    private void Add(GroupCommands.Add add)
    {
        var members = Reserve(add.Group, add.Client, add.Limit);
        _settings.Clients.Add(members, add.Client);
        _publisher.WhenPublished((LocalGroup)members.Group, add.Published ?? (static () => { }));
    }

    /// <summary>Counts a client as a member before its lane has added it.</summary>
    private LaneMembers Reserve(string name, IWorkerClient client, MembershipLimit? places)
    {
        if (!_groups.TryGetValue(name, out var group))
        {
            _interest.Add(name);
            _groups[name] = group = new LocalGroup(name, _interest.Version, Now);
        }

        _publisher.TurnOn();
        return group.Join(client.Lane, lane => new LaneMembers(lane, group, Self, places));
    }

    private void Leave(LocalGroup group, LaneMembers members, IClient? member)
    {
        if (member is not null)
            _watches.Announce(group.Name, member, hasJoined: false);
        group.Leave(members);
        if (!group.IsEmpty)
            return;
        _groups.Remove(group.Name);
        _interest.Remove(group.Name);
        _messageHistory.Leave(group.Name);
        _publisher.Forget(group);
        _publisher.Publish();
    }

    private void Remove(GroupCommands.Remove remove)
    {
        foreach (var waiting in _fetching.GetValueOrDefault(remove.Group)?.Where(each => each.Join.Client == remove.Client).ToList() ?? [])
        {
            _fetching[remove.Group].Remove(waiting);
            waiting.Members.Leave();
            waiting.Join.Completed(false);
        }

        if (_groups.GetValueOrDefault(remove.Group)?.Find(remove.Client.Lane) is { } members)
            _settings.Clients.Remove(members, remove.Client);
    }

    private void Join(GroupCommands.Join join)
    {
        var members = Reserve(join.Group, join.Client, join.Limit);
        if (_fetching.TryGetValue(join.Group, out var waiting))
        {
            waiting.Add((join, members));
            return;
        }

        // A client may have seen a message elsewhere that is still on its way here.
        if (_messageHistory.IsComplete(join.Group) && (join.After is null || _messageHistory.Find(join.Group)!.Contains(join.After)))
        {
            Replay(join, members);
            return;
        }

        // The group stays wanted until the fetch ends, even if the clients that wait for it leave.
        _interest.Add(join.Group);
        _fetching[join.Group] = waiting = [(join, members)];
        _publisher.WhenPublished((LocalGroup)members.Group, () =>
        {
            if (waiting.TrueForAll(each => each.Join is { After: null, MaxMessages: 0 }))
                EndFetch(join.Group);
            else
                _history.Fetch(join.Group, () => EndFetch(join.Group));
        });
    }

    private void EndFetch(string group)
    {
        _fetching.Remove(group, out var waiting);
        foreach (var (join, members) in waiting!)
            Replay(join, members);
        _interest.Remove(group);
        if (!_groups.ContainsKey(group))
            _messageHistory.Leave(group);
        _publisher.Publish();
    }

    private void Replay(GroupCommands.Join join, LaneMembers members)
    {
        var (missed, isAll) = _messageHistory.After(join.Group, join.After, join.MaxMessages);
        _settings.Clients.Add(members, join.Client, join.Group, [.. missed.Select(GroupFleet.ToExchange)], isThere => join.Completed(isThere && isAll));
    }

    private void Count(GroupCommands.Count count) =>
        _settings.Clients.Count(LanesOf(count.Group), count.IsCountOnly, Census.Start(count, _fleet, _settings.Node));

    /// <summary>Handles a request from another worker.</summary>
    private void Receive(ExchangeLinkEvents.RequestReceived received)
    {
        _publisher.TurnOn();
        var (peer, now) = (_fleet.Contact(received.From), Now);
        switch (GroupCodec.Read(received.Request.Content))
        {
            case GroupContent.Messages messages:
                var age = TimeSpan.FromMilliseconds(Math.Min(received.Request.Age, int.MaxValue));
                _history.ReportDelay(age, now);
                foreach (var message in messages.All)
                    _publisher.CheckForGap(peer, message, now - age);
                Deliver(received, messages.All);
                break;
            case GroupContent.Interest interest:
                received.Reply(ApplyInterest(peer, interest, now));
                break;
            case GroupContent.Roster roster:
                _settings.Clients.Count(
                    LanesOf(roster.Group), roster.IsCountOnly, here => received.Reply(Binary(GroupCodec.WriteRoster(here, _settings.MaxBytes))));
                break;
            case GroupContent.Kept kept:
                _history.Answer(received, peer, kept.Group);
                break;
            case GroupContent.Withheld question when peer is not null:
                received.Reply(Binary(GroupCodec.Write(peer.FindWithheld(question, now))));
                break;
            case GroupContent.StoreChanged:
                _ = _storeNotices.ReceiveAsync(() => received.Reply(""));
                break;
            case GroupContent.Delay delay:
                _messageHistory.Delays.Add(now - TimeSpan.FromMilliseconds(delay.Age), now);
                received.Reply("");
                break;
            case null or GroupContent.Gap or GroupContent.Withheld:
                received.Reply(ExchangeReply.Failed(FailureCode.OutOfRange, "the group request is malformed or from a newer version"));
                break;
        }
    }

    private ExchangeReply ApplyInterest(GroupPeer? peer, GroupContent.Interest interest, TimeSpan now)
    {
        if (peer is null)
            return "";
        var isTaken = peer.ApplyInterest(interest, now);
        if (!peer.HasAnswered || interest.Number == 0)
        {
            peer.HasAnswered = true;
            _publisher.Retry(peer);
        }

        return isTaken ? "" : ExchangeReply.Failed(FailureCode.Conflict, "an earlier part of the group list is missing; restart with number 0");
    }

    private void Deliver(ExchangeLinkEvents.RequestReceived received, ImmutableArray<GroupMessage> messages)
    {
        var left = messages.Length;
        if (left == 0)
            received.Reply("");
        Action done = () =>
        {
            if (Interlocked.Decrement(ref left) == 0)
                received.Reply("");
        };
        foreach (var message in messages)
        {
            if (message.Operation is GroupOperation.Send or GroupOperation.Close)
            {
                _watches.Receive(message);
                Send(new GroupCommands.Send(message, done) { Origin = received.From });
                continue;
            }

            if (message.Operation is GroupOperation.Add or GroupOperation.Remove)
                Change(received.From, message);
            else
                _changes.Complete(received.From, message);
            done();
        }
    }

    /// <summary>Reports missing messages to the history, the members, the log and the handler.</summary>
    private void HandleGap(string from, GroupContent.Gap gap)
    {
        var (hashes, now) = (gap.Groups.ToHashSet(), Now);
        _messageHistory.MarkGap(from, IsAffected, now);
        _history.ReportDelay(TimeSpan.FromMilliseconds(gap.Age), now);
        var affected = _groups.Values.Where(group => IsAffected(group.Name)).ToList();
        var connections = _settings.Connections.All.Where(each => IsAffected(GroupName.OfConnection(each.Key))).ToList();
        if (affected.Count + connections.Count > 0)
            ReportGap(from, affected, connections);

        bool IsAffected(string group) => gap.IsAll || hashes.Contains(GroupCodec.Hash(group));
    }

    private void ReportGap(string from, List<LocalGroup> affected, List<KeyValuePair<string, IWorkerClient>> connections)
    {
        _settings.Counters.Add(DeliveryCount.Gaps);
        _throttle.Log(
            Log,
            LogLevel.WarningLevel,
            $"group gap {from}",
            "This worker has missed messages from {Node} for {Count} groups, users or connections; their members {Consequence}",
            from,
            affected.Count + connections.Count,
            _settings.CloseOnGap ? "are disconnected" : "stay connected (worker.groups.closeOnGap = off)");
        foreach (var group in affected.Where(_ => _settings.CloseOnGap))
            _settings.Clients.Close(group.Lanes, GroupLanes.GapCloseRequest);
        foreach (var (_, client) in connections.Where(_ => _settings.CloseOnGap))
            _settings.Clients.Close(client, GroupLanes.GapCloseRequest);
        var names = affected.Select(group => group.Name).Order(StringComparer.Ordinal).ToList();
        _settings.Exchange.Tell(new ExchangeCommands.NotifyHandler(new MessageGap
        {
            From = from,
            Groups = [.. names.Where(name => GroupName.ToUser(name) is null)],
            Users = [.. names.Select(GroupName.ToUser).OfType<string>()],
            Connections = [.. connections.Select(each => each.Key).Order(StringComparer.Ordinal)],
        }));
    }
}
