using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Watching;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Runs a page's calls to each room one at a time, and adds the room's version to their replies.</summary>
/// <remarks>
/// It is outside all other filters, so those of the application run in the same order, and see the plain reply. A call that <em>follows</em> another
/// one runs only if that has had an outcome. Otherwise the page repeats both, and the later one must not have overtaken the earlier.
/// </remarks>
internal sealed class OrderedCalls : IHubFilter
{
    /// <summary>The last call of one connection to each room. Thread-safe.</summary>
    public sealed class Lanes
    {
        /// <summary>live.js has the same limit.</summary>
        public const int MaxInFlight = 64;

        // A task has true if its call has had an outcome. Forgetting one only makes the page repeat the call that follows it.
        private readonly Dictionary<(string? Type, string? Id), Task<bool>> _last = [];
        private int _inFlight;

        /// <summary>Adds a call, and returns the one before it; <see langword="null"/> if too many are in flight.</summary>
        public Task<bool>? TryEnter((string? Type, string? Id) room, Task<bool> call)
        {
            lock (_last)
            {
                _last.Remove(room, out var previous);
                if (_inFlight == MaxInFlight)
                {
                    if (previous is { IsCompleted: false })
                        _last[room] = WithoutOutcomeAsync(previous);
                    return null;
                }

                if (_last.Count >= 2 * MaxInFlight)
                    ForgetEnded();
                _inFlight++;
                _last[room] = call;
                return previous ?? Task.FromResult(false);
            }
        }

        public void Leave()
        {
            lock (_last)
                _inFlight--;
        }

        private static async Task<bool> WithoutOutcomeAsync(Task<bool> previous)
        {
            await previous.ConfigureAwait(false);
            return false;
        }

        private void ForgetEnded()
        {
            foreach (var (room, call) in _last)
            {
                if (call.IsCompleted)
                    _last.Remove(room);
            }
        }
    }

    /// <summary>The reply on the wire. It has no version for a query, or from a room of version 0.16.</summary>
    /// <remarks><c>MayGoAlone</c> lets the page leave out the upload of one call at a time.</remarks>
    [JsonConverter(typeof(ReplyConverter))]
    private sealed record Reply(RoomVersion? Version, object? Value, bool MayGoAlone);

    private sealed class ReplyConverter : JsonConverter<Reply>
    {
        public override Reply Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, Reply value, JsonSerializerOptions options)
        {
            writer.WriteStartObject();
            value.Version?.WriteTo(writer);
            if (value.MayGoAlone)
                writer.WriteBoolean("mayGoAlone"u8, true);
            writer.WritePropertyName("value"u8);
            if (value.Value is null)
                writer.WriteNullValue();
            else if (value.Value is JsonElement json)
                json.WriteTo(writer);
            else
                JsonSerializer.Serialize(writer, value.Value, value.Value.GetType(), options);
            writer.WriteEndObject();
        }
    }

    private static readonly ConcurrentDictionary<Type, bool> HasOwnMethods = new();

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
        invocationContext.HubMethodArguments is [_, var type, var id, _, _, _, bool follows, ..]
        && invocationContext.HubMethod.DeclaringType == typeof(RoomHub)
            ? RunAsync(((string?)type, (string?)id), follows, invocationContext, next)
            : next(invocationContext);

    // A call without an upload takes SignalR's one place. An application's method that waits for that place would hold up all later messages.
    private static bool MayGoAlone(Hub hub) => !HasOwnMethods.GetOrAdd(
        hub.GetType(), static type => Array.Exists(type.GetMethods(), method => !method.GetBaseDefinition().DeclaringType!.IsAssignableFrom(typeof(RoomHub))));

    private static async ValueTask<object?> RunAsync(
        (string? Type, string? Id) room, bool follows, HubInvocationContext call, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        // A name that is too long is refused anyway, and must not stay in memory.
        if (room.Type?.Length + (room.Id?.Length ?? 0) > 2 * RoomNames.MaxIdBytes || room.Type is null)
            room = default;
        var features = call.Context.Features;
        var lanes = features.GetRequiredFeature<Lanes>();
        var ended = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (lanes.TryEnter(room, ended.Task) is not { } previous)
            return RoomRefusals.NotRun();
        var hasOutcome = false;
        try
        {
            if (!await previous.ConfigureAwait(false) && follows)
                return RoomRefusals.NotRun();
            var result = await next(call).ConfigureAwait(false);
            hasOutcome = true;
            if (RoomRefusals.IsRefusal(result))
                return result;
            var mayGoAlone = call.HubMethodArguments[^1] is not bool && MayGoAlone(call.Hub);
            if (CommandScope.Current?.Saved is not var (key, version))
                return new Reply(Version: null, result, mayGoAlone);
            features.GetRequiredFeature<VersionedWatches>().Await(key, version);
            return new Reply(version, result, mayGoAlone);
        }
        finally
        {
            lanes.Leave();
            ended.SetResult(hasOutcome);
        }
    }
}
