using System.Text.Json;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Api;

namespace ClusterActors.Web.Tests.Api;

public class FleetHistorySpecs
{
    private static readonly DateTimeOffset Begin = DateTimeOffset.FromUnixTimeMilliseconds(1_000_000);

    private static ServerView Server(string node, int clients, long? messages = null, ServerState state = ServerState.Up) =>
        new(node, state, "127.0.0.1", 9292, 1, 0, new ServerReport { Node = node, ClientCount = clients, MessageTotal = messages, CpuUsage = 12.34f });

    private static string Json(FleetHistory history) => JsonSerializer.Serialize(history.ToJson(), ApiJson.Options);

    [Fact]
    public void The_history_has_a_series_per_server_with_null_for_missing_samples()
    {
        var history = FleetHistory.Empty
            .Add([Server("a", 1, 100), Server("b", 5)], Begin)
            .Add([Server("a", 2, 300), Server("b", 5, state: ServerState.Unreachable)], Begin.AddSeconds(10))
            .Add([Server("a", 0, 7)], Begin.AddSeconds(20)); // started anew

        Assert.Equal(
            """
            {"since":1000000,"step":10,"times":[1000000,1010000,1020000],"servers":{
            "a":{"clients":[1,2,0],"messages":[null,20,null],"cpu":[12.3,12.3,12.3],"processCpu":[null,null,null],"errors":[null,null,null],"handlerMs":[null,null,null]},
            "b":{"clients":[5,null,null],"messages":[null,null,null],"cpu":[12.3,null,null],"processCpu":[null,null,null],"errors":[null,null,null],"handlerMs":[null,null,null]}}}
            """.ReplaceLineEndings(""),
            Json(history));
        Assert.Equal("""{"since":0,"step":10,"times":[],"servers":{}}""", Json(FleetHistory.Empty));
    }

    [Fact]
    public void Errors_and_handler_time_come_from_the_growth_of_the_counters()
    {
        static ServerView[] Worker(long failures, long samples, long microseconds) =>
            [Server("a", 1) with { Report = new ServerReport { ProcessCpuUsage = 3, FailureTotal = failures, HandlerSamples = samples, HandlerTime = microseconds } }];

        var series = FleetHistory.Empty
            .Add(Worker(5, 100, 1000), Begin)
            .Add(Worker(25, 300, 501_000), Begin.AddSeconds(10))
            .Add(Worker(25, 300, 501_000), Begin.AddSeconds(20))
            .ToJson().Servers["a"];

        Assert.Equal([null, 2, 0], series.Errors);
        Assert.Equal([null, 2.5, null], series.HandlerMs);
        Assert.Equal([3, 3, 3], series.ProcessCpu);
    }

    [Fact]
    public void Above_the_server_limit_the_history_stores_one_aggregate_series()
    {
        var many = Enumerable.Range(0, FleetHistory.MaxServers + 1).Select(number => Server($"w{number}", 2)).ToList();

        Assert.Contains("""
            "servers":{"*":{"clients":[402],"messages":[null],"cpu":[12.3],"processCpu":[null],"errors":[null],"handlerMs":[null]}}
            """.Trim(), Json(FleetHistory.Empty.Add(many, Begin)), StringComparison.Ordinal);
    }

    [Fact]
    public void The_history_retains_one_hour_and_a_sample_is_due_after_each_step()
    {
        var history = FleetHistory.Empty;
        Assert.True(history.IsDue(Begin));
        for (var step = 0; step < 400; step++)
            history = history.Add([Server("a", step)], Begin + (FleetHistory.Step * step));

        Assert.StartsWith($"{{\"since\":{1_000_000 + (40 * 10_000)},", Json(history), StringComparison.Ordinal);
        Assert.False(history.IsDue(Begin + (FleetHistory.Step * 399.5)));
        Assert.True(history.IsDue(Begin + (FleetHistory.Step * 400)));
    }
}
