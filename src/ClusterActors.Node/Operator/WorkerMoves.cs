using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator;

/// <summary>Starts, follows and stops the moves of clients on workers (action 91).</summary>
/// <param name="client">Reaches the leader.</param>
/// <param name="console">The clock and the error output.</param>
/// <param name="show">Receives the progress, with the node that it is about.</param>
internal sealed class WorkerMoves(ManagerClient client, OperatorConsole console, Action<string, string> show)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    // Longer than a lease and than the wait for a running call, after which a closed client no longer counts.
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(12);

    private readonly HashSet<string> _started = [];

    /// <summary>Returns a receiver that prints the progress, unless the output must be JSON.</summary>
    public static Action<string, string> Printer(OperatorConsole console, bool json) => (node, text) =>
    {
        if (!json)
            console.WriteLine(CommandLines.Line(node, text, 0));
    };

    /// <summary>Starts a move, and returns the number of clients that the worker will close.</summary>
    /// <exception cref="FleetException">The worker refused or did not reply.</exception>
    public async Task<int> StartAsync(string node, ServerCommand.MoveClients move, CancellationToken cancellation)
    {
        _started.Add(node);
        var outcome = await client.CommandAsync(node, move, by: console.By, cancellation: cancellation);
        if (int.TryParse(outcome.After, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count > 0)
            show(node, $"moving {CommandLines.Clients(count)} over {HumanUnits.Duration(TimeSpan.FromMilliseconds(move.Milliseconds))}");
        return count;
    }

    /// <summary>Returns why the other workers cannot take the clients of a worker, or null if they can.</summary>
    public static string? ExplainMissingCapacity(ViewReply view, string node)
    {
        var clients = view.Nodes.FirstOrDefault(server => server.Node == node)?.Report.ClientCount ?? 0;
        var room = view.Nodes.Where(server => server.State == ServerState.Up && server.Node != node)
            .Sum(server => Math.Max(0, (long)(server.Report.MaxClientCount ?? int.MaxValue) - server.Report.ClientCount));
        return room < clients ? $"{node} has {CommandLines.Clients(clients)}, but the other workers have room for {HumanUnits.Count(room)}" : null;
    }

    /// <summary>Moves all clients off a drained worker, and returns what is left.</summary>
    /// <exception cref="FleetException">The worker refused or did not reply.</exception>
    public async Task<DrainProgress> EmptyAsync(string node, int clients, MovePace pace, CancellationToken cancellation)
    {
        var start = console.Time.GetTimestamp();
        var milliseconds = pace.MillisecondsFor(clients);
        var progress = await MoveAllAsync(milliseconds, left => left.Leases == 0);
        if (progress is not { State: ServerState.Draining, Clients: > 0 })
            return progress;

        // Clients that were allocated before the drain may have arrived since.
        var rate = Math.Max(1, 1000.0 * clients / Math.Max(1, milliseconds));
        return await MoveAllAsync(new MovePace(null, rate).MillisecondsFor(progress.Clients), left => left.IsEmpty);

        async Task<DrainProgress> MoveAllAsync(int over, Func<DrainProgress, bool> isSettled)
        {
            await StartAsync(node, new ServerCommand.MoveClients(int.MaxValue, over, All: true), cancellation);
            return ProgressOf(await FollowAsync(view => ProgressOf(view) is var left && (left.Ended is not null || isSettled(left)), cancellation));
        }

        DrainProgress ProgressOf(ViewReply view) => DrainProgress.Of(view, node, console.Time.GetElapsedTime(start));
    }

    /// <summary>Waits until the started moves have ended, and then for a short time until the fleet has settled. Returns the last view.</summary>
    public async Task<ViewReply> FollowAsync(Func<ViewReply, bool> isSettled, CancellationToken cancellation)
    {
        var start = console.Time.GetTimestamp();
        var (shownAt, movingAt) = (TimeSpan.Zero, TimeSpan.Zero);
        string? error = null;
        while (true)
        {
            await console.PauseAsync(console.WatchInterval, cancellation);
            var asked = console.Time.GetElapsedTime(start);
            try
            {
                // A report that is older than the command says nothing about it.
                var view = await client.ViewAsync(cancellation);
                var workers = view.Nodes.Where(server => _started.Contains(server.Node) && server.State is not (ServerState.Gone or ServerState.Unreachable))
                    .ToList();
                var moving = workers.Where(server => server.Report.Moving > 0).ToList();
                var isFresh = workers.TrueForAll(server => server.LastReport <= asked.TotalMilliseconds);
                if (moving.Count == 0 && ((isFresh && isSettled(view)) || asked - movingAt >= SettleTimeout))
                    return view;
                movingAt = moving.Count > 0 ? asked : movingAt;
                if (moving.Count > 0 && asked - shownAt >= ProgressInterval)
                {
                    shownAt = asked;
                    moving.ForEach(server => show(server.Node, $"{CommandLines.Clients(server.Report.Moving ?? 0)} left to move"));
                }
            }
            catch (FleetException failure)
            {
                if (failure.Message != error)
                    console.WriteError($"{failure.Message} Retrying.");
                error = failure.Message;
            }
        }
    }

    /// <summary>Stops the started moves, after Ctrl-C or a failure.</summary>
    public async Task StopAsync()
    {
        foreach (var node in _started)
        {
            using var limit = new CancellationTokenSource(StopTimeout, console.Time);
            try
            {
                await client.CommandAsync(node, ServerCommand.MoveClients.Stop, by: console.By, cancellation: limit.Token);
            }
            catch (Exception failure) when (failure is FleetException or OperationCanceledException)
            {
                console.WriteError($"{node} may still be moving clients: {failure.Message}");
            }
        }

        _started.Clear();
    }
}
