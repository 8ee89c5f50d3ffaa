using System.Buffers;
using System.Diagnostics;
using System.Text;
using ClusterActors.Actors.Rooms.Json;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms;

/// <summary>Checks and serializes the calls to one room.</summary>
internal sealed class RoomRef : IRoomRef
{
    public const int MaxIdBytes = 256;

    /// <summary>The maximum number of rooms that wait for each other in one chain of calls.</summary>
    public const int MaxCallers = 16;

    private readonly RoomRuntime _runtime;
    private readonly RoomType _type;

    public RoomRef(RoomRuntime runtime, RoomType type, string id)
    {
        ArgumentNullException.ThrowIfNull(id);
        if (!IsId(id))
            throw new ArgumentException($"The room id {Wording.Quote(id)} must have 1-{MaxIdBytes} bytes of UTF-8 without control characters.", nameof(id));
        (_runtime, _type, Id) = (runtime, type, id);
    }

    public string Id { get; }

    public string Group => RoomAudience.GroupOf(Key);

    private RoomKey Key => new(_type.Name, Id);

    /// <summary>Whether a text is a valid id. Half a surrogate pair is not, because two such ids would be stored as one.</summary>
    public static bool IsId(ReadOnlySpan<char> id)
    {
        if (!id.ContainsAnyExceptInRange(' ', '~'))
            return id.Length is > 0 and <= MaxIdBytes;
        var bytes = 0;
        for (int used; !id.IsEmpty; id = id[used..])
        {
            if (Rune.DecodeFromUtf16(id, out var letter, out used) != OperationStatus.Done || Rune.IsControl(letter))
                return false;
            bytes += letter.Utf8SequenceLength;
        }

        return bytes <= MaxIdBytes;
    }

    public Task<TReply> CallAsync<TReply>(IRoomCall<TReply> call, CancellationToken cancellation = default) => Call<TReply>(call, cancellation);

    public Task CallAsync(IRoomCall call, CancellationToken cancellation = default) => Call<NoReply>(call, cancellation);

    public Task DeleteAsync(CancellationToken cancellation = default) => Send<NoReply>(RoomRequestKind.Delete, "", [], cancellation);

    public Task SubscribeAsync(IClient client) => _runtime.Node.Audience.SubscribeAsync(Key, client);

    public void Unsubscribe(IClient client) => _runtime.Node.Audience.Unsubscribe(Key, client);

    private Task<TReply> Call<TReply>(object call, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(call);
        if (!_type.MethodsByCall.TryGetValue(call.GetType(), out var method))
            return Refuse<TReply>(RoomError.Unknown, $"The room {_type.Class.Name} does not handle {call.GetType().Name}. Implement IHandle for that call.");
        byte[] json;
        try
        {
            json = method.Call.Write(call);
        }
        catch (RefusedException refusal)
        {
            return Refuse<TReply>(RoomError.Failed, $"The call {method.Name} to {Key} was not sent. {refusal.Message}");
        }

        return json.Length > _runtime.Options.MaxCallBytes
            ? Refuse<TReply>(RoomError.TooLarge, $"The call {method.Name} to {Key} has {json.Length} bytes; RoomOptions.MaxCallBytes is {_runtime.Options.MaxCallBytes}.")
            : Send<TReply>(RoomRequestKind.Call, method.Name, json, cancellation);
    }

    private Task<TReply> Send<TReply>(RoomRequestKind kind, string name, byte[] json, CancellationToken cancellation)
    {
        var now = RoomRuntime.RealNow;
        var call = new OutgoingCall(Key, kind, name, json, now, _runtime.DeadlineAfter(now)) { TraceParent = Activity.Current?.Id };
        if (RoomTurn.Current is not { IsOver: false } turn)
            return _runtime.Caller.Start<TReply>(call, cancellation);

        RoomKey[] callers = [.. turn.Callers, turn.Key];
        if (Array.IndexOf(callers, Key) is >= 0 and var first)
            return Refuse<TReply>(RoomError.Cycle, $"The call would wait for itself: {string.Join(" -> ", callers[first..])} -> {Key}. Use an alarm or a reply instead.");
        if (callers.Length > MaxCallers)
            return Refuse<TReply>(RoomError.Cycle, $"More than {MaxCallers} rooms would wait for each other: {string.Join(" -> ", callers)} -> {Key}.");
        call = call with { Callers = callers, Deadline = Math.Min(call.Deadline, turn.Deadline) };
        return turn.EarlierSaves.IsCompletedSuccessfully ? _runtime.Caller.Start<TReply>(call, cancellation) : SendAfterAsync<TReply>(turn, call, cancellation);
    }

    /// <summary>Waits for the saves of the calling room's earlier calls, so that no other room sees a state that is then lost.</summary>
    private async Task<TReply> SendAfterAsync<TReply>(RoomTurn turn, OutgoingCall call, CancellationToken cancellation)
    {
        await turn.EarlierSaves.WaitAsync(cancellation).ConfigureAwait(false);
        return await _runtime.Caller.Start<TReply>(call, cancellation).ConfigureAwait(false);
    }

    private Task<TReply> Refuse<TReply>(RoomError error, string message)
    {
        _runtime.Monitor?.CallFailed(_type.Name, error);
        return Task.FromException<TReply>(new RoomException(error, message));
    }
}
