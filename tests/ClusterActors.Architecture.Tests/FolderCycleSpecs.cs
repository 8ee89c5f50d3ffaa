using Mono.Cecil;

namespace ClusterActors.Architecture.Tests;

/// <summary>Dependencies between the folders of ClusterActors.Actors point one way.</summary>
public class FolderCycleSpecs
{
    private const string Root = "ClusterActors.Actors";

    /// <summary>Pairs of folders that still use each other. Remove a line when you break its cycle, and add none.</summary>
    private static readonly string[] KnownCycles =
    [
        // Released public types keep their namespaces, and each of these folders has some that the other one needs.
        "Backup <-> Worker",
        "Configuration <-> Gateway",
        "Data <-> Worker",
        "Gateway <-> Leadership",
        "Gateway <-> Manager",
        "Gateway <-> Membership",
        "Gateway <-> Worker",
        "Leadership <-> Manager",
        "Leadership <-> Worker",
    ];

    private static HashSet<(string From, string To)> Dependencies { get; } =
    [
        .. from type in Assemblies.Product
           let source = FolderOf(type)
           where source is not null
           from used in type.Uses()
           let target = FolderOf(used)
           where target is not null && target != source
           select (source, target),
    ];

    [Fact]
    public void No_new_pair_of_folders_uses_each_other() => Assert.Equal(
        KnownCycles,
        Dependencies
            .Where(use => string.CompareOrdinal(use.From, use.To) < 0 && Dependencies.Contains((use.To, use.From)))
            .Select(use => $"{use.From} <-> {use.To}")
            .Order(StringComparer.Ordinal));

    [Fact]
    public void Hosting_puts_the_duties_together_and_none_of_them_uses_it()
    {
        Assert.Contains(("Hosting", "Worker"), Dependencies);
        Assert.DoesNotContain(Dependencies, use => use.To == "Hosting");
    }

    private static string? FolderOf(TypeReference type) =>
        type.DeclaringType is { } outer ? FolderOf(outer)
        : type.Namespace.StartsWith($"{Root}.", StringComparison.Ordinal) ? type.Namespace[(Root.Length + 1)..].Split('.')[0]
        : null;
}
