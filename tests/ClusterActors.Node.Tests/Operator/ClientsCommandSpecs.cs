using ClusterActors.Client.Tests;

namespace ClusterActors.Node.Tests.Operator;

public class ClientsCommandSpecs
{
    private const string Two =
        """action=1000&before=&after=&count=1204&more=1&clients=[{"id":42,"address":"10.0.0.7:50123","user":"ann","port":9090,"since":61000,"webSocket":true,"tls":true},""" +
        """{"id":7,"address":"10.0.0.8:1","port":9091,"since":5,"webSocket":false,"tls":false}]&took=1&node=w-1""";

    private static async Task<CapturedConsole> CallAsync(int exitCode, string reply, string request, params string[] call)
    {
        await using var manager = ScriptedServer.Start(async connection =>
        {
            await connection.AcceptAsync();
            Assert.Matches(request, await connection.ReadTextAsync());
            await connection.SendTextAsync(reply);
            await connection.FinishAsync();
        });
        var console = new CapturedConsole();
        Assert.Equal(exitCode, await console.RunAsync([.. call, "--manager", manager.Address.ToString()]));
        return console;
    }

    [Fact]
    public async Task Clients_prints_a_table_and_the_command_for_the_next_page()
    {
        var console = await CallAsync(
            0, Two, "^action=12&seq=[0-9a-f]{24}&address=10.0.0.7&user=ann&before=99&most=2&node=w-1&by=alice@ops-1$",
            "clients", "w-1", "--address", "10.0.0.7", "--user", "ann", "--before", "99", "--count", "2");

        Assert.Equal("w-1  1,204 clients", console.Lines[0]);
        Assert.Equal(["42", "ann", "10.0.0.7:50123", "9090", "1", "min", "WebSocket,", "TLS"], console.Lines[2].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(["7", "-", "10.0.0.8:1", "9091"], console.Lines[3].Split(' ', StringSplitOptions.RemoveEmptyEntries)[..4]);
        Assert.Equal("Next page: clusteractors clients w-1 --address 10.0.0.7 --user ann --before 7", console.Lines[4]);
    }

    [Fact]
    public async Task The_JSON_output_lists_the_clients_in_one_object()
    {
        var console = await CallAsync(0, Two, "&most=100&", "clients", "w-1", "--json");

        Assert.StartsWith("""{"node":"w-1","count":1204,"more":1,"clients":[{"id":42,"address":"10.0.0.7:50123","user":"ann","port":9090,"since":61000,"webSocket":true,"tls":true},{""", console.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_is_closed_with_a_reason()
    {
        var console = await CallAsync(
            0, "action=1000&before=1&after=0&closed=1&took=2&node=w-1", "^action=13&seq=[0-9a-f]{24}&client=42&reason=go home&node=w-1&by=alice@ops-1$",
            "disconnect", "w-1", "42", "--reason", "go home");

        Assert.Equal("w-1  1 client disconnected  (2 ms)\n", console.Output);
    }

    [Fact]
    public async Task A_dry_run_shows_the_matching_clients_without_disconnecting_them()
    {
        var console = await CallAsync(0, Two, "^action=12&", "disconnect", "w-1", "--user", "ann", "--dry-run");

        Assert.Equal("w-1  1,204 clients would be disconnected", console.Lines[0]);
    }

    [Theory]
    [InlineData("clients", "w-1")]
    [InlineData("disconnect", "w-1", "42")]
    public async Task A_server_of_an_older_version_is_named_as_the_reason(params string[] call)
    {
        ArgumentNullException.ThrowIfNull(call);

        var console = await CallAsync(1, "action=2000&code=unknown-action&msg=action 12 is not known here", "", call);

        Assert.StartsWith(
            "w-1  refused (unknown-action): action 12 is not known here: the manager or the worker runs an older version that does not support this  (manager ", console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Specify the clients with CLIENT, --address or --user.", "disconnect", "w-1")]
    [InlineData("CLIENT 'ann' must be a whole number from 0 to", "disconnect", "w-1", "ann")]
    [InlineData("--address: address '10.0.0.7:1' must be an IP address without a port.", "clients", "w-1", "--address", "10.0.0.7:1")]
    [InlineData("--user: user 'a?b' must be 1-128 bytes", "clients", "w-1", "--user", "a\nb")]
    [InlineData("--count '1001' must be a whole number from 1 to 1000.", "clients", "w-1", "--count", "1001")]
    [InlineData("--reason must have 1 to 123 bytes and no control characters.", "disconnect", "w-1", "1", "--reason", "a\nb")]
    public async Task Invalid_arguments_print_an_error_and_exit_with_2(string words, params string[] call)
    {
        ArgumentNullException.ThrowIfNull(call);
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync([.. call, "--manager", ScriptedServer.Nobody().ToString()]));

        Assert.StartsWith(words, console.Errors, StringComparison.Ordinal);
    }
}
