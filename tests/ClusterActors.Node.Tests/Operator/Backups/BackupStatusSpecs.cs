using ClusterActors.Client;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Operator.Backups;
using ClusterActors.Node.Tests.Client;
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
    public async Task Where_everything_is_as_wanted_it_ends_with_0()
    {
        var (code, console) = await RunAsync(DataViews.Good, 80);

        Assert.Equal(
            [
                "manager m-1  2 origins: 2 serving",
                "origin    at        state    acks  sequence       behind  scrubbed",
                "worker-1  worker-1  serving  one    104,312                2 h ago",
                "  copy    worker-2  counts                             -",
                "worker-2  worker-2  serving  one      9,120                      -",
                "  copy    worker-1  counts                   12 in 0.3 s",
                "",
            ],
            console.Lines);
        Assert.Equal(0, code);
    }

    [Fact]
    public async Task What_is_not_is_told_in_words_under_the_table_and_ends_with_1()
    {
        var (code, console) = await RunAsync(DataViews.Troubled, 150);

        Assert.Equal(
            [
                "manager m-1  6 origins: 2 serving, 1 degraded, 1 restoring, 2 waiting",
                "origin    at        state         acks  sequence          behind  scrubbed",
                "worker-1  worker-1  serving       one    104,312                   2 h ago",
                "  copy    worker-2  counts                                     -",
                "worker-2  worker-2  degraded      one      9,120                         -",
                "  copy    worker-1  counts                                     -",
                "  copy    worker-3  not counted                   9,000 in 3.0 s",
                "  copy    worker-4  away, counts                    120 in 3 min",
                "worker-3  worker-3  restoring     -            -                         -",
                "worker-4  worker-4  waiting       -            -                         -",
                "worker-5  worker-5  waiting       -            3                         -",
                "worker-6  worker-1  serving       one         77                         -",
                "  copy    worker-2  counts                                     -",
                "",
                "worker-1: the last scrub found 1 damaged copy and mended it",
                "worker-2: worker-4 has been away for 3 min",
                "worker-2: █░░░░░░░  1 %  120 of 9,120 entries",
                "worker-3: ███░░░░░  40 %  41,200 of 103,000 entries",
                "worker-4: the disk of this server is full",
                "worker-5: worker-5 cannot be reached, and no other worker serves this store. Run 'backup adopt worker-5 --by NODE' to make another worker its primary",
                "worker-6: worker-1 owns it now; 'backup restore worker-6' gives it back",
                "",
            ],
            console.Lines);
        Assert.Equal(1, code);
    }

    [Theory]
    [InlineData("worker-6", "worker-6")] // began there
    [InlineData("worker-1", "worker-1,worker-2,worker-6")] // owns it, or has a copy
    [InlineData("worker-5", "worker-5")]
    public async Task Of_one_worker_only_that_is_shown_which_concerns_it(string node, string origins)
    {
        var (_, console) = await RunAsync(DataViews.Troubled, 150, node);

        Assert.Equal(origins.Split(','), console.Lines.Skip(2).TakeWhile(line => line.Length > 0).Where(line => line[0] != ' ').Select(line => line.Split(' ')[0]));
    }

    [Fact]
    public async Task A_worker_without_data_is_a_sentence_and_exit_code_1()
    {
        var (code, console) = await RunAsync(DataViews.Good, 80, "worker-9");

        Assert.Equal((1, ""), (code, console.Output));
        Assert.Equal("No data began at worker-9, and it has none of another worker's, as far as manager m-1 knows.\n", console.Errors);
    }

    [Fact]
    public async Task A_fleet_without_data_is_well()
    {
        var (code, console) = await RunAsync(DataViews.Of(DataViews.Server("worker-1")), 80);

        Assert.Equal((0, "manager m-1  no worker keeps data"), (code, console.Lines[0]));
    }

    [Fact]
    public async Task As_json_it_is_one_object_with_the_members_of_the_wire()
    {
        var (code, console) = await RunAsync(DataViews.Troubled, 80, "worker-6", "--json");

        Assert.Equal(0, code);
        Assert.Equal(
            """{"manager":"m-1","count":1,"origins":[{"origin":"worker-6","state":"serving","owner":"worker-1","acks":"one","wanted":1,"sequence":77,"committed":77""" +
            ""","copies":[{"node":"worker-2","counts":true,"there":true,"behind":0,"behindMs":0}]}]}""" + "\n",
            console.Output);
    }

    [Fact]
    public async Task A_watch_shows_it_again_and_again()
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
    public void What_a_silent_worker_last_said_is_not_taken_for_how_things_are()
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
    public void Status_has_a_word_for_workers_whose_data_is_not_served_as_wanted(ServerState state, MemberState? member, OriginState data, string words)
    {
        var worker = DataViews.Server("worker-1", new OriginView("worker-1", data), new OriginView("worker-2", OriginState.Serving)) with { State = state, Member = member };

        Assert.Equal(words, Assert.Single(ServerRow.Of(DataViews.Of(worker), unicode: true)).StateText);
    }

    [Fact]
    public void Status_tells_data_with_too_few_copies_from_data_with_none()
    {
        var data = new OriginView("worker-1", OriginState.Degraded) { Copies = [new CopyView("worker-2", true, 0, 0, true)] };

        Assert.Equal("up (data degraded)", Assert.Single(ServerRow.Of(DataViews.Of(DataViews.Server("worker-1", data)), unicode: true)).StateText);
    }
}
