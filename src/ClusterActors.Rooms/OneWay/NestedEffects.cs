using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.OneWay;

/// <summary>Knows whether another attempt of a one-way call would repeat what the nested calls of its failed attempts have done.</summary>
/// <remarks>Their rooms remember those calls for <see cref="RoomOptions.KeyLifetime"/>. A target of version 0.17 has no journal that lasts longer.</remarks>
internal static class NestedEffects
{
    /// <summary>Returns whether a failed attempt may have changed other rooms.</summary>
    public static bool MayBeLeftBy(RoomContext context, OneWayCall call, Exception failure) => failure is RoomException { HasNestedEffects: true }
        || (failure is RoomException { MayHaveHappened: true } or RoomException { ExceptionType: RoomReply.CrashType } && CanAwait(context, call));

    /// <summary>Returns whether an attempt that begins now may be too late for those rooms to recognize the calls.</summary>
    public static bool WouldRepeat(RoomContext context, OneWayCall call)
    {
        // Version 0.10 has set it aside or rewritten it, and has kept neither its identity nor its effects.
        if (call is { IsSetAside: true, Origin: null })
            return CanAwait(context, call);
        var lifetime = (long)context.Options.KeyLifetime.TotalMilliseconds;
        var attempt = Math.Min((long)context.Options.CurrentCallTimeout.TotalMilliseconds, lifetime / 10);
        return call.EffectsSince != 0 && context.Node.Now + attempt >= call.EffectsSince + lifetime;
    }

    private static bool CanAwait(RoomContext context, OneWayCall call) =>
        !call.IsEnd && context.Types.Find(call.Type)?.MethodsByName.GetValueOrDefault(call.Call) is not { CanAwait: false };
}
