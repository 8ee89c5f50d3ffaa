using System.Collections.Immutable;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// Decides when changed secret files take effect. Their content counts only when two consecutive polls agree on it, because files
/// are written in several steps. Unusable files leave the secrets of their kind as they are. Immutable.
/// </summary>
internal sealed record SecretWatch
{
    /// <summary>The secrets in the two files of one kind, or the reason why they cannot be used.</summary>
    private sealed record Reading(SecretPair? Pair, string? Problem);

    public static SecretWatch Initial { get; } = new();

    /// <summary>Why the files of a kind are not in use, if they are not.</summary>
    public ImmutableDictionary<SecretKind, string> Problems { get; private init; } = ImmutableDictionary<SecretKind, string>.Empty;

    private ImmutableDictionary<SecretKind, Reading> Previous { get; init; } = ImmutableDictionary<SecretKind, Reading>.Empty;

    /// <summary>Evaluates one poll.</summary>
    /// <param name="inUse">The secrets in use.</param>
    /// <param name="read">Reads the files of a pair.</param>
    /// <returns>The next state, and the secrets to use. They are the same object if nothing has changed.</returns>
    public (SecretWatch Watch, SecuritySettings Security) Poll(SecuritySettings inUse, Func<SecretPair, (SecretPair? Pair, string? Problem)> read)
    {
        var (previous, problems) = (Previous.Clear(), Problems);
        foreach (var kind in SecretKinds.All)
        {
            if (inUse.PairOf(kind) is not { } pair)
            {
                problems = problems.Remove(kind);
                continue;
            }

            var (found, problem) = read(pair);
            var reading = new Reading(found, problem);
            previous = previous.Add(kind, reading);
            if (reading != Previous.GetValueOrDefault(kind))
                continue;
            if (found is not null && found != pair)
            {
                var next = inUse.With(kind, found);
                problem = inUse.ValidateReplacement(next).FirstOrDefault();
                inUse = problem is null ? next : inUse;
            }

            problems = problem is null ? problems.Remove(kind) : problems.SetItem(kind, problem);
        }

        return (new SecretWatch { Previous = previous, Problems = problems }, inUse);
    }
}
