using System.Runtime.InteropServices;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Keys;

/// <summary>Derives the keys of one run's calls to rooms (R9). Not thread-safe.</summary>
/// <remarks>
/// Version 0.17 derives the same ones, so a retry can run on either. It only differs in giving the key of a failed call to one with other null members.
/// </remarks>
internal sealed class NestedKeys
{
    // Stand for the fingerprints of the requests that have no call.
    private const ulong Deletion = 1;
    private const ulong Lookup = 2;

    private readonly RoomKey _room;
    private readonly CallKey _outer;
    private readonly Dictionary<(RoomKey Target, Caller Caller, ulong Fingerprint), (int Earlier, Task Reply)> _last = [];
    private readonly Dictionary<(RoomKey Target, Caller Caller, ulong Fingerprint), int> _counts = [];
    private readonly List<Task> _replies;

    /// <param name="room">The room that runs the outer call.</param>
    /// <param name="outer">The key of the outer call.</param>
    /// <param name="unanswered">The calls of the room's earlier turns that have no reply yet.</param>
    public NestedKeys(RoomKey room, CallKey outer, List<Task> unanswered)
    {
        _room = room;
        _replies = unanswered;

        // An earlier turn has not awaited a call. If these overtake it, they must not make its target refuse it.
        _outer = unanswered.Count > 0 && outer.Session is { } session ? outer with { Session = session with { Oldest = 0 } } : outer;
    }

    public List<Task> Unanswered() => _replies.FindAll(reply => !reply.IsCompleted);

    /// <summary>Starts the next request with its key.</summary>
    /// <param name="target">Its room.</param>
    /// <param name="body">A call or a deletion; <see langword="null"/> for a read of the store.</param>
    /// <param name="start">Gets the key, and whether an equal call of this run has another one.</param>
    public Task<TReply> Start<TReply>(RoomKey target, RequestBody? body, Func<CallKey, bool, Task<TReply>> start)
    {
        var caller = body?.Caller ?? Caller.None;
        var (fingerprint, values) = body is HandlerRequest { Call: var call }
            ? (KeyHashes.FingerprintOf(call), KeyHashes.ValuesOf(call))
            : (body is null ? Lookup : Deletion, null);

        // Calls that differ only in the keys that the application has given are different calls.
        var given = (ulong)(body?.Envelope?.Key?.Id ?? 0);
        var alike = (target, caller, Fingerprint: fingerprint ^ given);
        var sameValues = alike with { Fingerprint = (values ?? fingerprint) ^ given };

        // Calls that differ only in the names of null members, such as the keys of a dictionary, are alike but not the same.
        var same = body is HandlerRequest request && KeyHashes.FingerprintWithNulls(request.Call) is { } exact
            ? alike with { Fingerprint = exact ^ given }
            : alike;
        var earlier = CountEarlier(alike, same);
        var earlierByValue = values is null ? earlier : CountEarlier(sameValues, sameValues);
        var key = KeyHashes.Nested(_outer, _room, caller, alike.Fingerprint, earlier);
        if (values is not null || KeyHashes.MayVary(_outer))
            key = key.WithAlias(KeyHashes.NestedAlias(_outer, _room, caller, sameValues.Fingerprint, earlierByValue));
        var reply = start(key, earlier + earlierByValue > 0);
        _last[same] = (earlier, reply);
        if (values is not null)
            _last[sameValues] = (earlierByValue, reply);
        _replies.Add(reply);
        return reply;
    }

    // The same call after a failure is another try, and gets the same key.
    private int CountEarlier((RoomKey, Caller, ulong) alike, (RoomKey, Caller, ulong) same) =>
        _last.TryGetValue(same, out var last) && (last.Reply.IsFaulted || last.Reply.IsCanceled)
            ? last.Earlier
            : CollectionsMarshal.GetValueRefOrAddDefault(_counts, alike, out _)++;
}
