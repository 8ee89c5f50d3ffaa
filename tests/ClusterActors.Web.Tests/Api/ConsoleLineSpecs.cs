using System.Text.Json;
using ClusterActors.Web.Api;

namespace ClusterActors.Web.Tests.Api;

public class ConsoleLineSpecs
{
    [Theory]
    [InlineData("""{"command":"drain"}""", "drain worker-1")]
    [InlineData("""{"command":"remove-reader-writers","count":1}""", "command worker-1 remove-reader-writers 1")]
    [InlineData("""{"command":"close-port","port":9191,"drain":30}""", "command worker-1 close-port 9191 --drain 30")]
    [InlineData("""{"command":"scrub"}""", "backup scrub worker-1")]
    [InlineData("""{"command":"restore","force":true}""", "backup restore worker-1 --force")]
    [InlineData("""{"command":"adopt","origin":"worker-2"}""", "backup adopt worker-2 --by worker-1")]
    [InlineData("""{"client":7,"reason":"it's late"}""", @"disconnect worker-1 7 --reason 'it'\''s late'")]
    [InlineData("""{"address":"10.0.0.7"}""", "disconnect worker-1 --address 10.0.0.7")]
    public void An_API_request_is_formatted_as_the_equivalent_console_command(string json, string line)
    {
        ArgumentNullException.ThrowIfNull(json);
        var command = json.Contains("\"command\"", StringComparison.Ordinal)
            ? JsonSerializer.Deserialize(json, ApiJson.Of<CommandBody>())!.ToCommand()
            : JsonSerializer.Deserialize(json, ApiJson.Of<DisconnectBody>())!.ToCommand();

        Assert.Equal(line, ConsoleLine.Of("worker-1", command));
    }
}
