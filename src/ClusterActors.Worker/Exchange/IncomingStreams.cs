using System.Globalization;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Exchange;

/// <summary>What to do with a request from another worker.</summary>
internal enum Arrival
{
    /// <summary>Deliver it.</summary>
    Deliver,

    /// <summary>Report a gap, then deliver it: earlier requests are missing and no notice says which.</summary>
    DeliverAfterGap,

    /// <summary>Confirm it without delivering it: it is a duplicate, or it was sent before this process started.</summary>
    Discard,

    /// <summary>Reject it: it comes from an old link, and a newer request has been delivered.</summary>
    Overtaken,
}

/// <summary>Remembers how far each sender's stream has been delivered (PROTOCOL.md section 4.11). Used by one actor.</summary>
internal sealed class IncomingStreams
{
    private sealed class Position
    {
        public long Seq { get; set; }

        /// <summary>The last number that was delivered; 0 before the first.</summary>
        public long Number { get; set; }

        public TimeSpan UsedAt { get; set; }
    }

    // Several for each worker of the largest fleet, so that only streams of restarted workers are forgotten.
    private const int MaxStreams = 8192;

    private readonly Dictionary<long, Position> _streams = [];

    /// <summary>Decides on a request and records it.</summary>
    /// <param name="request">The request.</param>
    /// <param name="uptime">How long this worker has been running.</param>
    public Arrival Receive(ExchangeRequest request, TimeSpan uptime)
    {
        if (request.Stream == 0)
            return Arrival.Deliver;
        var position = PositionOf(request.Stream);
        position.UsedAt = uptime;
        if (long.TryParse(request.Seq, NumberStyles.None, CultureInfo.InvariantCulture, out var seq))
        {
            if (seq < position.Seq && request.Number == 0)
                return Arrival.Overtaken;
            position.Seq = Math.Max(seq, position.Seq);
        }

        if (request.Number == 0)
            return Arrival.Deliver;
        var last = position.Number;
        if (request.Number <= last || (last == 0 && request.Age > uptime.TotalMilliseconds))
            return Arrival.Discard;
        position.Number = request.Number;
        return last == 0 || request.Number == last + 1 || request.Use == ExchangeUse.Gap ? Arrival.Deliver : Arrival.DeliverAfterGap;
    }

    private Position PositionOf(long stream)
    {
        if (_streams.TryGetValue(stream, out var position))
            return position;
        if (_streams.Count >= MaxStreams)
            _streams.Remove(_streams.MinBy(each => each.Value.UsedAt).Key);
        return _streams[stream] = new Position();
    }
}
