using System.Buffers;
using ClusterActors.Store.Log;

namespace ClusterActors.Store.Shared;

/// <summary>Rebuilds the stores of a shared log from its frames. The oldest frame of a store may be any of its frames.</summary>
internal sealed class SharedLogRecovery(SharedLog shared)
{
    private readonly Dictionary<long, LogPart> _parts = [];
    private readonly Dictionary<string, LogPart> _named = [];
    private readonly ArrayBufferWriter<byte> _body = new();
    private FramePlace _place;

    /// <summary>Returns the stores that have a name.</summary>
    /// <exception cref="LogDamagedException">The frames contradict each other.</exception>
    public Dictionary<string, LogPart> Run(OriginLog log)
    {
        log.Scan(Add);
        return _named;
    }

    private string? Add(LogRecord record, long offset)
    {
        if (LogFrame.Read(record.Key) is not { } frame)
            return "a record is not a frame of the shared log";

        // Parts without their last record are what a crash left of a long frame.
        if (frame.Parts == 0)
        {
            _body.ResetWrittenCount();
            _place = new FramePlace(record.Point.Sequence, (int)offset, 0);
        }

        _body.Write(record.Value);
        _place = _place with { Length = _place.Length + record.Length };
        return frame.Kind == FrameKind.Part ? null : Replay(frame);
    }

    private string? Replay(LogFrame frame)
    {
        if (!_parts.TryGetValue(frame.Generation, out var part))
            _parts[frame.Generation] = part = new LogPart(shared, frame.Generation, frame.Point);
        if (frame.Kind is FrameKind.Metadata or FrameKind.Drop && part.Name is { } name)
            _named.Remove(name);
        if (frame.Kind == FrameKind.Drop)
        {
            _parts.Remove(frame.Generation);
            return null;
        }

        if (part.Replay(frame, _body.WrittenMemory, _place) is { } wrong)
            return wrong;
        if (frame.Kind == FrameKind.Metadata)
            _named[part.Name!] = part;
        return null;
    }
}
