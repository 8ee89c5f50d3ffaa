using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Exchange;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Gateway.Clients;
using ClusterActors.Actors.Logs;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Groups;

/// <summary>
/// Knows which groups have members among the clients of this worker and on which lanes these are, keeps messages, and hears of other workers what they send. All that is
/// done with groups here goes through it, so that it takes effect in the order in which it was asked for.
/// </summary>
internal sealed class GroupsActor : UntypedActor, IWithTimers
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Tick Instance { get; } = new();
    }

    /// <summary>Other workers have said what they keep of a group.</summary>
    private sealed record Fetched(string Group, ImmutableArray<GroupMessage> Messages) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // Those that have most of it are among them, and more would only say the same.
    private const int AsksForKept = 4;

    private static readonly TimeSpan KeptTimeout = TimeSpan.FromSeconds(2);

    private readonly GroupsPlan _plan;
    private readonly long _start;
    private readonly Interest _interest = new();
    private readonly KeptMessages _kept;
    private readonly Dictionary<string, LocalGroup> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<(GroupCommands.Join Join, LaneMembers Members)>> _fetching = new(StringComparer.Ordinal);
    private GroupFleet _fleet = null!;

    public GroupsActor(GroupsPlan plan)
    {
        _plan = plan;
        _start = plan.Time.GetTimestamp();
        _kept = new KeptMessages(plan.KeptPerGroup, plan.KeptBytes, _interest);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _plan.Time.GetElapsedTime(_start);

    /// <param name="plan">What it is made of.</param>
    public static Props Props(GroupsPlan plan) => Akka.Actor.Props.Create(() => new GroupsActor(plan));

    protected override void PreStart()
    {
        _fleet = new GroupFleet(_plan, _interest, Self, Timers, Context.GetPartLogger(), LogThrottle.Of(Context.System));
        _plan.Exchange.Tell(new ExchangeCommands.ServeGroups(Self));
        Timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, TimeSpan.FromSeconds(1));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case GroupCommands.Send send:
                Send(send);
                break;
            case GroupCommands.RunInOrder run:
                run.Action();
                break;
            case GroupCommands.Add add:
                var joined = Reserve(add.Group, add.Client, add.Places);
                _plan.Clients.Add(joined, add.Client);
                break;
            case GroupCommands.Join join:
                Join(join);
                break;
            case GroupCommands.Remove remove:
                Remove(remove);
                break;
            case GroupLanes.Left left:
                Leave((LocalGroup)left.Members.Group, left.Members);
                break;
            case GroupCommands.Count count:
                _fleet.TurnOn();
                _fleet.WhenFound(() => Count(count));
                break;
            case ExchangeLinkEvents.Came came:
                Take(came);
                break;
            case GroupFleet.Answered answered:
                _fleet.Handle(answered);
                break;
            case GroupFleet.TellNews:
                _fleet.TellAll();
                break;
            case ExchangeEvents.WorkersFound found:
                _fleet.Found(found.Nodes);
                break;
            case Fetched fetched:
                EndFetch(fetched);
                break;
            case Tick:
                _fleet.Tick();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private ImmutableArray<LaneMembers> LanesOf(string group) => _groups.TryGetValue(group, out var found) ? found.Lanes : [];

    private void Send(GroupCommands.Send send)
    {
        var message = send.Message;
        if (message.Id.Length > 0)
            _kept.Add(message with { Origin = send.Origin ?? _plan.Node }, Now);

        // The others first: it takes them longer.
        if (send.Origin is null)
        {
            _fleet.TurnOn();
            _fleet.Send(message);
        }

        _plan.Clients.Send(LanesOf(message.Group), GroupFleet.ToExchange(message), send.Done);
        _fleet.Changed();
    }

    /// <summary>Counts a client as a member that it is about to be.</summary>
    private LaneMembers Reserve(string name, ClientHandle client, MembershipLimit? places)
    {
        if (!_groups.TryGetValue(name, out var group))
        {
            _groups[name] = group = new LocalGroup(name);
            _interest.Add(name);
            _fleet.Changed();
        }

        // Nobody has to hear of people as long as nobody uses groups.
        if (places is not null)
            _fleet.TurnOn();
        return group.Join(client.Lane, lane => new LaneMembers(lane, group, Self, places));
    }

    private void Leave(LocalGroup group, LaneMembers members)
    {
        group.Leave(members);
        if (!group.IsEmpty)
            return;
        _groups.Remove(group.Name);
        _interest.Remove(group.Name);
        _kept.Leave(group.Name);
        _fleet.Changed();
    }

    private void Remove(GroupCommands.Remove remove)
    {
        foreach (var waiting in _fetching.GetValueOrDefault(remove.Group)?.Where(each => each.Join.Client == remove.Client).ToList() ?? [])
        {
            _fetching[remove.Group].Remove(waiting);
            waiting.Members.Leave(remove.Client);
            waiting.Join.Told(false);
        }

        if (_groups.GetValueOrDefault(remove.Group)?.Find(remove.Client.Lane) is { } members)
            _plan.Clients.Remove(members, remove.Client);
    }

    private void Join(GroupCommands.Join join)
    {
        var members = Reserve(join.Group, join.Client, join.Places);
        if (_fetching.TryGetValue(join.Group, out var waiting))
            waiting.Add((join, members));
        else if (_kept.IsWhole(join.Group))
            Join(join, members);
        else
            Fetch(join, members);
    }

    private void Join(GroupCommands.Join join, LaneMembers members)
    {
        var (missed, isAll) = _kept.Behind(join.Group, join.After, join.Most);
        _plan.Clients.Add(members, join.Client, [.. missed.Select(GroupFleet.ToExchange)], isThere => join.Told(isThere && isAll));
    }

    private void Fetch(GroupCommands.Join join, LaneMembers members)
    {
        _fetching[join.Group] = [(join, members)];
        _fleet.WhenTold(() => Fetch(join.Group));
    }

    private void Fetch(string group)
    {
        var asked = _fleet.WhoWants(group).Take(AsksForKept).ToList();
        var (self, left, all) = (Self, asked.Count, ImmutableList<GroupMessage>.Empty);
        if (left == 0)
        {
            EndFetch(new Fetched(group, []));
            return;
        }

        foreach (var peer in asked)
        {
            _fleet.Ask(peer, new GroupContent.Kept(group), KeptTimeout, reply =>
            {
                if (reply.Answer is { } answer && GroupCodec.ReadKept(answer.Payload) is { } some)
                    ImmutableInterlocked.Update(ref all, static (all, some) => all.AddRange(some), some);
                if (Interlocked.Decrement(ref left) == 0)
                    self.Tell(new Fetched(group, [.. all]), ActorRefs.NoSender);
            });
        }
    }

    private void EndFetch(Fetched fetched)
    {
        _kept.Merge(fetched.Group, fetched.Messages, Now);
        _fetching.Remove(fetched.Group, out var waiting);
        foreach (var (join, members) in waiting!)
            Join(join, members);
        _fleet.Changed();
    }

    private void Count(GroupCommands.Count count)
    {
        var others = _fleet.WhoWants(count.Group);
        var census = new Census(others.Length + 1, count.Told);
        CountHere(count.Group, (number, users) => census.Add(_plan.Node, number, users));
        foreach (var peer in others)
        {
            _fleet.Ask(peer, new GroupContent.Who(count.Group), count.Timeout, reply =>
            {
                if (reply.Answer is { } answer && GroupCodec.ReadMembers(answer.Payload) is var (number, users))
                    census.Add(peer.Node, number, users);
                else if (reply.Code is FailureCode.BadRequest or FailureCode.UnknownAction)
                    census.Add(peer.Node, 0, []);
                else
                    census.Miss(peer.Node);
            });
        }
    }

    private void CountHere(string group, Action<int, IEnumerable<string>> told)
    {
        if (LanesOf(group) is { IsEmpty: false } lanes)
            _plan.Clients.Count(lanes, told);
        else
            told(0, []);
    }

    /// <summary>Another worker tells, sends or asks something.</summary>
    private void Take(ExchangeLinkEvents.Came came)
    {
        _fleet.TurnOn();
        switch (GroupCodec.Read(came.Request.Content))
        {
            case GroupContent.Messages messages:
                Take(came, messages.All);
                break;
            case GroupContent.Interest interest:
                Answer(came, _fleet.Hear(came.From, interest));
                break;
            case GroupContent.Who who:
                CountHere(who.Group, (count, users) => Answer(came, Binary(GroupCodec.WriteMembers(count, Fitting(users)))));
                break;
            case GroupContent.Kept kept:
                Answer(came, Binary(GroupCodec.WriteKept(_kept.Of(kept.Group, _plan.MostBytes, Now))));
                break;
            default:
                Answer(came, ExchangeReply.Failed(FailureCode.OutOfRange, "what was said about groups is malformed, or of a later version"));
                break;
        }
    }

    private void Take(ExchangeLinkEvents.Came came, ImmutableArray<GroupMessage> messages)
    {
        var left = messages.Length;
        if (left == 0)
            Answer(came, "");
        foreach (var message in messages)
        {
            Send(new GroupCommands.Send(message, Done) { Origin = came.From });
        }

        void Done()
        {
            if (Interlocked.Decrement(ref left) == 0)
                Answer(came, "");
        }
    }

    private IEnumerable<string> Fitting(IEnumerable<string> users)
    {
        var bytes = _plan.MostBytes;
        return users.TakeWhile(user => (bytes -= (user.Length * 3) + sizeof(ushort)) > 0);
    }

    private static ExchangeReply Binary(byte[] answer) => ExchangeReply.Of(new ExchangeMessage(MessageKind.Binary, answer));

    private static void Answer(ExchangeLinkEvents.Came came, ExchangeReply reply) =>
        came.Link.Tell(new ExchangeLinkCommands.Answer(came.Request, reply), ActorRefs.NoSender);
}

