using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.OneWay;

/// <summary>Knows whether another attempt of a one-way call would repeat what the nested calls of its failed attempts have done.</summary>
/// <remarks>Their rooms remember those calls for <see cref="RoomOptions.KeyLifetime"/>.</remarks>
internal static class NestedEffects
{
    public const string Problem = "Its calls to other rooms may have taken effect, and would do so again, because those rooms no longer remember them.";

    /// <summary>Returns whether a failed attempt may have changed other rooms.</summary>
    public static bool MayBeLeftBy(RoomRuntime runtime, OneWayCall call, Exception failure) => failure is RoomException { HasNestedEffects: true }
        || (failure is RoomException { MayHaveHappened: true } or RoomException { ExceptionType: CrashGuard.ErrorType } && CanAwait(runtime, call));

    /// <summary>Returns whether an attempt that begins now may be too late for those rooms to recognize the calls.</summary>
    public static bool WouldRepeat(RoomRuntime runtime, OneWayCall call)
    {
        // Version 0.10 has set it aside or rewritten it, and has kept neither its identity nor its effects.
        if (call is { IsSetAside: true, Origin: null })
            return CanAwait(runtime, call);
        var lifetime = (long)runtime.Options.KeyLifetime.TotalMilliseconds;
        var attempt = Math.Min((long)runtime.Options.CurrentCallTimeout.TotalMilliseconds, lifetime / 10);
        return call.EffectsSince != 0 && runtime.Node.Now + attempt >= call.EffectsSince + lifetime;
    }

    /// <summary>Returns whether those rooms have forgotten the calls of an attempt that the end of an instance may have interrupted.</summary>
    /// <param name="runtime">The worker's rooms.</param>
    /// <param name="call">A call that the room's previous instance may have sent.</param>
    /// <param name="endedAt">About when that instance has ended.</param>
    public static bool MayRepeatAfterOutage(RoomRuntime runtime, OneWayCall call, long endedAt) =>
        call.RetryAt == 0 && CanAwait(runtime, call) && WouldRepeat(runtime, call with { EffectsSince = endedAt });

    private static bool CanAwait(RoomRuntime runtime, OneWayCall call) =>
        !call.IsEnd && runtime.FindType(call.Type)?.MethodsByName.GetValueOrDefault(call.Call) is not { CanAwait: false };
}
