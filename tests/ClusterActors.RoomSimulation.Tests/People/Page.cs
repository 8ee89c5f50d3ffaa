using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Checks;
using ClusterActors.RoomSimulation.Tests.Engine;
using ClusterActors.RoomSimulation.Tests.Fleet;
using ClusterActors.SignalR;
using ClusterActors.SignalR.Client;

namespace ClusterActors.RoomSimulation.Tests.People;

/// <summary>A page that reconnects to any instance, and gives its commands through the <see cref="CommandQueue"/> of the .NET client.</summary>
internal sealed class Page : ICommandChannel
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(20);

    private readonly World _world;
    private readonly string _name;
    private readonly CommandQueue _commands;
    private readonly HubLane _lane;
    private string _nextUser;

    public Page(World world, int number)
    {
        _world = world;
        _name = $"page-{number}";
        _commands = new CommandQueue(this, new MachineClock(world.Scheduler, machine: null));
        _lane = new HubLane($"{number:x32}");
        User = _nextUser = world.Dice.Pick(Settings.Users);
        var watches = world.Settings.IsAboutAccess ? 0.8 : 0.4;
        if (world.Dice.Chance(watches))
            Readers.Add(new ViewReader(world, this, world.Dice.Pick(world.Settings.Rooms), viewer: null));
        if (world.Settings.IsAboutAccess && world.Dice.Chance(watches))
            Readers.Add(new ViewReader(world, this, world.Settings.Rooms[0], Sight.Team));
        if (world.Dice.Chance(watches))
            Readers.Add(new HistoryReader(world, this, world.Dice.Pick(world.Settings.Rooms)));
        world.Cluster.Died += Notice;
        world.Cluster.Froze += Notice;
        Connect();
    }

    /// <summary>The user of its connection, or of the one that it has lost.</summary>
    public string User { get; private set; }

    public Connection? Connection { get; private set; }

    public List<Reader> Readers { get; } = [];

    public int WaitingCommands { get; private set; }

    bool ICommandChannel.IsConnected => Connection is not null;

    /// <summary>Gives a command, and checks its outcome.</summary>
    /// <returns>Whether it has succeeded.</returns>
    public async Task<bool> CommandAsync(Plan plan)
    {
        plan.User = User;
        _world.Journal.Note($"{this} gives {plan.Describe()}");
        WaitingCommands++;
        try
        {
            var reply = (Answer)(await _commands.RunAsync(_lane, Connection.Method, [plan.Id], typeof(Answer), CommandTimeout, CancellationToken.None))!;
            _world.Journal.Note($"{this} learns that {plan} has succeeded");
            _world.Ledger.NoteReply(instance: null, plan, reply);
            return true;
        }
        catch (CommandException failure)
        {
            _world.Journal.Note($"{this} learns that {plan} has failed with {failure.Code}, and {(failure.MayHaveHappened ? "may have" : "has not")} happened");
            if (failure is { MayHaveHappened: false, Code: "too-large" or "failed" or "unavailable" })
                _world.Paths.Add(RarePath.ProvenFailure);
            if (!failure.MayHaveHappened)
                _world.Ledger.NoteDenial(plan);
            return false;
        }
        finally
        {
            WaitingCommands--;
        }
    }

    public void ChangeLogin()
    {
        _nextUser = Settings.Users.First(user => user != _nextUser);
        Disconnect();
    }

    public void Disconnect()
    {
        if (Connection is not { } lost)
            return;
        _world.Journal.Note($"{this} loses its connection");
        Connection = null;
        lost.Dispose();
        _world.Scheduler.After(_world.Dice.Spread(5, 2000), machine: null, Connect);
    }

    public override string ToString() => _name;

    void ICommandChannel.ThrowIfDisposed()
    {
    }

    Task ICommandChannel.PauseAsync() => _world.Scheduler.DelayAsync(100);

    Task<string> ICommandChannel.GetUserTagAsync() => Task.FromResult(CommandUsers.TagOf(User));

    Task<Exception?> ICommandChannel.FindProblemAsync(object?[] args, CancellationToken cancel) => Task.FromResult<Exception?>(null);

    Task<object?> ICommandChannel.InvokeAsync(string method, Type resultType, object?[] args) =>
        Connection?.InvokeAsync(args) ?? Task.FromException<object?>(new InvalidOperationException("The connection is not active."));

    private void Connect()
    {
        if (_world.Cluster.AnyInstance() is not { } instance)
        {
            _world.Scheduler.After(500, machine: null, Connect);
            return;
        }

        User = _nextUser;
        _world.Journal.Note($"{this} connects to {instance} as {User}");
        Connection = new Connection(_world, instance, User);
        Readers.ForEach(reader => reader.Open());
    }

    /// <summary>Lets the connection time out, if its instance is dead or still frozen by then.</summary>
    private void Notice(Instance silent)
    {
        if (Connection is not { } connection || connection.Instance != silent)
            return;
        _world.Scheduler.After(_world.Dice.Spread(5, 3000), machine: null, () =>
        {
            if (Connection == connection && (silent.IsDead || silent.Machine.FrozenUntil > _world.Scheduler.Now))
                Disconnect();
        });
    }
}
