using System.Runtime.InteropServices;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Keys;

/// <summary>
/// The calls that one run of a request or an alarm makes to rooms. It gives each a key and a position (R9), and knows whether any may have taken
/// effect. Thread-safe.
/// </summary>
internal sealed class NestedCalls : INestedCalls
{
    private readonly Lock _lock = new();
    private readonly RoomKey _room;
    private readonly CallKey _outer;
    private readonly RunPosition _position;
    private readonly ulong _round;
    private readonly ReleasedKeys _released;
    private readonly Dictionary<(RoomKey Target, Caller Caller, ulong Fingerprint), (int Earlier, Task Reply)> _last = [];
    private readonly Dictionary<RoomKey, Dictionary<UInt128, int>> _numbers = [];
    private readonly List<(RoomKey Target, UInt128 Id)> _lasting = [];
    private readonly List<Task> _replies;
    private int _mayHaveEffects;
    private volatile bool _hasRead;
    private volatile bool _isSettled;

    /// <param name="request">The outer request.</param>
    /// <param name="previous">The calls of the room's last turn that has made any.</param>
    /// <param name="released">The worker's keys that are no longer needed.</param>
    public NestedCalls(RoomRequest request, NestedCalls? previous, ReleasedKeys released)
    {
        _room = request.Room;
        _released = released;
        _replies = previous?.Unanswered() ?? [];
        _outer = KeyHashes.Outer(request);

        // The key of a nested outer call depends on its arguments, so a retry with other ones would not find the positions of an earlier run.
        _position = request.Body.Envelope?.Position ?? new RunPosition(_outer.Id, IsOfAlarm: false);
        _round = request.OwnRound ^ (request.Body.Envelope?.Round ?? 0);

        // An earlier turn has not awaited a call. If these overtake it, they must not make its target refuse it.
        if (_replies.Count > 0 && _outer.Session is { } session)
            _outer = _outer with { Session = session with { Oldest = 0 } };
    }

    /// <summary>Creates those of an alarm.</summary>
    public NestedCalls(RoomKey room, string name, Alarm alarm, NestedCalls? previous, ReleasedKeys released)
    {
        _room = room;
        _released = released;
        _replies = previous?.Unanswered() ?? [];
        _outer = KeyHashes.OfAlarm(name, alarm);
        _position = new RunPosition(_outer.Id, IsOfAlarm: true);
    }

    public bool MayHaveEffects => Volatile.Read(ref _mayHaveEffects) > 0;

    public bool HaveOnlyRead => _hasRead && !MayHaveEffects;

    /// <summary>Makes a request.</summary>
    /// <param name="target">Its room.</param>
    /// <param name="body">The request, in its envelope.</param>
    /// <param name="send">Sends the request. It must not block.</param>
    /// <param name="isQuery">Whether it cannot change its room, so that it needs no position.</param>
    public Task<TReply> Start<TReply>(RoomKey target, RequestBody body, Func<RequestBody, Task<TReply>> send, bool isQuery = false)
    {
        Interlocked.Increment(ref _mayHaveEffects);
        if (body is not HandlerRequest { Envelope: { Key: null } envelope } call)
            return send(body);
        var alike = (target, envelope.Caller, Fingerprint: KeyHashes.FingerprintOf(call.Call));
        var values = KeyHashes.ValuesOf(call.Call);
        var sameValues = alike with { Fingerprint = values ?? alike.Fingerprint };
        lock (_lock)
        {
            var (earlier, earlierByValue) = (CountEarlier(alike), CountEarlier(sameValues));
            var key = KeyHashes.Nested(_outer, _room, envelope.Caller, alike.Fingerprint, earlier);
            if (values is not null || KeyHashes.MayVary(_outer))
                key = key.WithAlias(KeyHashes.NestedAlias(_outer, _room, envelope.Caller, sameValues.Fingerprint, earlierByValue));
            var isRequired = envelope.IsRequired || key.IsRequired;
            envelope = envelope with { Position = isQuery ? null : PositionOf(target, key) };
            var reply = send(body.In(envelope with { Key = key, IsRequired = isRequired, Released = _released.Take(target), Round = _round }));
            _last[alike] = (earlier, reply);
            _last[sameValues] = (earlierByValue, reply);
            _replies.Add(reply);
            if (key.Origin != KeyOrigin.Attempts)
                _lasting.Add((target, key.Id));
            if (key is { Origin: not KeyOrigin.Attempts, Alias: { } alias })
                _lasting.Add((target, alias.Id));
            if (key.Origin != KeyOrigin.Attempts && envelope.Position is { } position)
                _lasting.Add((target, position.Id));
            if (key.Origin == KeyOrigin.Inherited)
                _lasting.Add((target, ReadRounds.KeyOfRead(key, _round).Id));
            return reply;
        }
    }

    public void NoteNoEffect() => Interlocked.Decrement(ref _mayHaveEffects);

    public void NoteRead() => _hasRead = true;

    public void Settle() => _isSettled = true;

    public void Release()
    {
        lock (_lock)
        {
            foreach (var (target, id) in _isSettled ? _lasting : [])
                _released.Add(target, id);
            _lasting.Clear();
        }
    }

    /// <summary>Lets the targets forget the keys of an alarm early, if its turn becomes durable.</summary>
    public async Task ReleaseAfterAsync(Task durable)
    {
        await durable.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isSettled = durable.IsCompletedSuccessfully;
        Release();
    }

    // Another try of a call has the key of the first, and so its position.
    private RunPosition PositionOf(RoomKey target, CallKey key)
    {
        var numbers = CollectionsMarshal.GetValueRefOrAddDefault(_numbers, target, out _) ??= [];
        var id = key.Alias?.Id ?? key.Id;
        numbers.TryAdd(id, numbers.Count);
        return KeyHashes.PositionIn(_position, _room, numbers[id]);
    }

    // The same call after a failure is another try, and gets the same key.
    private int CountEarlier((RoomKey, Caller, ulong) alike) =>
        _last.TryGetValue(alike, out var last) ? last.Earlier + (last.Reply.IsFaulted || last.Reply.IsCanceled ? 0 : 1) : 0;

    private List<Task> Unanswered()
    {
        lock (_lock)
            return _replies.FindAll(reply => !reply.IsCompleted);
    }
}
