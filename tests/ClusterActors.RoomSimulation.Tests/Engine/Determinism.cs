using System.Reflection;
using System.Runtime.CompilerServices;

namespace ClusterActors.RoomSimulation.Tests.Engine;

/// <summary>Removes the chance that .NET itself brings into a process: its threads, its hash codes and <see cref="Random.Shared"/>.</summary>
/// <remarks>It sets private fields of the runtime. If a later .NET renames them, it throws, or the test of a repeated seed fails.</remarks>
internal static class Determinism
{
    /// <summary>Call it first in the process, before any hash table has an entry.</summary>
    public static void Begin()
    {
        StringSeed(null) = 1;
        HashCodeSeed(default) = 1;
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
            throw new InvalidOperationException("The thread pool cannot be limited to one thread.");
    }

    /// <summary>Seeds <see cref="Random.Shared"/> for the calling thread.</summary>
    public static void SeedSharedRandom(Dice dice)
    {
        _ = Random.Shared.Next();
        var generator = Random.Shared.GetType().GetField("t_random", BindingFlags.Static | BindingFlags.NonPublic)!.GetValue(null)!;
        foreach (var word in generator.GetType().GetFields(BindingFlags.Instance | BindingFlags.NonPublic))
            word.SetValue(generator, dice.Next());
    }

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "<DefaultSeed>k__BackingField")]
    private static extern ref ulong StringSeed([UnsafeAccessorType("System.Marvin, System.Private.CoreLib")] object? type);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "s_seed")]
    private static extern ref uint HashCodeSeed(HashCode type);
}