/// <summary>What the groups can be told to do.</summary>
internal static class GroupCommands
{
    /// <summary>Add a client.</summary>
    /// <param name="Group">The <see cref="GroupName"/>.</param>
    /// <param name="Client">The client.</param>
    /// <param name="Places">Where its place was taken; <see langword="null"/>: it takes none.</param>
    public sealed record Add(string Group, ClientHandle Client, MembershipLimit? Places) : INoSerializationVerificationNeeded;

    /// <summary>Add a client, and send it what is kept of the group.</summary>
    /// <param name="Group">The <see cref="GroupName"/>.</param>
    /// <param name="Client">The client.</param>
    /// <param name="Places">Where its place was taken.</param>
    /// <param name="After">Id of the last message that it has seen; <see langword="null"/>: none.</param>
    /// <param name="Most">How many messages it gets at most.</param>
    /// <param name="Told">Gets, on any thread, whether the client has got all that it missed.</param>
    public sealed record Join(string Group, ClientHandle Client, MembershipLimit Places, string? After, int Most, Action<bool> Told) : INoSerializationVerificationNeeded;

    /// <summary>Remove a client.</summary>
    /// <param name="Group">The <see cref="GroupName"/>.</param>
    /// <param name="Client">The client.</param>
    public sealed record Remove(string Group, ClientHandle Client) : INoSerializationVerificationNeeded;

