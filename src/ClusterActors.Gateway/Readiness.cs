using System.Collections.Immutable;
using Akka.Actor;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Gateway;

/// <summary>Collects what the parts of a node report, for the <see cref="ReadinessTable"/>. It detects a shutdown by itself. Thread-safe.</summary>
internal sealed class Readiness
{
    // A text in a report has at most 128 bytes.
    private const int MaxReportedParts = 6;

    private readonly CoordinatedShutdown _shutdown;
    private readonly Lock _changing = new();
    private volatile ReadinessFacts _facts = new();
    private volatile bool _hasCshBBrainManager;

    private Readiness(CoordinatedShutdown shutdown) => _shutdown = shutdown;

    /// <summary>Raised on any thread when the verdict's report has changed, except by <see cref="SetWorker"/> or by the shutdown.</summary>
    public event Action? ReportChanged;

    public ReadinessFacts Facts => IsLeaving ? _facts with { IsLeaving = true } : _facts;

    public ReadinessVerdict Verdict => ReadinessTable.Judge(Facts);

    /// <summary>Whether this worker has begun to stop.</summary>
    public bool IsLeaving => _facts.IsLeaving || _shutdown.ShutdownReason is not null;

    /// <summary>Why new clients should go elsewhere; <see langword="null"/> if the node takes them.</summary>
    public string? NotReadyReason => Verdict.Elsewhere;

    /// <summary>Why the fleet store keeps this node from being ready; <see langword="null"/> if it does not.</summary>
    public string? StoreProblem
    {
        get => _facts.StoreProblem;
        set => Change(facts => facts with { StoreProblem = value });
    }

    /// <summary>Why this node cannot run its rooms and actors yet; <see langword="null"/> if it has none, or once it could.</summary>
    public string? MemberProblem
    {
        get => _facts.MemberProblem;
        set => Change(facts => facts with { MemberProblem = value });
    }

    /// <summary>
    /// Why this node is not a working part of its fleet; <see langword="null"/> if it is. Only <c>/readyz</c> reports this,
    /// because the node can serve clients meanwhile.
    /// </summary>
    public string? FleetProblem
    {
        get => _facts.FleetProblem;
        set => Change(facts => facts with { FleetProblem = value });
    }

    /// <summary>Why this node's release is not known to read the stored rooms; <see langword="null"/> if it is. Calls wait meanwhile.</summary>
    public string? ShapeProblem
    {
        get => _facts.ShapeProblem;
        set => Change(facts => facts with { ShapeProblem = value });
    }

    /// <summary>Whether this worker has reported to a CshBBrain (Java) manager.</summary>
    public bool HasCshBBrainManager
    {
        get => _hasCshBBrainManager;
        set => _hasCshBBrainManager = value;
    }

    /// <summary>The current impairments, by the part that reported each.</summary>
    public ImmutableSortedDictionary<string, Impairment> Impairments => _facts.Impairments;

    /// <summary>The names of the first impaired parts, for a report; <see langword="null"/> if there is none.</summary>
    public string? ImpairedParts => Impairments is { IsEmpty: false } all ? string.Join(", ", all.Keys.Take(MaxReportedParts)) : null;

    public static Readiness Of(ActorSystem system) => NodeParts.GetOrAdd(system, static system => new Readiness(CoordinatedShutdown.Get(system)));

    /// <summary>Notes that this worker is stopping, and first moves its data or rooms away.</summary>
    public void BeginHandOver() => Change(facts => facts with { IsLeaving = true });

    /// <summary>Sets the impairment of a part, such as <c>database</c> or <c>disk</c>. <see langword="null"/> clears it.</summary>
    public void Report(string part, Impairment? impairment) =>
        Change(facts => facts with { Impairments = impairment is null ? facts.Impairments.Remove(part) : facts.Impairments.SetItem(part, impairment) });

    /// <summary>Sets the state of the worker, which decides itself when to report it.</summary>
    public void SetWorker(WorkerFacts worker)
    {
        lock (_changing)
            _facts = _facts with { Worker = worker };
    }

    private void Change(Func<ReadinessFacts, ReadinessFacts> change)
    {
        ReadinessFacts before, after;
        lock (_changing)
        {
            before = _facts;
            _facts = after = change(before);
        }

        if (before != after && ReadinessTable.Judge(before).Report != ReadinessTable.Judge(after).Report)
            ReportChanged?.Invoke();
    }
}
