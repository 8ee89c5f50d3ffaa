using System.Collections.Immutable;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>
/// An origin, its owners and its copies under everything that can go wrong, from one seed: the same seed is the same story. Throws a <see cref="Violation"/>
/// when what must hold does not. Times are microseconds of true time.
/// </summary>
internal sealed class Simulation
{
    public const long Lease = 5_000_000;

    public const int MostWorkers = 5;

    private const long ServiceWithin = 30 * Lease;

    private readonly PriorityQueue<Action, long> _future = new();
    private readonly Mishaps _mishaps;
    private long _order;
    private long _writes;
    private int _stores;
    private long _answersBefore;
    private long _forcedAt;

    public Simulation(int seed, Bend bend, Story? story = null)
    {
        (Random, Bend, Story) = (new Random(seed), bend, story);
        Workers = new SimulatedWorker[Random.Next(2, MostWorkers + 1)];
        for (var i = 0; i < Workers.Length; i++)
            Workers[i] = new SimulatedWorker(i, Random.NextInt64(100 * Lease), 0.9 + (0.2 * Random.NextDouble()));
        Rules = Settings();
        Judge = new Judge(this);
        Links = new Links(this, Random);
        Register = new SimulatedRegister(this, bend, Random);
        _mishaps = new Mishaps(this, Random);
        Story?.Tell(0, "", $"seed {seed}: {Workers.Length} workers, {Rules.Replicas} copies wanted, {Rules.Acks}, {(Rules.Degrades ? "degrades" : "refuses")}; {bend.Name} is bent");
    }

    public Random Random { get; }

    public Bend Bend { get; }

    public Story? Story { get; }

    /// <summary>What is configured; an owner that runs goes on with what it began with.</summary>
    public BackupRules Rules { get; private set; }

    public SimulatedWorker[] Workers { get; }

    public Judge Judge { get; }

    public Links Links { get; }

    public SimulatedRegister Register { get; }

    public long Time { get; private set; }

    /// <summary>Whether more disks were lost than writes were promised to outlive, so that only an operator can go on.</summary>
    public bool IsBeyondPromise { get; set; }

    /// <summary>The worker whose disk has gone back in time, until the origin has all its replicas again.</summary>
    public SimulatedWorker? OldDisk { get; set; }

    /// <summary>Whether the voters have gone back, and the origin has not been steady since. Nothing else goes wrong meanwhile.</summary>
    public bool IsRegisterLost { get; set; }

    /// <summary>Whether the run has ended because a second fault has met a disk that went back in time.</summary>
    public bool IsExcused { get; private set; }

    /// <summary>Whether one primary serves with all its replicas in sync, and no takeover is running.</summary>
    public bool IsSteady => Array.TrueForAll(Workers, worker => worker.Taker is null)
        && Workers.Select(worker => worker.Owner).OfType<OwnerRole>().ToArray() is [{ MayRead: true, State: { Next: null, Set: { } set } state }]
        && Register.Value is { Active: { } active } && active.Primary == state.Self && active.Set == set && Register.Value.Issued == active.Number
        && Register.OnTheWay.Count == 0
        && set.Replicas.All(replica => Find(replica.Node).Copied?.Log.Index.Durable >= state.Committed && Find(replica.Node).Copied!.Promised == state.Term);

    /// <summary>Since when nothing goes wrong any more; null before.</summary>
    public long? QuietSince { get; private set; }

    public bool IsQuiet => QuietSince is not null;

    /// <summary>How long service took to return in the end.</summary>
    public long Returned { get; private set; }

    /// <summary>Runs it to its end.</summary>
    public void Run()
    {
        foreach (var worker in Workers)
            After(Random.NextInt64(Lease / 10), () => Restart(worker));
        After(Lease, Strike);
        After(Lease / 10, Serve);
        After(Lease, Order);
        After(Random.NextInt64(5 * Lease, 25 * Lease), BecomeQuiet);
        while (_future.TryDequeue(out var happens, out var at))
        {
            Time = at >> 24;
            happens();
            if (IsExcused)
                return;
            if (QuietSince is not { } quiet)
                continue;
            if (Workers.Any(IsWell))
            {
                Returned = Time - quiet;
                return;
            }

            if (Time > quiet + ServiceWithin)
                throw new Violation($"no service {ServiceWithin / Lease} L after it became quiet");
        }
    }

    public void Excuse() => IsExcused = true;

    public void After(long delay, Action happens) => _future.Enqueue(happens, ((Time + delay) << 24) | (_order++ & 0xFFFFFF));

    /// <summary>Something that happens at a worker, unless it crashes before.</summary>
    public void At(SimulatedWorker worker, long delay, Action happens)
    {
        var life = worker.Life;
        void Happen()
        {
            if (worker.Life != life || !worker.IsUp)
                return;
            if (worker.PausedUntil > Time)
                After(worker.PausedUntil - Time, Happen);
            else
                happens();
        }

        After(delay, Happen);
    }

    public SimulatedWorker Find(string node) => Array.Find(Workers, worker => worker.Name == node)!;

    public long NextWrite() => ++_writes;

    public SimulatedStore NewStore(SimulatedLog log) => new($"s{++_stores}", log);

