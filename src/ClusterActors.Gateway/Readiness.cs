using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Gateway;

/// <summary>Something that keeps a part of this node from doing its work.</summary>
/// <param name="Reason">The cause, for an operator.</param>
/// <param name="IsLocal">
/// Whether other instances can do the work, so that this one is not ready. Otherwise the outage may hit all alike, and health is only degraded.
/// </param>
internal sealed record Impairment(string Reason, bool IsLocal);

/// <summary>
/// Whether this node accepts new clients, for health checks on client ports (PROTOCOL.md section 7). The worker sets it
/// when it drains. Shutdown is detected automatically.
/// </summary>
internal sealed class Readiness
{
    // A text in a report has at most 128 bytes.
    private const int MaxReportedParts = 6;

    private readonly CoordinatedShutdown _shutdown;
    private ImmutableSortedDictionary<string, Impairment> _impairments = ImmutableSortedDictionary.Create<string, Impairment>(StringComparer.Ordinal);
    private volatile string? _refusal;
    private volatile string? _storeProblem;
    private volatile string? _memberProblem;
    private volatile string? _fleetProblem;
    private volatile bool _isHandingOver;
    private volatile bool _hasCshBBrainManager;

    private Readiness(CoordinatedShutdown shutdown) => _shutdown = shutdown;

    /// <summary>Raised on any thread when <see cref="IsLastResort"/> has changed.</summary>
    public event Action? LastResortChanged;

    /// <summary>Whether this worker is starting or stopping. It can serve clients, but they would wait or move again soon.</summary>
    public bool IsLastResort => _isHandingOver || (_storeProblem ?? _memberProblem) is not null;

    /// <summary>Whether this worker has begun to stop.</summary>
    public bool IsLeaving => _isHandingOver || _shutdown.ShutdownReason is not null;

    /// <summary>Why new clients should go elsewhere; <see langword="null"/> if the node is ready.</summary>
    public string? NotReadyReason
    {
        get => IsLeaving ? "this server is leaving" : _refusal ?? _storeProblem ?? _memberProblem;
        set => _refusal = value;
    }

    /// <summary>Why the fleet store keeps this node from being ready; <see langword="null"/> if it does not.</summary>
    public string? StoreProblem
    {
        get => _storeProblem;
        set => Change(() => _storeProblem = value);
    }

    /// <summary>Why this node cannot run its rooms and actors yet; <see langword="null"/> if it has none, or once it could.</summary>
    public string? MemberProblem
    {
        get => _memberProblem;
        set => Change(() => _memberProblem = value);
    }

    /// <summary>
    /// Why this node is not a working part of its fleet; <see langword="null"/> if it is. Only <c>/readyz</c> reports this,
    /// because the node can serve clients meanwhile.
    /// </summary>
    public string? FleetProblem
    {
        get => _fleetProblem;
        set => _fleetProblem = value;
    }

    /// <summary>Whether this worker has reported to a CshBBrain (Java) manager.</summary>
    public bool HasCshBBrainManager
    {
        get => _hasCshBBrainManager;
        set => _hasCshBBrainManager = value;
    }

    /// <summary>The current impairments, by the part that reported each.</summary>
    public ImmutableSortedDictionary<string, Impairment> Impairments => Volatile.Read(ref _impairments);

    /// <summary>The reason of the first impairment that only this node has; <see langword="null"/> if there is none.</summary>
    public string? LocalImpairment => Impairments.Values.FirstOrDefault(static impairment => impairment.IsLocal)?.Reason;

    /// <summary>The names of the first impaired parts, for a report; <see langword="null"/> if there is none.</summary>
    public string? ImpairedParts => Impairments is { IsEmpty: false } all ? string.Join(", ", all.Keys.Take(MaxReportedParts)) : null;

    public static Readiness Of(ActorSystem system) => NodeParts.GetOrAdd(system, static system => new Readiness(CoordinatedShutdown.Get(system)));

    /// <summary>Notes that this worker is stopping, and first moves its data or rooms away.</summary>
    public void BeginHandOver() => Change(() => _isHandingOver = true);

    /// <summary>Sets the impairment of a part, such as <c>database</c> or <c>disk</c>. <see langword="null"/> clears it.</summary>
    public void Report(string part, Impairment? impairment) =>
        ImmutableInterlocked.Update(ref _impairments, all => impairment is null ? all.Remove(part) : all.SetItem(part, impairment));

    private void Change(Action change)
    {
        var before = IsLastResort;
        change();
        if (IsLastResort != before)
            LastResortChanged?.Invoke();
    }
}
