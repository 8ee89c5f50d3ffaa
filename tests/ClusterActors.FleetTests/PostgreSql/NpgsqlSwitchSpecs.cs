using System.Text.Json.Nodes;
using ClusterActors.Node.Tests.Operator;
using ClusterActors.Rooms.Tests;
using ClusterActors.TestRooms;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>Npgsql reads its switches once for a process, so those of an application also apply to the fleet's statements.</summary>
[Trait("Subject", "PostgreSQL")]
public sealed class NpgsqlSwitchSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    [SkippableFact]
    public async Task An_instance_creates_its_schema_saves_and_exports_with_every_switch_of_Npgsql_changed()
    {
        var database = await server.CreateSchemaAsync();
        using var folder = new ScratchFolder();
        var program = Programs.Node;
        var runtime = JsonNode.Parse(await File.ReadAllTextAsync(Path.ChangeExtension(program, "runtimeconfig.json")))!;
        var switches = runtime["runtimeOptions"]!["configProperties"]!;
        switches["Npgsql.EnableSqlRewriting"] = false;
        switches["Npgsql.EnableLegacyTimestampBehavior"] = true;
        switches["Npgsql.DisableDateTimeInfinityConversions"] = true;
        switches["Npgsql.EnableStoredProcedureCompatMode"] = true;
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "switches.json"), runtime.ToJsonString());
        string[] settings =
        [
            $"postgreSql.connectionString=\"{database}\"", "port=[0]", "akkaPort=0", "http.port=0", $"dataDirectory=\"{folder.Path}\"",
            $"worker.handler=\"{typeof(CounterHandler).FullName}, ClusterActors.TestRooms\"",
        ];

        await using var node = await NodeProcess.RunToolAsync(
            "dotnet", folder.Path, ["exec", "--runtimeconfig", "switches.json", program, .. NodeProcess.Call(settings)]);

        await using var client = await TextClient.ConnectAsync(node);
        Assert.Equal("1 ok 5", await client.AskAsync("1 a 5"));
        var console = CapturedConsole.WithRealTime();
        var code = await console.RunAsync("backup", "export", Path.Combine(folder.Path, "fleet.backup"), "--manager", node.Manager.ToString());
        Assert.True(code == 0, console.Output + console.Errors + node.Output);
        Assert.DoesNotContain("Rooms save more slowly", node.Output, StringComparison.Ordinal);
    }
}
