using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Checks;
using ClusterActors.RoomSimulation.Tests.Engine;
using ClusterActors.RoomSimulation.Tests.Fleet;
using ClusterActors.RoomSimulation.Tests.People;

namespace ClusterActors.RoomSimulation.Tests;

/// <summary>All parts of one run. The seed decides everything in it.</summary>
internal sealed class World
{
    public World(long seed, bool keepsJournal)
    {
        Dice = new Dice(seed);
        Scheduler = new Scheduler(Dice);
        Journal = new Journal(Scheduler, keepsJournal);
        Settings = new Settings(Dice);
        Weather = new Weather(Dice, Scheduler);
        Plans = new Plans(Dice, Scheduler, Settings);
        Table = new Table(Journal);
        Ledger = new Ledger(this);
        Sweeps = new Sweeps(this);
        Clocks = new Clocks(this);
        Cluster = new Cluster(this);
        Network = new Network(this);
        Users = new Users(this);
        Operator = new Operator(this);
        Faults = new Faults(this);
        UseStore(new SimulatedStore(Scheduler));
    }

    public Dice Dice { get; }

    public Scheduler Scheduler { get; }

    public Journal Journal { get; }

    public Settings Settings { get; }

    public Weather Weather { get; }

    public Plans Plans { get; }

    public Table Table { get; }

    public Ledger Ledger { get; }

    public Sweeps Sweeps { get; }

    public Clocks Clocks { get; }

    public Cluster Cluster { get; }

    public Network Network { get; }

    public Users Users { get; }

    public Operator Operator { get; }

    public Faults Faults { get; }

    /// <summary>The store of the current fleet. Late writes of a fleet that a restore has replaced go to its old store.</summary>
    public SimulatedStore Store { get; private set; } = null!;

    public void UseStore(SimulatedStore store)
    {
        Store?.Written = null;
        Store = store;
        store.Written = Ledger.NoteWritten;
    }
}
