using Mono.Cecil;

namespace ClusterActors.Architecture.Tests.Rules;

/// <summary>
/// No blocking, no time of day, and no <c>lock</c> or <c>Task.Run</c> in an actor or an event loop. The section "Banned calls" of
/// CONTRIBUTING.md gives the reasons.
/// </summary>
internal static class BannedCallRule
{
    private const string TaskRun = "System.Threading.Tasks.Task::Run";

    // What the compiler makes of a lock statement.
    private static readonly HashSet<string> LockTypes = ["System.Threading.Monitor", "System.Threading.Lock"];

    private static readonly HashSet<string> BannedTypes =
    [
        "System.Threading.SpinLock",
        "System.Threading.Mutex",
        "System.Threading.ReaderWriterLockSlim",
    ];

    private static readonly HashSet<string> BannedCalls =
    [
        "System.Threading.Tasks.TaskFactory::StartNew",
        "System.Threading.Thread::Sleep",
        "System.Threading.Monitor::Wait",
        "System.DateTime::get_Now",
        "System.DateTime::get_UtcNow",
        "System.DateTimeOffset::get_Now",
        "System.DateTimeOffset::get_UtcNow",
        "Akka.Actor.Futures::Ask",
        "System.Threading.Tasks.Task::Wait",
        "System.Threading.Tasks.Task::WaitAll",
        "System.Threading.Tasks.Task::WaitAny",
        "System.Threading.Tasks.Task`1::get_Result",
        "System.Threading.Tasks.ValueTask`1::get_Result",

        // When it is cancelled, a bounded channel of .NET 10 can lose an item.
        "System.Threading.Channels.ChannelReader`1::ReadAsync",

        // Text of peers goes to a terminal by one way, which cleans it.
        "Spectre.Console.Text::.ctor",
        "Spectre.Console.Markup::.ctor",
    ];

    /// <param name="types">The types to look at.</param>
    /// <param name="allowances">Calls that are made for a good reason.</param>
    public static IReadOnlyList<string> Violations(IEnumerable<TypeDefinition> types, IReadOnlyList<Allowance> allowances) =>
    [
        .. types.SelectMany(type => type.Bodies()
            .SelectMany(method => Banned(method)
                .Where(call => !allowances.Any(allowance => allowance.Type == type.FullName && allowance.Call == call))
                .Select(call => $"{type.FullName} calls {call} (in {method.Name})"))),
    ];

    private static IEnumerable<string> Banned(MethodDefinition method) =>
        from instruction in method.Body.Instructions
        let called = instruction.Operand as MethodReference
        where called is not null
        let type = called.DeclaringType.GetElementType().FullName
        let call = $"{type}::{called.Name}"
        where BannedTypes.Contains(type)
            || BannedCalls.Contains(call)
            || BlocksOnAwaiter(type, called, method)
            || ((LockTypes.Contains(type) || call == TaskRun) && IsInActorOrEventLoop(method.DeclaringType))
        select call;

    /// <summary>A nested type counts as part of its outer type, because the compiler nests lambdas and async methods.</summary>
    private static bool IsInActorOrEventLoop(TypeDefinition type) =>
        type.IsActor()
        || type.Module.Assembly.Name.Name == "ClusterActors.Transport"
        || type.Interfaces.Any(each => each.InterfaceType.Name == "IRoundEnd")
        || (type.IsNested && IsInActorOrEventLoop(type.DeclaringType));

    /// <summary>
    /// <c>GetAwaiter().GetResult()</c> waits, unless the compiler wrote it: after an await, or around an asynchronous Main.
    /// </summary>
    private static bool BlocksOnAwaiter(string type, MethodReference called, MethodDefinition method) =>
        called.Name == "GetResult"
        && type.StartsWith("System.Runtime.CompilerServices.", StringComparison.Ordinal)
        && type.Contains("Awaiter", StringComparison.Ordinal)
        && method != method.Module.EntryPoint
        && !method.DeclaringType.Interfaces.Any(each => each.InterfaceType.Name == "IAsyncStateMachine");
}