    /// <summary>Send a message to the members.</summary>
    /// <param name="Message">The message; its group is a <see cref="GroupName"/>.</param>
    /// <param name="Done">Called, on any thread, once it is on its way to those of this worker.</param>
    public sealed record Send(GroupMessage Message, Action Done) : INoSerializationVerificationNeeded
    {
        /// <summary>The worker at which it was sent, which has told all others; <see langword="null"/>: this one.</summary>
        public string? Origin { get; init; }
    }

    /// <summary>Run an action after the earlier commands: <see cref="DeliveryOrder"/>.</summary>
    /// <param name="Action">The action; it must not block or throw.</param>
    public sealed record RunInOrder(Action Action) : INoSerializationVerificationNeeded;

    /// <summary>Find out who the members are.</summary>
    /// <param name="Group">The <see cref="GroupName"/>.</param>
    /// <param name="Timeout">How long to wait for other workers.</param>
    /// <param name="Told">Gets the answer, on any thread.</param>
    public sealed record Count(string Group, TimeSpan Timeout, Action<GroupMembers> Told) : INoSerializationVerificationNeeded;
}

/// <summary>What groups are made of.</summary>
internal sealed record GroupsPlan
{
    /// <summary>Node id of this worker.</summary>
    public required string Node { get; init; }

    /// <summary>The clients of this worker, by lane.</summary>
    public required GroupLanes Clients { get; init; }

    /// <summary>Whether the worker is in no fleet (<c>clustersSwitch = 0</c>).</summary>
    public bool IsAlone { get; init; }

    /// <summary>The way to other workers.</summary>
    public required IActorRef Exchange { get; init; }

    /// <summary>Whether business code of workers of version 0.5, which know no groups, is handed what is sent to groups.</summary>
    public bool TellsOldHandlers { get; init; }

    /// <summary>Bytes that fit into one message between workers.</summary>
    public required int MostBytes { get; init; }

    /// <summary>Messages that are kept of each group: <c>worker.groups.keepMessages</c>.</summary>
    public required int KeptPerGroup { get; init; }

    /// <summary>Memory for all that is kept: <c>worker.groups.keepMemory</c>.</summary>
    public required long KeptBytes { get; init; }

    /// <summary>Clock.</summary>
    public required TimeProvider Time { get; init; }
}

/// <summary>Adds up who is in a group at several workers. Safe to share.</summary>
/// <param name="workers">How many there are.</param>
/// <param name="told">Gets the sum when the last has answered.</param>
internal sealed class Census(int workers, Action<GroupMembers> told)
{
    private readonly record struct Answer(string Node, int Count, ImmutableArray<string> Users, bool IsMissing);

    private ImmutableList<Answer> _answers = [];

    /// <summary>A worker has answered.</summary>
    public void Add(string node, int count, IEnumerable<string> users) => Add(new Answer(node, count, [.. users], false));

    /// <summary>A worker does not answer.</summary>
    public void Miss(string node) => Add(new Answer(node, 0, [], true));

    private void Add(Answer answer)
    {
        // Whoever adds the last one tells.
        var all = _answers;
        ImmutableInterlocked.Update(ref _answers, answers => all = answers.Add(answer));
        if (all.Count < workers)
            return;
        told(new GroupMembers
        {
            Users = [.. all.SelectMany(each => each.Users).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            Workers = all.Where(each => each.Count > 0).ToImmutableSortedDictionary(each => each.Node, each => each.Count, StringComparer.Ordinal),
            Unanswered = [.. all.Where(each => each.IsMissing).Select(each => each.Node).Order(StringComparer.Ordinal)],
        });
    }
}
