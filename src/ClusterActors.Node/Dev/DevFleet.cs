using ClusterActors.Client;
using ClusterActors.Core;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Node.Dev.Touring;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Dev;

/// <summary>Starts the nodes, executes typed commands and reports what changes. One loop owns all state.</summary>
internal sealed class DevFleet(DevLayout layout, OperatorConsole console, DevOptions options, DevPrompt? prompt, DevFront? front = null) : ITourNodes
{
    private const string Commands = "Commands: kill NODE, stop NODE, start NODE, restart NODE, quit (or Ctrl-C).";
    private const string MoreCommands = "Also: wipe NODE, which deletes its disk, and the operator's commands, such as status. Type help to list them.";

    // A node limits its own shutdown to 20 s. When the data is deleted anyway, a slow one is not worth the wait.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan QuitTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan NoticeInterval = TimeSpan.FromSeconds(30);

    private readonly List<DevNode> _running = [];
    private readonly HashSet<DevNode> _starting = [];
    private readonly DevOperator _operator = new(layout);
    private readonly DevLog _log = new();
    private long _lastNotice = console.Time.GetTimestamp();
    private bool _isReady;
    private int _exitCode = ExitCodes.Success;
    private string? _leader;
    private string? _databaseProblem;

    /// <summary>Runs until it is cancelled, <c>quit</c> is typed, a node exits before the fleet is ready, or <c>dev tour</c> has ended.</summary>
    /// <returns>One of <see cref="ExitCodes"/>. It is a failure if the last tour has not passed.</returns>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        var security = layout.Nodes[0].Settings.Security;
        var key = (security.OperatorSecret ?? security.Secret) is { } secret ? new AccessKey(secret, AccessScope.Operator, console.By) : null;
        await using var managers = new ManagerClient(layout.Managers, new ClientSettings { Key = key, AuthorityWait = TimeSpan.Zero }, console.Time);
        using var polling = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var view = PollAsync(managers, polling.Token);
        _exitCode = options.Tours ? ExitCodes.Failed : ExitCodes.Success;
        try
        {
            console.WriteLine($"Starting {layout.Nodes.Count} nodes with temporary data in {layout.DataDirectory}");
            foreach (var node in layout.Nodes)
                Start(node);
            var input = new DevInput(prompt);
            Task<string>? typed = null;
            while (true)
            {
                if (_isReady)
                    typed ??= input.ReadLineAsync();
                await Task.WhenAny([view, typed ?? (Task)view, .. _running.Select(node => node.Exited), .. _starting.Select(node => node.Ready)]);
                if (stop.IsCancellationRequested)
                    return _exitCode;
                if (await ReportNodesAsync() is { } exitCode)
                    return exitCode;
                if (view.IsCompleted)
                {
                    if (!HaveOwnData(await view))
                        return ExitCodes.Configuration;
                    ReportView(await view);
                    view = PollAsync(managers, polling.Token);
                }

                if (_isReady && options.Tours)
                    return await TourAsync(stop);
                if (typed is { IsCompleted: true })
                {
                    if (!await ExecuteAsync(DevOperator.Split(await typed), stop))
                        return _exitCode;
                    typed = null;
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return _exitCode;
        }
        finally
        {
            prompt?.Hide();
            await polling.CancelAsync();
            await ((Task)view).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            console.WriteError("Stopping the nodes and deleting their temporary data.");
            await Task.WhenAll(_running.Select(node => node.StopAsync(QuitTimeout)));
            _running.ForEach(node => node.Dispose());
        }
    }

    /// <inheritdoc/>
    public async Task ControlAsync(string verb, string name, CancellationToken stop)
    {
        var node = _running.Find(node => node.Name == name);
        if (layout.Nodes.FirstOrDefault(known => known.Settings.Node == name) is not { } settings)
            console.WriteLine($"Unknown node '{name}'. The nodes are {string.Join(", ", layout.Nodes.Select(known => known.Settings.Node))}.");
        else if (node is null ? verb is "kill" or "stop" : verb == "start")
            console.WriteLine($"{name} is {(node is null ? "not" : "already")} running.");
        else
        {
            if (node is not null)
            {
                await (verb is "kill" or "wipe" ? node.KillAsync() : node.StopAsync(StopTimeout)).WaitAsync(stop);
                Remove(node, verb is "kill" or "wipe" ? "was killed." : "has stopped.");
            }

            if (verb == "wipe" && DevCommand.Delete(NodeFolder.PathOf(layout.DataDirectory, name, ""), console))
                Announce($"{name} has lost its disk.");
            if (verb is "start" or "restart")
                Start(settings);
        }
    }

    /// <inheritdoc/>
    public async Task<bool> AreRunningAsync()
    {
        await ReportNodesAsync();
        return _running.Count == layout.Nodes.Count && _starting.Count == 0;
    }

    private void Start(DevNodeOptions settings)
    {
        var node = new DevNode(settings, layout.DataDirectory, console, _log, options.Verbose, () => Volatile.Read(ref _isReady));
        _running.Add(node);
        _starting.Add(node);
    }

    private void Remove(DevNode node, string what)
    {
        _running.Remove(node);
        _starting.Remove(node);
        node.Dispose();
        Announce($"{node.Name} {what}");
    }

    private void Announce(string line) => console.WriteLine(_log.IsRecording ? TourSession.Indent + line : line);

    /// <returns>The exit code of <c>dev</c> if the fleet cannot start.</returns>
    private async Task<int?> ReportNodesAsync()
    {
        foreach (var node in _starting.Where(node => node.Ready.IsCompleted).ToList())
        {
            _starting.Remove(node);

            // An application starts its node, which opens the cluster port, before it opens its HTTP port.
            if (front is not null && !node.Exited.IsCompleted && DevLayout.IsFree(node.ClusterPort))
            {
                ReportMissingNode(node.Name);
                return ExitCodes.Configuration;
            }

            Announce($"{node.Name} is running (process {node.ProcessId}).");
        }

        foreach (var node in _running.Where(node => node.Exited.IsCompleted).ToList())
        {
            // On Unix, the exit code of a process that a signal has ended is 128 plus the signal.
            var code = await node.Exited;
            var what = code is > 128 and < 160 ? $"was killed by signal {code - 128}." : $"exited with code {code}.";
            Remove(node, _isReady ? $"{what} Type \"start {node.Name}\" to start it again." : $"{what} The fleet cannot start.");
            if (!_isReady)
                return code is ExitCodes.Configuration or ExitCodes.NotUsable ? code : ExitCodes.Failed;
        }

        return null;
    }

    private void ReportMissingNode(string name) => console.WriteError(
        $"The application runs, but did not start the node {name}. Call builder.Services.AddSignalR().AddClusterActors() or "
        + "builder.Services.AddClusterActors(), and do not set Node, DataDirectory or the cluster port in code.");

    /// <summary>Checks that instances with voters keep their data in the temporary directory. Those on PostgreSQL have neither.</summary>
    private bool HaveOwnData(ViewReply? view)
    {
        if (front is null || _isReady || view is not { Voters.Count: > 0 }
            || _running.Except(_starting).FirstOrDefault(node => !NodeFolder.Exists(layout.DataDirectory, node.Name)) is not { } stray)
            return true;
        ReportMissingNode(stray.Name);
        return false;
    }

    /// <summary>Reports once that the database cannot be used, and once that it can again. The instances' own warnings are hidden.</summary>
    private void ReportDatabase(ViewReply? view)
    {
        if (_databaseProblem is null && view?.Why is { } why && why.StartsWith(DatabaseState.CannotBeUsed, StringComparison.Ordinal))
        {
            _databaseProblem = why[DatabaseState.CannotBeUsed.Length..].TrimEnd('.');
            console.WriteError($"PostgreSQL cannot be used: {_databaseProblem}. Start it, or correct the connection string. The instances keep trying.");
        }
        else if (_databaseProblem is not null && view?.Authority is { Length: > 0 })
        {
            _databaseProblem = null;
            console.WriteLine("PostgreSQL can be used again.");
        }
    }

    private void ReportView(ViewReply? view)
    {
        ReportDatabase(view);
        if (!_isReady && console.Time.GetElapsedTime(_lastNotice) > NoticeInterval)
        {
            _lastNotice = console.Time.GetTimestamp();
            console.WriteError($"The fleet is not ready yet{(view?.Why is { } why ? $": {why.TrimEnd('.')}" : "")}. Use --verbose to see the logs.");
        }

        if (view?.Authority is not { Length: > 0 } leader)
            return;

        // A manager knows a leader only by its address while the two have no link.
        leader = layout.Nodes.FirstOrDefault(node => $"{DevLayout.Host}:{node.Settings.ClustersPort}" == leader)?.Settings.Node ?? leader;
        if (leader != _leader)
            console.WriteLine($"{leader} is the leader.");
        _leader = leader;
        if (_isReady || _starting.Count > 0 || !layout.IsServedIn(view))
            return;
        _isReady = true;
        if (options.Tours)
            return;
        foreach (var line in front?.Describe(console.Program) ?? layout.Describe(console.Program))
            console.WriteLine(line);
        if (view.Voters.Count == 0)
            console.WriteLine("The fleet keeps its data in the application's PostgreSQL database, where it stays after dev has ended.");
        if (view.Voters.Count != 1 && layout.Managers.Count > 1)
            console.WriteLine($"To watch a failover, type \"kill {layout.Nodes[1].Settings.Node}\" here.");
        console.WriteLine(Commands);
        console.WriteLine(MoreCommands);
        if (Tour.WhyNot(layout) is null)
            console.WriteLine("To see every duty of the fleet with its log lines, type \"tour\" here.");
        console.WriteLine("");
        var serves = front is null ? $"handler {layout.Nodes[1].Settings.Worker.Handler}" : $"application {front.Address}";
        console.WriteLine($"ready: {layout.Nodes.Count} nodes, {serves}, manager {layout.Managers[0]}");
    }

    /// <returns>Whether to keep running.</returns>
    private async Task<bool> ExecuteAsync(string[] words, CancellationToken stop)
    {
        switch (words)
        {
            case []:
                break;
            case ["quit" or "exit"]:
                return false;
            case ["kill" or "stop" or "start" or "restart" or "wipe", var name]:
                await ControlAsync(words[0], name, stop);
                break;
            case ["tour"]:
                await TourAsync(stop);
                break;
            case [var first, ..] when first == "help" || DevOperator.IsCommand(first, console):
                if (await _operator.RunAsync(words, console, stop) is not ExitCodes.Success and var code)
                    console.WriteError($"{first} failed with exit code {code}.");
                else if (words is ["help"])
                    console.WriteLine(Commands);
                break;
            default:
                console.WriteLine(Commands);
                console.WriteLine(MoreCommands);
                break;
        }

        return true;
    }

    private async Task<int> TourAsync(CancellationToken stop)
    {
        _exitCode = ExitCodes.Failed;
        if (Tour.WhyNot(layout) is { } reason)
            return console.Fail(reason);
        await ReportNodesAsync();
        foreach (var stopped in layout.Nodes.Where(node => !_running.Exists(running => running.Name == node.Settings.Node)))
            Start(stopped);
        await using var session = new TourSession(layout, console, _operator, _log, stop);
        return _exitCode = await new Tour(layout, session, this).RunAsync() ? ExitCodes.Success : ExitCodes.Failed;
    }

    /// <returns>The view, or <see langword="null"/> while no manager is running.</returns>
    private async Task<ViewReply?> PollAsync(ManagerClient managers, CancellationToken cancellation)
    {
        await Task.Delay(PollInterval, console.Time, cancellation);
        try
        {
            return await managers.ViewAsync(cancellation);
        }
        catch (FleetException)
        {
            return null;
        }
    }
}
