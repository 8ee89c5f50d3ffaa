using System.Text;
using ClusterActors.Client.Tests;
using ClusterActors.Node.Operator.Inventory;
using ClusterActors.Node.Tests.Operator.Backups;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Tests.Operator;

/// <summary>The commands that use the leader's view of the data.</summary>
public class InventoryCommandsSpecs
{
    private const string Begun = "action=1000&before=0&after=1";

    private static readonly ViewReply View = DataViews.Of() with { Authority = "m-1", HasDataView = true, Voters = [Voter("m-1"), Voter("m-2"), Voter("m-3")] };

    private static readonly DataView Healthy = new("m-1")
    {
        Partitions = [Store("fleet/0", "w-1", "w-2"), Store("fleet/1", "w-2", "w-1")],
        Workers = [new("w-1") { IsLive = true, Address = "h1:1", FreeBytes = 1L << 30 }, new("w-2") { IsLive = true, Address = "h2:1" }],
    };

    private static readonly StoreView Lost = Store("w-9", "w-9", "w-1") with { State = OriginState.Waiting, Problem = "w-9 has left", Action = "Run 'backup adopt w-9 --by w-1'" };

    private static VoterView Voter(string node) => new($"{node}:1") { Node = node, Linked = true, Admitted = true };

    private static StoreView Store(string name, string primary, params string[] replicas) =>
        new(name, OriginState.Serving) { Primary = primary, Needed = Math.Min(1, replicas.Length), Wanted = 1, Replicas = [.. replicas.Select(node => new CopyView(node, true, 0, 0, true))] };

    private static string Wire(DataView data) => $"action=1000&data={Uri.EscapeDataString(data.ToJson())}";

    /// <summary>Runs a command against a manager that gives each request for data the next of these replies.</summary>
    private static async Task<(int Code, CapturedConsole Console)> RunAsync(string command, ViewReply view, params string[] data)
    {
        var replies = new Queue<string>(data);
        var console = new CapturedConsole(width: 200);
        await using var manager = ScriptedServer.Start(ServeAsync, ServeAsync);
        return (await console.RunAsync([.. command.Split(' '), "--manager", manager.Address.ToString()]), console);

        async Task ServeAsync(ScriptedConnection connection)
        {
            await connection.AcceptAsync();
            while (await connection.ReadFrameAsync() is (0x81, var request))
                await connection.SendTextAsync(request.Split('&')[0] switch { "action=9" => Views.Wire(view), "action=75" => replies.Dequeue(), _ => Begun });
            await connection.SendAsync([0x88, 0x00]);
        }
    }

    [Fact]
    public async Task Backup_status_shows_the_fleet_store_by_worker()
    {
        var (code, console) = await RunAsync("backup status", View, Wire(Healthy with { LastBackupAt = new DateTimeOffset(2026, 1, 2, 9, 0, 0, TimeSpan.Zero) }));

        Assert.Equal(
            [
                "manager m-1  no local stores",
                "",
                "fleet store  2 partitions: 2 serving  (last backup 3 h ago)",
                "worker  state  primaries  replicas  behind     free",
                "w-1     up             1         1       0  1.0 GiB",
                "w-2     up             1         1       0        -",
                "",
            ],
            console.Lines);
        Assert.Equal(0, code);
    }

    [Theory]
    [InlineData("backup status", 1, "w-9: w-9 has left. Run 'backup adopt w-9 --by w-1'")]
    [InlineData("backup status --json", 1, "\"served\":false")]
    [InlineData("status", 0, "NOT SERVED w-9: w-9 has left. Run 'backup adopt w-9 --by w-1'")]
    [InlineData("status --json", 0, "\"unserved\":[\"w-9\"]")]
    public async Task A_store_that_only_the_leader_remembers_is_shown(string command, int expected, string text)
    {
        var (code, console) = await RunAsync(command, View, Wire(Healthy with { LocalStores = [Lost] }));

        Assert.Contains(text, console.Output, StringComparison.Ordinal);
        Assert.Equal(expected, code);
    }

    [Fact]
    public async Task Backup_status_is_not_healthy_without_a_leader()
    {
        var (code, console) = await RunAsync("backup status", View with { Authority = null });

        Assert.Contains("are not shown: there is no leader", console.Output, StringComparison.Ordinal);
        Assert.Equal(1, code);
    }

