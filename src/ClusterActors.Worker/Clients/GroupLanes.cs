using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Worker.Clients;

/// <summary>Adds, removes and sends to group members on their own lanes. Only the groups actor calls it.</summary>
internal sealed class GroupLanes(LoopGroup loops, Broadcaster broadcaster, HostedClients hosted)
{
    /// <summary>A client has become a member of a group.</summary>
    public sealed record MemberAdded(LaneMembers Members, IClient Client) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A client has left a group. Without a client, one could not be added.</summary>
    public sealed record MemberRemoved(LaneMembers Members, IClient? Client) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // Per worker, so that a list of members fits into one message.
    public const int MaxListed = 1000;

    private static readonly TimeSpan CloseGrace = TimeSpan.FromSeconds(1);

    /// <summary>Closes a client that has missed messages.</summary>
    public static FramedActor.CloseRequest GapCloseRequest { get; } = new(
        CloseCode.MessageGap, "Messages were lost between servers. Reconnect and catch up.", CloseGrace);

    /// <summary>Closes a client on the request of a backend.</summary>
    public static FramedActor.CloseRequest CreateCloseRequest(string reason) => new(CloseCode.PolicyViolation, reason, CloseGrace);

    /// <summary>Adds a client. If it has disconnected or is already a member, <see cref="MemberRemoved"/> undoes the addition.</summary>
    public void Add(LaneMembers members, IWorkerClient client)
    {
        if (client is ClientHandle own)
            loops.RunOnLane(members.Lane, _ => members.Admit(own));
        else
            HostedClients.Admit(members, (HostedClient)client);
    }

    /// <summary>
    /// Adds a client and replays messages to it before any later group message, even if it is already a member.
    /// </summary>
    /// <remarks><paramref name="report"/> is called on any thread with whether the client is still connected.</remarks>
    public void Add(LaneMembers members, IWorkerClient member, string group, ImmutableArray<ExchangeMessage> messages, Action<bool> report)
    {
        if (member is not ClientHandle client)
        {
            Add(members, member);
            hosted.Send((HostedClient)member, messages, group);
            report(!member.IsGone);
            return;
        }

        var isRunning = loops.RunOnLane(members.Lane, _ =>
        {
            members.Admit(client);
            HistoryReplay.Start(client, group, messages);
            report(client.Present is not null);
        });
        if (!isRunning)
            report(false);
    }

    /// <summary>Removes a client. <see cref="MemberRemoved"/> confirms it.</summary>
    public void Remove(LaneMembers members, IWorkerClient client)
    {
        if (client is ClientHandle own)
            loops.RunOnLane(members.Lane, _ => own.Present?.Memberships.Remove(members));
        else
            HostedClients.Remove(members, (HostedClient)client);
    }

    /// <summary>Disconnects the members of a group.</summary>
    public void Close(ImmutableArray<LaneMembers> lanes, FramedActor.CloseRequest goodbye)
    {
        foreach (var client in SplitOffHosted(ref lanes) ?? [])
            client.Dismiss(goodbye);
        foreach (var members in lanes)
        {
            loops.RunOnLane(members.Lane, _ =>
            {
                // They leave first: the close waits for a running call, and a later message would hide a gap from the replay.
                foreach (var client in members.Clients.ToArray())
                {
                    client.Memberships.Remove(members);
                    Close(goodbye, client.Client);
                }
            });
        }
    }

    /// <summary>Disconnects one client.</summary>
    public void Close(IWorkerClient client, FramedActor.CloseRequest goodbye)
    {
        if (client is ClientHandle own)
            loops.RunOnLane(own.Lane, _ => Close(goodbye, own));
        else
            client.Dismiss(goodbye);
    }

    /// <summary>Sends a message to one client, then calls <paramref name="done"/> on any thread. Its encoder gets the group, if there is one.</summary>
    public void Send(IWorkerClient recipient, ExchangeMessage message, string? group, Action done)
    {
        if (recipient is not ClientHandle client)
        {
            hosted.Send((HostedClient)recipient, [message], group);
            done();
            return;
        }

        var isRunning = loops.RunOnLane(client.Lane, _ =>
        {
            client.Deliver(message, group);
            client.Connection.AfterOutput(done);
        });
        if (!isRunning)
            done();
    }