    /// <summary>Whether a worker crashes right here, between two things that it does.</summary>
    public bool Dies(SimulatedWorker worker)
    {
        if (IsQuiet || IsRegisterLost || Random.Next(1500) > 0)
            return !worker.IsUp;
        Crash(worker);
        return true;
    }

    public void Crash(SimulatedWorker worker)
    {
        if (!worker.IsUp)
            return;
        Story?.Tell(Time, worker.Name, "CRASHES");
        (worker.IsUp, worker.PausedUntil) = (false, 0);
        worker.Life++;
        (worker.Owner, worker.Taker, worker.Copy) = (null, null, null);

        // The process alone, or the power: then what was not synced is gone from some point on.
        var isPower = Random.Next(2) == 0;
        foreach (var store in new[] { worker.Owned, worker.Copied }.OfType<SimulatedStore>())
            store.Log.Crash(isPower ? Random.NextInt64(store.Log.Index.Durable, store.Log.Index.Last.Sequence + 1) : long.MaxValue);
        After(Random.NextInt64(Random.Next(4) switch { 0 => 5 * Lease, 1 => Lease / 50, _ => Lease }), () => Restart(worker));
    }

    /// <summary>A worker tries to become the owner.</summary>
    public void Take(SimulatedWorker worker, bool isOrdered, bool isForced, PrimaryState? ended = null)
    {
        if (!worker.IsUp || worker.Owner is not null || worker.Taker is not null)
            return;
        Story?.Tell(Time, worker.Name, isForced ? "IS FORCED to take the data over" : isOrdered ? "IS TO TAKE the data OVER" : "takes what is its own");
        new TakerRole(this, worker, isOrdered, isForced, ended).Start();
    }

    /// <summary>Who could hold a copy for a worker, the best first.</summary>
    public ImmutableArray<string> Peers(SimulatedWorker worker) =>
        [.. Enumerable.Range(1, Workers.Length - 1).Select(i => Workers[(worker.Index + i) % Workers.Length]).Where(other => other.IsUp).Select(other => other.Name)];

    /// <summary>Somebody writes other settings into the configuration.</summary>
    public void Configure()
    {
        Rules = Settings();
        Story?.Tell(Time, "", $"CONFIGURED: {Rules.Replicas} copies wanted, {Rules.Acks}, {(Rules.Degrades ? "degrades" : "refuses")}");
    }

    private BackupRules Settings() => new()
    {
        Lease = TimeSpan.FromMicroseconds(Lease),
        Replicas = Random.Next(1, Math.Min(3, Workers.Length)),
        Acks = (AckLevel)Random.Next(Bend.DisksGoBack ? 1 : 0, 3),
        Degrades = Random.Next(2) == 0,
        IsPlaced = Bend.IsPartition,
        KeepsReplica = Bend.IsPartition && Random.Next(2) == 0,
    };

    private void Restart(SimulatedWorker worker)
    {
        if (worker.IsUp)
            return;
        worker.IsUp = true;
        worker.Copy = new CopyRole(this, worker);
        Story?.Tell(Time, worker.Name, $"STARTS with {worker.Owned?.Id ?? "nothing"} of its own and {worker.Copied?.Id ?? "no copy"}");
        if (worker.Owned is not null || (worker.Index == 0 && !(Rules.IsPlaced && IsRegisterLost)))
            Take(worker, false, false);
    }

    private void Strike()
    {
        if (!IsQuiet)
            After(_mishaps.Strike(), Strike);
    }

    // Clients ask whoever takes them for the owner.
    private void Serve()
    {
        foreach (var worker in Workers)
        {
            if (worker.PausedUntil > Time)
                continue;
            if (Random.Next(2) == 0)
                worker.Owner?.Write();
            worker.Owner?.Read();
        }

        After(Random.NextInt64(Lease / 5), Serve);
    }

    // An operator sees that nobody owns the data, and has somebody take it over.
    private void Order()
    {
        var worker = Workers[Random.Next(Workers.Length)];
        if (IsBeyondPromise && Time > _forcedAt + (8 * Lease) && Array.TrueForAll(Workers, worker => worker.Owner?.MayRead != true))
        {
            (_forcedAt, worker.Taker) = (Time, null);
            Take(worker, true, true);
        }
        else if (!IsRegisterLost && Array.TrueForAll(Workers, worker => worker.Owner is null && worker.Taker is null))
        {
            Take(worker, !Rules.IsPlaced || Register.Value.Active?.Primary.Node != worker.Name, false);
        }

        After(2 * Lease, Order);
    }

    private void BecomeQuiet()
    {
        (QuietSince, _answersBefore) = (Time, Judge.Answers);
        Story?.Tell(Time, "", "QUIET from now on");
        Links.Heal();
        Register.DownUntil = 0;
        foreach (var worker in Workers)
        {
            (worker.PausedUntil, worker.FullUntil) = (0, 0);
            Restart(worker);
        }
    }

    // It takes writes and shows them, with all the copies that can be had.
    private bool IsWell(SimulatedWorker worker) =>
        worker.Owner is { MayRead: true, State: { Next: null, Set: { } set } state }
        && Judge.Answers > _answersBefore
        && state.Committed == Judge.Told
        && set.Replicas.Length == state.Rules.Replicas;
}
