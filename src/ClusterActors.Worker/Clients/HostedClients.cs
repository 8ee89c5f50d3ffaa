using System.Collections.Immutable;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// The <see cref="HostedClient"/>s of a worker. They have no event loop, so the thread of the groups actor is their lane: it
/// changes their memberships and counters, and writes their messages.
/// </summary>
internal sealed class HostedClients(LoopGroup loops, ConnectionLimit slots, ConnectionTable table, ClientCounters counters, DeliveryOrder order)
{
    /// <summary>The number that stands for this lane.</summary>
    public const int Lane = -1;

    public DeliveryOrder Order => order;

    public required HandlerFailures Failures { get; init; }

    /// <summary>The limit on a client's pending output: <c>connection.outputLimit</c>.</summary>
    public required int OutputLimit { get; init; }

    public required NodeMetrics Metrics { get; init; }

    public required ILoggingAdapter Log { get; init; }

    public required LogThrottle Throttle { get; init; }

    /// <summary>Whether a server of this process passes its connections to the worker. The handler sets it when it starts.</summary>
    public bool IsUsed { get; set; }

    /// <summary>Whether all connection slots are in use.</summary>
    public bool IsFull => slots.Taken >= slots.Limit;

    /// <summary>The clients that are connected. Thread-safe.</summary>
    public IEnumerable<HostedClient> All => table.All.Select(each => each.Value).OfType<HostedClient>();

    /// <summary>Returns an id that no other client of the worker has. Thread-safe.</summary>
    public long NextId() => loops.NextId().Value;

    /// <summary>Makes a connection a client of the worker. Returns false if the worker is full. Thread-safe.</summary>
    public bool TryAdd(HostedClient client)
    {
        if (!slots.TryAcquire())
        {
            CountRefusal(ClientCount.RefusedFull);
            return false;
        }

        table.Add(client.ConnectionId, client);
        order.RunWithGroups(() =>
        {
            counters.Add(ClientCount.Accepted);
            counters.Add(ClientCount.MovableOpened);
        });
        return true;
    }

    /// <summary>Counts a connection that was not accepted. Thread-safe.</summary>
    public void CountRefusal(ClientCount why) => order.RunWithGroups(() => counters.Add(why));

    /// <summary>Removes a client whose connection has ended, also from its groups. Call it once. Thread-safe.</summary>
    public void Remove(HostedClient client)
    {
        var reason = client.End();
        table.Remove(client.ConnectionId, client);
        slots.Release();
        if (Metrics.ConnectionDuration.Enabled)
            Metrics.ConnectionDuration.Record(client.Age.TotalSeconds);
        order.RunWithGroups(() =>
        {
            counters.Add(reason);
            counters.Add(ClientCount.MovableClosed);
            foreach (var members in client.Memberships!)
            {
                members.Limit?.FreeAll(client);
                members.Hosted!.Remove(client);
                members.Leave(client);
            }

            client.Memberships = null;
        });
    }

    public void LogTooSlow(HostedClient client) =>
        Throttle.Log(
            Log, LogLevel.InfoLevel, nameof(LogTooSlow), "Closed client {Client} from {Remote}: it is not reading its messages", client.Id, client.Remote);

    /// <summary>Makes a client a member, unless it is one or has disconnected.</summary>
    public static void Admit(LaneMembers members, HostedClient client)
    {
        if (client.Memberships is null)
            members.Limit?.FreeAll(client);
        if (client.Memberships is not { } memberships || !members.Hosted!.Add(client))
        {
            members.Leave();
            return;
        }

        memberships.Add(members);
        members.Enter(client);
    }

    /// <summary>Ends a membership, if there is one.</summary>
    public static void Remove(LaneMembers members, HostedClient client)
    {
        if (!members.Hosted!.Remove(client))
            return;
        client.Memberships!.Remove(members);
        members.Leave(client);
    }

    /// <summary>Sends messages to one client: the history of a group, or one for its connection id.</summary>
    public void Send(HostedClient client, ImmutableArray<ExchangeMessage> messages, string? group)
    {
        foreach (var message in messages)
            Deliver(client, client.Encode(client.Encoder, message, group, isDirect: group is null), group);
    }

    /// <summary>Sends a message to the members of a group. It is encoded once for each encoder.</summary>
    public void Send(HashSet<HostedClient> members, ExchangeMessage message, string? group, HashSet<IWorkerClient>? except)
    {
        // A hub has one encoder per protocol, and most have one protocol.
        (IMessageEncoder? Encoder, ExchangeMessage? Message)? first = null;
        Dictionary<IMessageEncoder, ExchangeMessage?>? others = null;
        foreach (var client in members)
        {
            if (except?.Contains(client) == true)
                continue;
            var encoder = client.Encoder;
            first ??= (encoder, client.Encode(encoder, message, group, isDirect: false));
            var encoded = encoder is null ? message : first.Value.Message;
            if (encoder is not null && encoder != first.Value.Encoder && !(others ??= []).TryGetValue(encoder, out encoded))
                others[encoder] = encoded = client.Encode(encoder, message, group, isDirect: false);
            Deliver(client, encoded, group);
        }
    }

    private void Deliver(HostedClient client, ExchangeMessage? encoded, string? group)
    {
        if (encoded is null)
            return;
        counters.Sent(1, encoded.Payload.Length);
        client.Deliver(encoded, group);
    }
}
