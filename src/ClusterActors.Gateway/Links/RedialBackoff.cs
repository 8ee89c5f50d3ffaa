using ClusterActors.Protocol;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// Exponential backoff with jitter for redialing a manager. A link that lasted less than the pause before it counts as a
/// failure, so a manager that closes links immediately is not dialed faster than an unreachable one.
/// </summary>
/// <param name="Min">First pause.</param>
/// <param name="Max">Longest pause.</param>
/// <param name="Attempt">Failures since the last success.</param>
internal sealed record RedialBackoff(TimeSpan Min, TimeSpan Max, int Attempt = 0)
{
    /// <summary>The pause before the next attempt, and the state after it.</summary>
    /// <param name="random">In [0, 1). Spreads the redials of a fleet over half of the pause.</param>
    public (TimeSpan Pause, RedialBackoff Next) Fail(double random) => (Backoff.WithJitter(Min, Max, Attempt, random), this with { Attempt = Attempt + 1 });

    /// <summary>The state after a link that lived for a time.</summary>
    public RedialBackoff Lost(TimeSpan lived) => Attempt > 0 && lived < Backoff.Pause(Min, Max, Attempt - 1) ? this : this with { Attempt = 0 };
}
