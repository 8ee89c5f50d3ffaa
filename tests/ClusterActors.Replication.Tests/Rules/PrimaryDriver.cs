using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>Drives the decisions of the primary <c>p</c> of ownership 3, whose log has one record. Its clock stands until it is moved.</summary>
internal sealed class PrimaryDriver
{
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    public static readonly BackupRules Rules = new() { Lease = Lease, Replicas = 2, Acks = AckLevel.One, Degrades = true };
    public static readonly LogTerm Term = new(3, 1);

    private readonly List<PrimaryEffect> _effects = [];

    /// <summary>Starts a primary that the register has named with a set, or not yet.</summary>
    public PrimaryDriver(ReplicaSet? set, BackupRules? rules = null, ReplicaSet? next = null)
    {
        var log = new LogIndex { Base = default, Terms = [new LogPoint(Term, 1)], Last = new LogPoint(Term, 1), Durable = 1 };
        State = PrimaryRules.Start(rules ?? Rules, "p", new StoreMetadata("own", Term, 3, set, next), log, Now).State;
    }

    public PrimaryState State { get; private set; }

    public TimeSpan Now { get; private set; } = TimeSpan.FromHours(1);

    public bool Serves => Now < State.ServesUntil;

    public static ReplicaSet Set(int needed, params string[] nodes) => new(1, needed, [.. nodes.Select(node => new ReplicaId(node, $"store-{node}"))]);

    /// <summary>Returns a primary whose replicas have its record, and that the register has confirmed.</summary>
    public static PrimaryDriver Serving(int needed, string[] nodes, BackupRules? rules = null) =>
        new PrimaryDriver(Set(needed, nodes), rules).Knows(nodes).Catches(nodes).Reads();

    public PrimaryDriver Give(PrimaryInput input)
    {
        var step = PrimaryRules.Step(State, input, Now);
        State = step.State;
        _effects.AddRange(step.Effects);
        return this;
    }

    public PrimaryDriver Knows(params string[] nodes) => Give(new PrimaryInput.WorkersKnown([.. nodes], IsSettled: true));

    /// <summary>These workers link, and acknowledge the record.</summary>
    public PrimaryDriver Catches(params string[] nodes)
    {
        foreach (var node in nodes)
            Give(new PrimaryInput.Linked(node)).Give(new PrimaryInput.Answered(node, new ReplicaAnswer(Term, $"store-{node}", Now, ReplicaVerdict.Accepted, 1)));
        return this;
    }

    /// <summary>The register replies, by default with this primary and its set.</summary>
    public PrimaryDriver Reads(OriginRegister? register = null) =>
        Give(new PrimaryInput.RegisterAnswered(new RegisterAnswer.Found(7, register ?? Naming(State.Set))));

    public OriginRegister Naming(ReplicaSet? set) => new(3, set is null ? null : new Ownership(3, State.Self, set));

    /// <summary>Time passes, with a tick after each tenth of a lease.</summary>
    public PrimaryDriver Pass(double leases)
    {
        for (var tick = 0; tick < Math.Round(leases * 10); tick++)
        {
            Now += Lease / 10;
            Give(PrimaryInput.Tick.Instance);
        }

        return this;
    }

    /// <summary>Returns the effects of one kind since the last call.</summary>
    public List<T> Take<T>()
    {
        List<T> taken = [.. _effects.OfType<T>()];
        _effects.Clear();
        return taken;
    }
}
