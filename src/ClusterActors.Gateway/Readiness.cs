using Akka.Actor;
using ClusterActors.Actors.Hosting;

namespace ClusterActors.Actors.Gateway;

/// <summary>
/// Whether this node accepts new clients, for health checks on client ports (PROTOCOL.md section 7). The worker sets it
/// when it drains. Shutdown is detected automatically.
/// </summary>
internal sealed class Readiness
{
    private readonly CoordinatedShutdown _shutdown;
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

    /// <summary>Why new clients should go elsewhere; <see langword="null"/> if the node is ready.</summary>
    public string? NotReadyReason
    {
        get => _shutdown.ShutdownReason is null ? _refusal ?? _storeProblem ?? _memberProblem : "this server is leaving";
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

    public static Readiness Of(ActorSystem system) => NodeParts.GetOrAdd(system, static system => new Readiness(CoordinatedShutdown.Get(system)));

    /// <summary>Notes that this worker is stopping, and first moves its data or rooms away.</summary>
    public void BeginHandOver() => Change(() => _isHandingOver = true);

    private void Change(Action change)
    {
        var before = IsLastResort;
        change();
        if (IsLastResort != before)
            LastResortChanged?.Invoke();
    }
}
