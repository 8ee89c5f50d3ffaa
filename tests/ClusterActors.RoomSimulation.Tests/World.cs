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
        var isAboutTables = (seed - 1) % Program.DefaultSeeds >= Program.DefaultSeeds - Program.TableSeeds;
        Settings = new Settings(Dice, isAboutAccess: seed % 6 == 0 && !isAboutTables, isAboutTables);
        Weather = new Weather(Dice, Scheduler);
        Plans = new Plans(Dice, Scheduler, Settings);
        Table = new Table(Journal);
        Ledger = new Ledger(this);
        Contents = new StoreContents(this);
        TableContents = new TableContents(this);
        Messages = new Messages(this);
        Starts = new Starts(this);
        Sweeps = new Sweeps(this);
        Clocks = new Clocks(this);
        Cluster = new Cluster(this);
        Network = new Network(this);
        Users = new Users(this);
        Operator = new Operator(this);
        Faults = new Faults(this);
        Ambushes = new Ambushes(this);
        Store = new SimulatedStore(Scheduler);
    }

    public Dice Dice { get; }

    public Scheduler Scheduler { get; }

    public Journal Journal { get; }

    public Settings Settings { get; }

    public Weather Weather { get; }

    public Plans Plans { get; }

    public Table Table { get; }

    public Ledger Ledger { get; }

    public StoreContents Contents { get; }

    public TableContents TableContents { get; }

    public Messages Messages { get; }

    public Starts Starts { get; }

    public Sweeps Sweeps { get; }

    public Clocks Clocks { get; }

    public Cluster Cluster { get; }

    public Network Network { get; }

    public Users Users { get; }

    public Operator Operator { get; }

    public Faults Faults { get; }

    public Ambushes Ambushes { get; }

    /// <summary>Each <see cref="RarePath"/> that the run has reached, and each <see cref="Moment"/> that it has ambushed.</summary>
    public HashSet<Enum> Paths { get; } = [];

    /// <summary>The store of the current fleet. Late writes of a fleet that a restore has replaced go to its old store.</summary>
    public SimulatedStore Store { get; set; }
}
