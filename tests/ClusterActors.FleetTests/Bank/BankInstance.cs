using ClusterActors.Client;

namespace ClusterActors.FleetTests.Bank;

/// <summary>A place for one instance of the test bank. Its ports stay, however often it is started.</summary>
/// <param name="name">Its name in the test's output.</param>
/// <param name="host">Its address.</param>
/// <param name="within">The program that starts it in its network namespace.</param>
internal sealed class BankInstance(string name, string host, IReadOnlyList<string> within) : IAsyncDisposable
{
    private static readonly string Program = Programs.Published("ClusterActors.TestBank");

    private readonly ScratchFolder _folder = new();
    private readonly List<NodeProcess> _runs = [];

    public string Name => name;

    public Uri Http { get; } = new($"http://{host}:{FreePort.Next()}");

    public ServerAddress Manager { get; } = new(host, FreePort.Next());

    public string Folder => _folder.Path;

    /// <summary>The newest process.</summary>
    public NodeProcess Process => _runs[^1];

    public string Context => $"--- {name}\n{string.Join('\n', _runs.SelectMany(run => run.Output.Split('\n')).TakeLast(60))}";

    public void Start(IEnumerable<string> arguments) => _runs.Add(NodeProcess.StartTool(
        within[0],
        Folder,
        [
            .. within.Skip(1), "dotnet", Program, $"--Urls={Http}",
            NodeProcess.OfHost($"host={host}"), NodeProcess.OfHost($"clustersPort={Manager.Port}"), .. arguments,
        ]));

    public async ValueTask DisposeAsync()
    {
        foreach (var run in _runs)
            await run.DisposeAsync();
        _folder.Dispose();
    }
}
