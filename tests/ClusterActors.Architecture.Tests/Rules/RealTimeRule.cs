using Mono.Cecil;

namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>Rooms take all time from their <c>RoomClock</c>, so that a simulation can replace it.</summary>
internal static class RealTimeRule
{
    private static readonly HashSet<string> BannedTypes =
    [
        "System.Threading.Timer",
        "System.Timers.Timer",
        "Akka.Actor.ITimerScheduler",
    ];

    private static readonly HashSet<string> BannedCalls =
    [
        "System.TimeProvider::get_System",
        "System.Environment::get_TickCount",
        "System.Environment::get_TickCount64",
        "Akka.Actor.ActorSystem::get_Scheduler",
        "Akka.Actor.ActorBase::SetReceiveTimeout",
        "Akka.Actor.IActorContext::SetReceiveTimeout",

        // It uses a real timer, unless the source was created with a clock.
        "System.Threading.CancellationTokenSource::CancelAfter",
    ];

    // These use a real timer if they get a duration and no clock.
    private static readonly HashSet<string> Waits =
    [
        "System.Threading.Tasks.Task::Delay",
        "System.Threading.Tasks.Task::WaitAsync",
        "System.Threading.Tasks.Task`1::WaitAsync",
        "System.Threading.SemaphoreSlim::WaitAsync",
        "System.Threading.CancellationTokenSource::.ctor",
        "System.Threading.PeriodicTimer::.ctor",
    ];

    /// <summary>Whether a type at the top level must keep the rule. The simulation replaces the clock and <c>Sharding</c>.</summary>
    public static bool AppliesTo(TypeDefinition type) =>
        type.Module.Assembly.Name.Name == "ClusterActors.Rooms"
        && type.Name is not ("RoomClock" or "ClockTimeout")
        && !type.Namespace.EndsWith(".Sharding", StringComparison.Ordinal);

    /// <inheritdoc cref="BannedCallRule.Violations"/>
    public static IReadOnlyList<string> Violations(IEnumerable<TypeDefinition> types, IReadOnlyList<Allowance> allowances) =>
    [
        .. from type in types
           from method in type.Bodies()
           from called in method.Body.Instructions.Select(instruction => instruction.Operand).OfType<MethodReference>()
           let call = $"{called.DeclaringType.GetElementType().FullName}::{called.Name}"
           where UsesRealTime(call, called) && !allowances.Any(allowance => allowance.Type == type.FullName && allowance.Call == call)
           select $"{type.FullName} calls {call} (in {method.Name})",
    ];

    private static bool UsesRealTime(string call, MethodReference called) =>
        BannedTypes.Contains(called.DeclaringType.FullName)
        || BannedCalls.Contains(call)
        || (Waits.Contains(call) && (Takes(called, "TimeSpan") || Takes(called, "Int32")) && !Takes(called, "TimeProvider"))
        || (called.DeclaringType.FullName == "System.Diagnostics.Stopwatch" && called is not { Name: "GetElapsedTime", Parameters.Count: 2 });

    private static bool Takes(MethodReference method, string type) => method.Parameters.Any(parameter => parameter.ParameterType.Name == type);
}
