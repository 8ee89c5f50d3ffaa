using ClusterActors.Client;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Inventory;

namespace ClusterActors.FleetTests.Harness;

/// <summary>Node processes that form one fleet. Derived classes add a handler and the checks for it.</summary>
/// <remarks>The nodes have <see cref="Timing.Patient"/>, unless the settings name another profile.</remarks>
public abstract class ProcessFleet : IAsyncDisposable
{
    private const int LinesPerNode = 60;

    private readonly ScratchFolder _folder = new();
    private readonly List<FleetMember> _members = [];
    private readonly List<FleetMember> _voters = [];
    private readonly IsolatedNetwork? _network;

    /// <param name="network">Has a namespace for each node, in the order in which they are added. Without it, the nodes use loopback.</param>
    /// <param name="settings">The settings of all nodes.</param>
    protected ProcessFleet(IsolatedNetwork? network, IEnumerable<string> settings)
    {
        _network = network;
        Settings = [Timing.Patient, "links.redialMax=500ms", .. settings];
    }

    /// <summary>The settings of all nodes that start from now on. A later one overrides an earlier one.</summary>
    public IList<string> Settings { get; }

    internal IReadOnlyList<FleetMember> Members => _members;

    /// <summary>The managers that vote.</summary>
    internal IReadOnlyList<FleetMember> Voters => _voters;

    internal IEnumerable<FleetMember> Managers => _members.Where(member => member.Role != NodeRole.Worker);

    /// <summary>The addresses of all managers.</summary>
    public IReadOnlyList<ServerAddress> Addresses => [.. Managers.Select(manager => manager.Address)];

    internal FleetMember this[int index] => _members[index];

    internal FleetMember this[string node] => _members.Single(member => member.Node == node);

    internal static Task StartAsync(params IEnumerable<FleetMember> nodes) => Task.WhenAll(nodes.Select(node => node.StartAsync()));

    internal static Task KillAsync(params IEnumerable<FleetMember> nodes) => Task.WhenAll(nodes.Select(node => node.KillAsync()));

    /// <summary>The end of each node's log, for the message of a failure.</summary>
    public virtual string Context() =>
        string.Join('\n', _members.Select(member => $"--- {member.Node}\n{string.Join('\n', member.Output.Split('\n').TakeLast(LinesPerNode))}"));

    /// <summary>Waits until a node reports that it is the leader.</summary>
    /// <param name="newerThan">At a later epoch than this.</param>
    /// <param name="otherThan">A node that does not count.</param>
    internal async Task<(FleetMember Member, long Epoch)> HolderAsync(long newerThan = 0, FleetMember? otherThan = null)
    {
        (FleetMember Member, long Epoch)? holder = null;
        await Eventually.HoldsAsync(
            async () =>
            {
                foreach (var member in _members.Where(member => member.IsAwake && member != otherThan))
                {
                    if (await Fleet.ViewAsync(member.Address) is { } view && view.Holder == member.Address.ToString() && view.Epoch > newerThan)
                        holder = (member, view.Epoch);
                }

                return holder is not null;
            },
            () => $"there is a leader after epoch {newerThan}\n{Context()}");
        return holder!.Value;
    }

    /// <summary>Waits until the leader's view of the stores meets a condition.</summary>
    internal virtual async Task<DataView> ShowsAsync(Func<DataView, bool> condition, string expectation)
    {
        DataView? data = null;
        await using var client = new ManagerClient(Addresses);
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    return condition(data = await client.DataAsync());
                }
                catch (FleetException)
                {
                    return false;
                }
            },
            () => $"{expectation}\n{data?.ToJson()}\n{Context()}");
        return data!;
    }

    /// <summary>Waits until the newest run of a node logs a text, and repeats an action until then.</summary>
    internal Task LogsAsync(FleetMember node, string text, Action? meanwhile = null) => Eventually.HoldsAsync(
        () =>
        {
            meanwhile?.Invoke();
            return Task.FromResult(node.Newest.Contains(text, StringComparison.Ordinal));
        },
        () => $"{node.Node} logs '{text}'\n{Context()}");

    /// <summary>Drops all packets between a node and the other nodes. Its clients still reach it.</summary>
    internal Task IsolateAsync(FleetMember node) => _network!.IsolateAsync(_members.IndexOf(node));

    public virtual async ValueTask DisposeAsync()
    {
        foreach (var member in _members)
            await member.DisposeAsync();
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>The role that the first letter of a name stands for: m manager, w worker, and otherwise both.</summary>
    private protected static NodeRole RoleOf(string node) => node[0] switch { 'm' => NodeRole.Manager, 'w' => NodeRole.Worker, _ => NodeRole.Both };

    private protected static string Quoted(IEnumerable<FleetMember> members) => string.Join(',', members.Select(member => $"\"{member.Address}\""));

    /// <summary>Adds a node without starting it. Add all voters before you start the first node.</summary>
    /// <param name="node">Its name.</param>
    /// <param name="role">Its role.</param>
    /// <param name="votes">Whether it is a voter, if it is a manager.</param>
    private protected FleetMember AddMember(string node, NodeRole role, bool votes = true)
    {
        var member = new FleetMember(node, role, _network?.Hosts[_members.Count] ?? "127.0.0.1", _folder.Path, () => [.. VoterSetting(), .. Settings])
        {
            Outer = _network?.Within(_members.Count) ?? [],
        };
        _members.Add(member);
        if (votes && role != NodeRole.Worker)
            _voters.Add(member);
        return member;
    }

    // A fleet on PostgreSQL has no voters.
    private string[] VoterSetting() => _voters.Count == 0 ? [] : [$"clustersServer=[{Quoted(_voters)}]"];
}