    /// <summary>Sends a message to all members but the excluded ones, then calls <paramref name="done"/> on any thread.</summary>
    public void Send(ImmutableArray<LaneMembers> lanes, ExchangeMessage message, string? group, HashSet<IWorkerClient>? except, Action done)
    {
        if (SplitOffHosted(ref lanes) is { } members)
            hosted.Send(members, message, group, except);
        if (lanes.IsEmpty)
        {
            done();
            return;
        }

        if (except is not null || broadcaster.HasEncoders)
        {
            SendSelectively(lanes, new SelectiveFanOut(loops, message, group, except, lanes.Length, done));
            return;
        }

        using var frames = new OutputBuffer();
        FrameWriter.Write(frames, ClientHandle.ToOpcode(message.Kind), message.Payload.Span);
        broadcaster.Publish(frames, lanes, message.Payload.Length, done);
    }

    /// <summary>Passes the members to <paramref name="report"/>, on any thread.</summary>
    public void Count(ImmutableArray<LaneMembers> lanes, bool isCountOnly, Action<GroupRoster> report)
    {
        if (lanes.IsEmpty)
            report(GroupRoster.Empty);
        var tally = new MemberTally(lanes.Length, isCountOnly, report);
        foreach (var members in lanes)
        {
            if (members.Hosted is { } clients)
                tally.Add(clients.Count, clients);
            else if (!loops.RunOnLane(members.Lane, _ => tally.Add(members.Clients.Length, members.Handles)))
                tally.Add(0, []);
        }
    }

    /// <summary>Removes the hosted clients from the members of a group, and returns them.</summary>
    private static HashSet<HostedClient>? SplitOffHosted(ref ImmutableArray<LaneMembers> lanes)
    {
        for (var index = 0; index < lanes.Length; index++)
        {
            if (lanes[index].Hosted is not { } clients)
                continue;
            lanes = lanes.RemoveAt(index);
            return clients;
        }

        return null;
    }

    private static void Close(FramedActor.CloseRequest goodbye, ClientHandle client)
    {
        if (goodbye == GapCloseRequest)
            client.Tell(goodbye);
        else
            client.Expel(goodbye);
    }

    private void SendSelectively(ImmutableArray<LaneMembers> lanes, SelectiveFanOut fanOut)
    {
        foreach (var members in lanes)
        {
            if (!loops.RunOnLane(members.Lane, lane => fanOut.Send(broadcaster.Of(lane), members.Clients)))
                fanOut.LaneDone();
        }
    }

    private sealed class MemberTally(int lanes, bool isCountOnly, Action<GroupRoster> report)
    {
        private readonly ConcurrentQueue<(string Id, string User)> _connections = [];
        private ImmutableSortedSet<string> _users = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
        private int _count;
        private int _left = lanes;

        public void Add(int count, IEnumerable<IClient> clients)
        {
            var before = Interlocked.Add(ref _count, count) - count;
            if (!isCountOnly)
                List(clients, Math.Clamp(MaxListed - before, 0, count));
            if (Interlocked.Decrement(ref _left) == 0)
                report(new GroupRoster(_count, [.. _users.Take(MaxListed)], [.. _connections]));
        }

        private void List(IEnumerable<IClient> clients, int connections)
        {
            var users = ImmutableArray.CreateBuilder<string>();
            foreach (var client in clients)
            {
                if (client.Admission.User is { } user && users.Count < MaxListed)
                    users.Add(user);
            }

            ImmutableInterlocked.Update(ref _users, static (all, some) => all.Union(some), users.DrainToImmutable());
            foreach (var client in clients.Take(connections))
                _connections.Enqueue((client.ConnectionId, client.Admission.User ?? ""));
        }
    }
}
