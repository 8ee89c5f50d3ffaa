using ClusterActors.Client;
using ClusterActors.Client.Tests;
using ClusterActors.Node.Operator;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Tests.Operator.Backups;

public class BackupStatusSpecs
{
    private static async Task<(int Code, CapturedConsole Console)> RunAsync(ViewReply view, int width, params string[] more)
    {
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, Views.Wire(view)));
        var console = new CapturedConsole(width);
        var code = await console.RunAsync(["backup", "status", "--manager", manager.Address.ToString(), .. more]);
        return (code, console);
    }

    [Fact]
    public async Task Backup_status_exits_with_0_when_all_stores_are_healthy()
    {
        var (code, console) = await RunAsync(DataViews.Good, 80);

        Assert.Equal(
            [
                "manager m-1  2 origins: 2 serving",
                "origin     at        state    acks  sequence       behind  scrubbed",
                "worker-1   worker-1  serving  one    104,312                2 h ago",
                "  replica  worker-2  in sync                            -",
                "worker-2   worker-2  serving  one      9,120                      -",
                "  replica  worker-1  in sync                  12 in 0.3 s",
                "",
            ],
            console.Lines);
        Assert.Equal(0, code);
    }

    [Fact]
    public async Task Backup_status_explains_problems_below_the_table_and_exits_with_1()
    {
        var (code, console) = await RunAsync(DataViews.Troubled, 150);

        Assert.Equal(
            [
                "manager m-1  6 origins: 2 serving, 1 degraded, 1 restoring, 2 waiting",
                "origin     at        state             acks  sequence          behind  scrubbed",
                "worker-1   worker-1  serving           one    104,312                   2 h ago",
                "  replica  worker-2  in sync                                        -",
                "worker-2   worker-2  degraded          one      9,120                         -",
                "  replica  worker-1  in sync                                        -",
                "  replica  worker-3  not in sync                       9,000 in 3.0 s",
                "  replica  worker-4  offline, in sync                    120 in 3 min",
                "worker-3   worker-3  restoring         -            -                         -",
                "worker-4   worker-4  waiting           -            -                         -",
                "worker-5   worker-5  waiting           -            3                         -",
                "worker-6   worker-1  serving           one         77                         -",
                "  replica  worker-2  in sync                                        -",
                "",
                "worker-1: the last scrub repaired 1 damaged replica",
                "worker-2: worker-4 has been away for 3 min",
                "worker-2: █░░░░░░░  1 %  120 of 9,120 entries",
                "worker-3: ███░░░░░  40 %  41,200 of 103,000 entries",
                "worker-4: the disk of this server is full",
                "worker-5: worker-5 cannot be reached, and no other worker serves this store. Run 'backup adopt worker-5 --by NODE' to make another worker its primary",
                "worker-6: worker-1 is its primary now; 'backup restore worker-6' moves it back",
                "",
            ],
            console.Lines);
        Assert.Equal(1, code);
    }

    [Theory]
    [InlineData("worker-6", "worker-6")] // began there
    [InlineData("worker-1", "worker-1,worker-2,worker-6")] // owns it, or has a copy
    [InlineData("worker-5", "worker-5")]
    public async Task Backup_status_of_one_worker_shows_only_the_stores_that_involve_it(string node, string origins)
    {
        var (_, console) = await RunAsync(DataViews.Troubled, 150, node);

        Assert.Equal(origins.Split(','), console.Lines.Skip(2).TakeWhile(line => line.Length > 0).Where(line => line[0] != ' ').Select(line => line.Split(' ')[0]));
    }

    [Fact]
    public async Task Backup_status_of_a_worker_without_data_prints_an_error_and_exits_with_1()
    {
        var (code, console) = await RunAsync(DataViews.Good, 80, "worker-9");

        Assert.Equal((1, ""), (code, console.Output));
        Assert.Equal("Manager m-1 knows of no store or replica on worker-9.\n", console.Errors);
    }

    [Fact]
    public async Task Backup_status_of_a_fleet_without_data_exits_with_0()
    {
        var (code, console) = await RunAsync(DataViews.Of(DataViews.Server("worker-1")), 80);

        Assert.Equal((0, "manager m-1  no worker has a store"), (code, console.Lines[0]));
    }

    [Fact]
    public async Task The_JSON_output_is_one_object_with_the_wire_field_names()
    {
        var (code, console) = await RunAsync(DataViews.Troubled, 80, "worker-6", "--json");

        Assert.Equal(0, code);
        Assert.Equal(
            """{"manager":"m-1","count":1,"origins":[{"origin":"worker-6","state":"serving","owner":"worker-1","acks":"one","wanted":1,"sequence":77,"committed":77""" +
            ""","copies":[{"node":"worker-2","counts":true,"there":true,"behind":0,"behindMs":0}]}]}""" + "\n",
            console.Output);
    }

    [Fact]
    public async Task Watch_prints_the_status_repeatedly()
    {
        using var stop = new CancellationTokenSource();
        await using var manager = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            foreach (var view in new[] { DataViews.Good, DataViews.Troubled })
            {
                await connection.ReadTextAsync();
                await connection.SendTextAsync(Views.Wire(view));
            }

            await connection.ReadTextAsync();
            await stop.CancelAsync();
        });
        var console = new CapturedConsole();

        Assert.Equal(0, await console.RunAsync(stop.Token, "backup", "status", "--watch", "--manager", manager.Address.ToString()));

        Assert.Equal(
            ["manager m-1  2 origins: 2 serving", "manager m-1  6 origins: 2 serving, 1 degraded, 1 restoring, 2 waiting"],
            console.Lines.Where(line => line.StartsWith("manager", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_stale_report_is_not_shown_as_the_current_state_of_a_store()
    {
        var worker = DataViews.Good.Nodes[0];

        var late = FleetData.Of(DataViews.Of(worker with { State = ServerState.Late, LastReport = 4200 }))[0];
        var unheard = FleetData.Of(DataViews.Of(DataViews.Troubled.Nodes[^1]))[0];
        var adopted = FleetData.Of(DataViews.Of(worker with { State = ServerState.Gone }, DataViews.Server("worker-7", DataViews.Serving("worker-1", 5))))[0];

        Assert.Equal((OriginState.Unknown, "worker-1 has not reported for 4.2 s", null), (late.State, late.Why, late.Acks));
        Assert.Equal((OriginState.Elsewhere, "worker-1 is the primary, but does not report this store to this manager"), (unheard.State, unheard.Why));
        Assert.Equal((OriginState.Serving, "worker-7"), (adopted.State, adopted.Owner));
    }

    [Theory]
    [InlineData(ServerState.Up, null, OriginState.Serving, "up")]
    [InlineData(ServerState.Up, null, OriginState.Degraded, "up (no backup)")]
    [InlineData(ServerState.Draining, null, OriginState.Waiting, "draining (data waiting)")]
    [InlineData(ServerState.Up, MemberState.Unreachable, OriginState.Elsewhere, "up (unheard, data elsewhere)")]
    [InlineData(ServerState.Unreachable, null, OriginState.Broken, "unreachable")]
    internal void Status_marks_workers_whose_store_is_not_healthy(ServerState state, MemberState? member, OriginState data, string words)
    {
        var worker = DataViews.Server("worker-1", new OriginView("worker-1", data), new OriginView("worker-2", OriginState.Serving)) with { State = state, Member = member };

        Assert.Equal(words, Assert.Single(ServerRow.Of(DataViews.Of(worker), unicode: true)).StateText);
    }

    [Fact]
    public void Status_shows_a_store_with_some_but_too_few_replicas_as_degraded()
    {
        var data = new OriginView("worker-1", OriginState.Degraded) { Copies = [new CopyView("worker-2", true, 0, 0, true)] };

        Assert.Equal("up (data degraded)", Assert.Single(ServerRow.Of(DataViews.Of(DataViews.Server("worker-1", data)), unicode: true)).StateText);
    }
}
