using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>A worker to which the router sends requests, and the calls that wait for its responses. Not thread-safe.</summary>
/// <param name="node">Its node id.</param>
/// <param name="local">This worker's own endpoint; null for another worker, which needs a link.</param>
internal sealed class StorePeer(string node, IStoreEndpoint? local)
{
    /// <summary>A message is sent when it has this size, and receipt is confirmed after this many bytes.</summary>
    public const int MessageBytes = 1 << 20;

    private const long WindowBytes = 8 << 20;

    private readonly Dictionary<long, StoreCall> _calls = [];
    private readonly ForwardedItems _items = new();
    private long _lastId;
    private long _bytes;
    private long _received;
    private long _confirmed;

    public string Node => node;

    /// <summary>The link; null while there is none.</summary>
    public IActorRef? Link { get; set; }

    /// <summary>The address that is being dialed; null unless a dial is pending.</summary>
    public HostAndPort? Dialing { get; set; }

    /// <summary>The earliest time to dial again.</summary>
    public TimeSpan DialAt { get; set; }

    /// <summary>Why there is no link.</summary>
    public string NoLinkReason { get; set; } = $"connecting to {node}";

    /// <summary>When its last response arrived.</summary>
    public TimeSpan LastResponseAt { get; set; }

    /// <summary>Whether it has promised that the unanswered writes on this link do nothing.</summary>
    public bool HasEndedWrites { get; set; }

    public bool IsOpen => local is not null || Link is not null;

    public bool HasCapacity => _bytes < WindowBytes;

    public IReadOnlyCollection<StoreCall> Calls => _calls.Values;

    /// <summary>Sends a call with the next <see cref="Flush"/>.</summary>
    public void Send(StoreCall call, int partition, TimeSpan now)
    {
        call.Request = call.Request with { Id = ++_lastId, Partition = partition };
        call.SentAt = now;
        _calls.Add(call.Request.Id, call);
        _bytes += call.Bytes;
        if (call.IsRelayed && local is not null)
            local.Import(call.Request);
        else
            Send(call.Request);
    }

    /// <summary>Sends a request whose response nothing waits for.</summary>
    public void Send(StoreRequest request)
    {
        if (local is not null)
        {
            local.Execute(request);
            return;
        }

        StoreCodec.Write(_items.Writer, request);
        if (_items.Length >= MessageBytes)
            Flush();
    }

    public void Flush()
    {
        local?.Submit();
        if (_items.Length == 0 && _received - _confirmed < MessageBytes)
            return;
        var send = _items.Take(_received);
        Link?.Tell(send);
        _confirmed = _received;
    }

    /// <summary>Counts received bytes, which the next message confirms.</summary>
    public void Received(int bytes) => _received += bytes;

    /// <summary>Stops waiting for a response. Returns its call, or null if there is none.</summary>
    public StoreCall? Take(long id)
    {
        if (!_calls.Remove(id, out var call))
            return null;
        _bytes -= call.Bytes;
        return call;
    }

    /// <summary>Forgets the link, and returns the calls that were waiting on it.</summary>
    public StoreCall[] Reset()
    {
        StoreCall[] calls = [.. _calls.Values];
        _calls.Clear();
        _items.Clear();
        (Link, HasEndedWrites, _bytes, _received, _confirmed) = (null, false, 0, 0, 0);
        return calls;
    }
}
