using System.Runtime;
using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Core.Hosting;

/// <summary>
/// Returns the working memory of the JIT compiler to the operating system. The compiler frees it, but glibc keeps what lies between
/// blocks that are still in use. This pauses no managed thread, and ends by itself when nothing more is compiled.
/// </summary>
/// <param name="compiledMethods">Returns how many methods the process has compiled.</param>
/// <param name="trim">Returns the free memory.</param>
internal sealed partial class NativeHeapActor(Func<long> compiledMethods, Action trim) : UntypedActor, IWithTimers
{
    internal sealed record Sample : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The runtime caches the compiler's memory for a while, so this many samples after a busy one trim too.</summary>
    public const int TrimsAfterCompiling = 6;

    private const int MinMethods = 100;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(5);

    private long _compiled;
    private int _remainingTrims;

    /// <summary>Whether the C library can do it. That of Alpine Linux cannot.</summary>
    public static bool IsSupported { get; } =
        OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out _);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props() => Props(static () => JitInfo.GetCompiledMethodCount(), ReturnFreeMemory);

    public static Props Props(Func<long> compiledMethods, Action trim) => Akka.Actor.Props.Create(() => new NativeHeapActor(compiledMethods, trim));

    /// <summary>Returns what native code has freed to the operating system, if that is supported.</summary>
    public static void ReturnFreeMemory()
    {
        if (IsSupported)
            _ = Trim(keep: 0);
    }

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Sample), new Sample(), SampleInterval);

    protected override void OnReceive(object message)
    {
        if (message is not Sample)
        {
            Unhandled(message);
            return;
        }

        if (compiledMethods() is var compiled && compiled - _compiled >= MinMethods)
        {
            _compiled = compiled;
            _remainingTrims = TrimsAfterCompiling;
        }

        if (_remainingTrims == 0)
            return;
        _remainingTrims--;
        trim();
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int Trim(nuint keep);
}
