using ClusterActors.Client.Tests;

namespace ClusterActors.Node.Tests.Operator;

public class ExchangeCommandSpecs
{
    private const string Order = "^action=32&seq=[0-9a-f]{24}&to=w-2&";

    private static Task<int> RunAsync(CapturedConsole console, ScriptedServer manager, params string[] more) =>
        console.RunAsync(["exchange", "w-1", "w-2", "--manager", manager.Address.ToString(), .. more]);

    /// <summary>A manager that expects these orders and gives these replies, all on one link.</summary>
    private static ScriptedServer Expecting(params (string Order, string Reply)[] talk) => ScriptedServer.Start(async connection =>
    {
        await connection.AcceptAsync();
        foreach (var (order, reply) in talk)
        {
            var text = await connection.ReadTextAsync();
            Assert.Matches($"{Order}{order}&node=w-1&by=alice@ops-1$", text);
            await connection.SendTextAsync(reply);
        }

        await connection.FinishAsync();
    });

    [Fact]
    public async Task Exchange_sends_a_text_and_prints_the_reply()
    {
        await using var manager = Expecting(("content=how many", "action=1000&before=&after=&content=12&took=2"));
        var console = new CapturedConsole();

        Assert.Equal(0, await RunAsync(console, manager, "--content", "how many"));

        Assert.Equal("w-1  w-2 replied: 12  (2 ms)\n", console.Output);
    }

    [Fact]
    public async Task Entries_are_transferred_in_batches_and_a_failed_batch_is_retried()
    {
        await using var manager = Expecting(
            ("what=data&prefix=user/&position=", "action=1000&before=&after=user/7&entries=750&more=1&all=1500"),
            ("what=data&prefix=user/&position=user/7", "action=2000&code=unreachable&msg=w-2 cannot be reached"),
            ("what=data&prefix=user/&position=user/7", "action=1000&before=user/7&after=user/9&entries=750&more=0"));
        var console = new CapturedConsole();

        Assert.Equal(0, await RunAsync(console, manager, "--data", "user/"));

        Assert.Equal(["w-1  ████░░░░  50 %  750 of 1,500 entries to w-2", "w-1  sent 1,500 entries to w-2, transfer complete", ""], console.Lines);
        Assert.Contains("w-2 cannot be reached", console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_keys_are_reported_after_the_transfer()
    {
        await using var manager = Expecting(
            ("what=data&keys=a%252Cb,c,d,e&position=", "action=1000&before=&after=c&entries=1&more=1&all=4&missing=a%252Cb"),
            ("what=data&keys=a%252Cb,c,d,e&position=c", "action=1000&before=c&after=e&entries=1&more=0&missing=d"));
        var console = new CapturedConsole();

        Assert.Equal(1, await RunAsync(console, manager, "--keys", "a%2Cb,c,d,e"));

        Assert.Equal(["w-1  ██░░░░░░  25 %  1 of 4 entries to w-2", "w-1  sent 2 entries to w-2, transfer complete", ""], console.Lines);
        Assert.Equal("w-1  has no entry for 2 keys: a,b, d\n", console.Errors);
    }

    [Fact]
    public async Task Json_names_the_missing_keys_too()
    {
        await using var manager = Expecting(("what=data&keys=a&position=", "action=1000&before=&after=a&entries=0&more=0&all=1&missing=a"));
        var console = new CapturedConsole();

        Assert.Equal(1, await RunAsync(console, manager, "--keys", "a", "--json"));

        Assert.Contains("""
            "entries":0,"more":0,"missing":["a"]}
            """, console.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_permanent_error_stops_the_transfer()
    {
        await using var manager = Expecting(("what=data&prefix=&position=", "action=2000&code=unknown-action&msg=this worker keeps no entries"));
        var console = new CapturedConsole();

        Assert.Equal(1, await RunAsync(console, manager, "--data", ""));

        Assert.Contains("this worker keeps no entries", console.Errors, StringComparison.Ordinal);
        Assert.Contains("no entry sent", console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData]
    [InlineData("--content", "a", "--data", "b")]
    [InlineData("--content", "a", "--keys", "b")]
    [InlineData("--data", "", "--keys", "b")]
    public async Task Exactly_one_of_content_data_and_keys_is_required(params string[] options)
    {
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync(["exchange", "w-1", "w-2", .. options]));

        Assert.Contains("Specify exactly one of --content, --data and --keys.", console.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a,,b", "--keys contains ''; a key must have 1-1024 bytes of UTF-8.")]
    [InlineData("", "--keys contains ''; a key must have 1-1024 bytes of UTF-8.")]
    [InlineData("100%", "--keys contains '100%'; in a key % must be written %25, and a comma %2C.")]
    public async Task An_invalid_key_is_refused(string keys, string words)
    {
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync(["exchange", "w-1", "w-2", "--keys", keys]));

        Assert.Contains(words, console.Errors, StringComparison.Ordinal);
    }
}