    [Fact]
    public async Task Locate_names_the_partition_its_primary_and_its_replicas()
    {
        var key = Enumerable.Range(0, 100).Select(number => $"k{number}").First(key => FleetPartitions.Of(Encoding.UTF8.GetBytes(key), 2) == 1);

        var (code, console) = await RunAsync($"locate cart/{{{key}}}", View, Wire(Healthy));
        var json = await RunAsync($"locate {key} --json", View, Wire(Healthy));
        var unused = await RunAsync("locate k", View, Wire(new DataView("m-1")));

        Assert.Equal(["partition  fleet/1 of 2, serving", "primary    w-2 at h2:1", "replica    w-1 at h1:1, in sync", ""], console.Lines);
        Assert.StartsWith($$"""{"key":"{{key}}","partition":1,"name":"fleet/1",""", json.Console.Output, StringComparison.Ordinal);
        Assert.Equal((0, 1), (code, unused.Code));
    }

    [Fact]
    public async Task Decommission_shows_the_progress_until_the_disk_may_be_deleted()
    {
        var leaving = Healthy with { Workers = [Healthy.Workers[0] with { IsLeaving = true }] };
        var (moved, waits) = (Store("fleet/0", "w-2", "w-3"), Healthy.Partitions[1] with { Problem = "no other worker" });

        var (code, console) = await RunAsync(
            "decommission w-1", View, Wire(Healthy), Wire(leaving), Wire(leaving with { Partitions = [moved, waits] }), Wire(leaving with { Partitions = [moved] }));
        var undone = await RunAsync("decommission w-1", View, Wire(leaving), Wire(Healthy));

        Assert.Equal(
            [
                "w-1  decommission: started",
                "w-1  2 partitions and no local store left",
                "w-1  1 partition and no local store left",
                "w-1  waiting: fleet/1: no other worker",
                "w-1  holds no data. You can stop it and delete its disk.",
                "",
            ],
            console.Lines);
        Assert.Equal((0, 1), (code, undone.Code));
    }

    [Fact]
    public async Task The_adoption_of_a_partition_is_followed_in_the_view_of_the_leader()
    {
        string With(OriginState state, string primary) => Wire(Healthy with { Partitions = [Store("fleet/0", primary) with { State = state }] });

        var (code, console) = await RunAsync("backup adopt fleet/0 --by w-2 --force --yes", View, With(OriginState.Restoring, "w-9"), With(OriginState.Serving, "w-2"));

        Assert.Equal((0, "w-2  adoption of fleet/0: done, the data is served"), (code, console.Lines[^2]));
    }

    [Fact]
    public async Task Retire_needs_a_confirmation()
    {
        var console = new CapturedConsole { Typed = "yes" };

        Assert.Equal(1, await console.RunAsync("backup", "retire", "w-9", "--manager", "127.0.0.1:1"));
        Assert.EndsWith("Type w-9 to continue:\nCancelled. Nothing was changed.\n", console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_can_stop_only_if_the_quorum_and_all_writes_remain()
    {
        static string? Why(string node, DataView data, ViewReply? view = null) => StopVerdict.Of(node, view ?? View, data).Reasons.SingleOrDefault();
        static DataView With(StoreView store) => Healthy with { LocalStores = [store] };

        Assert.Null(Why("w-1", Healthy));
        Assert.Null(Why("m-1", Healthy));
        Assert.Null(Why("w-2", With(Lost)));
        Assert.Equal("quorum: 1 of 3 voters would remain, but a leader needs 2", Why("m-1", Healthy, View with { Voters = [Voter("m-1"), Voter("m-2"), Voter("m-3") with { Linked = false }] }));
        Assert.Equal(
            "the leader knows no worker or voter with this name; a manager (clustersRole 2) that neither votes nor leads can stop without this check",
            Why("w-7", Healthy));
        Assert.Equal("w-9: the primary w-9 is gone, leaving or not ready, and the replica on w-1 is needed", Why("w-1", With(Lost)));
        Assert.Equal("w-1: w-1 has the only copy", Why("w-1", With(Store("w-1", "w-1"))));
        Assert.StartsWith("w-1: only w-1 is sure", Why("w-1", With(Store("w-1", "w-1", "w-2") with { Needed = 0 })), StringComparison.Ordinal);
        Assert.StartsWith("w-1: too few", Why("w-1", With(Store("w-1", "w-1", "w-2", "w-9"))), StringComparison.Ordinal);
    }
}
