using System.Text;
using ClusterActors.Core.Worker;
using ClusterActors.Worker.Commands;

namespace ClusterActors.Worker.Tests.Commands;

public class WorkerChangesJsonSpecs
{
    private static readonly WorkerLimits Limits = new(8, 4, 3);

    private static (WorkerChanges? Changes, string? Problem) Read(string json) =>
        WorkerChangesJson.Read(Encoding.UTF8.GetBytes(json), Limits, clusterPort: 9292);

    [Theory]
    [InlineData(null, null, null)]
    [InlineData(8, null, null)]
    [InlineData(null, 4, null)]
    [InlineData(null, null, new int[] { })]
    [InlineData(1, 1, new[] { 0, 0, 65535 })]
    public void Changes_round_trip_through_JSON(int? threads, int? readerWriters, int[]? ports)
    {
        var changes = new WorkerChanges(threads, readerWriters, ports is null ? null : [.. ports]);

        var (read, problem) = WorkerChangesJson.Read(WorkerChangesJson.Write(changes), Limits, 9292);

        Assert.Null(problem);
        Assert.Equal((threads, readerWriters), (read!.Threads, read.ReaderWriters));
        Assert.Equal(ports, read.Ports?.ToArray());
    }

    [Fact]
    public void A_file_with_UTF16_or_a_byte_order_mark_is_read()
    {
        byte[] json = [.. Encoding.Unicode.GetPreamble(), .. Encoding.Unicode.GetBytes("{ \"threads\": 4 }\r\n")];

        Assert.Equal(4, WorkerChangesJson.Read(json, Limits, 9292).Changes?.Threads);
        Assert.Equal(4, Read("\uFEFF{ \"threads\": 4 }\r\n").Changes?.Threads);
    }

    [Theory]
    [InlineData("", "it is not valid JSON: line 1, byte 1")]
    [InlineData("{ \"threads\": 4", "it is not valid JSON: line 1, byte 15")]
    [InlineData("{ \"threads\": 4 } x", "it is not valid JSON: line 1, byte 18")]
    [InlineData("\0\0\0\0", "it is not valid JSON: line 1, byte 1")]
    [InlineData("[4]", "it is not a JSON object")]
    [InlineData("{ \"threads\": \"4\" }", "threads = \"4\"; expected a whole number from 1 to 8 (worker.maxThreads)")]
    [InlineData("{ \"threads\": 0 }", "threads = 0; expected a whole number from 1 to 8 (worker.maxThreads)")]
    [InlineData("{ \"threads\": 9 }", "threads = 9; expected a whole number from 1 to 8 (worker.maxThreads)")]
    [InlineData("{ \"threads\": 2.5 }", "threads = 2.5; expected a whole number from 1 to 8 (worker.maxThreads)")]
    [InlineData("{ \"threads\": 1, \"threads\": 2 }", "threads appears twice")]
    [InlineData("{ \"readerWriters\": 5 }", "readerWriters = 5; expected a whole number from 1 to 4 (worker.maxReaderWriters)")]
    [InlineData("{ \"threats\": 4 }", "threats is unknown; expected threads, readerWriters and ports")]
    [InlineData("{ \"ports\": 7070 }", "ports must be a list of at most 3 ports (worker.maxPorts)")]
    [InlineData("{ \"ports\": [1, 2, 3, 4] }", "ports must be a list of at most 3 ports (worker.maxPorts)")]
    [InlineData("{ \"ports\": [65536] }", "ports has 65536; expected whole numbers from 0 to 65535")]
    [InlineData("{ \"ports\": [7070, 7070] }", "ports has 7070 twice")]
    [InlineData("{ \"ports\": [9292] }", "ports has 9292, which is the cluster port (clustersPort)")]
    [InlineData("{ \"ports\": [null] }", "ports has null; expected whole numbers from 0 to 65535")]
    public void Invalid_content_is_refused_with_a_specific_error(string json, string problem)
    {
        var (changes, told) = Read(json);

        Assert.Null(changes);
        Assert.Equal(problem, told);
    }

    [Fact]
    public void Newer_changes_override_older_changes()
    {
        var changes = new WorkerChanges(2, 3).With(new WorkerChanges(Threads: 4)).With(new WorkerChanges(Ports: [7070]));

        Assert.Equal((4, 3, 7070), (changes.Threads, changes.ReaderWriters, Assert.Single(changes.Ports!.Value)));
    }
}
