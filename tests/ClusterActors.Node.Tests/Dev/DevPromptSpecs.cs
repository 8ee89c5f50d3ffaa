using ClusterActors.Node.Dev;

namespace ClusterActors.Node.Tests.Dev;

public sealed class DevPromptSpecs
{
    [Theory]
    [InlineData("status⏎try⏎↑⏎", "try")]
    [InlineData("status⏎try⏎try⏎⏎↑↑⏎", "status")]
    [InlineData("status⏎↑↑↑ --json⏎", "status --json")]
    [InlineData("status⏎tr↑↓↓y⏎", "try")]
    [InlineData("⌫←kill worker-1⌫2→⏎", "kill worker-2")]
    [InlineData("ty←r⏎", "try")]
    [InlineData("try 😀⌫x⏎", "try x")]
    [InlineData("try 👩\u200D💻👍🏽⌫⌫x⏎", "try x")]
    [InlineData("😀😀←←→x⏎", "😀x😀")]
    [InlineData("a😀b←←⌦⏎", "ab")]
    [InlineData("\u0004", "quit")]
    [InlineData("tr\u0004y⏎", "try")]
    public void Keys_edit_the_line_and_recall_earlier_ones(string keys, string line)
    {
        var entered = Type(new DevPrompt(TextWriter.Null, () => 80), keys);

        // The message of a failure must not contain half of a surrogate pair.
        Assert.Equal(Uri.EscapeDataString(line), Uri.EscapeDataString(entered ?? ""));
    }

    [Fact]
    public void Output_appears_above_the_line_of_which_only_the_end_fits()
    {
        using var terminal = new StringWriter { NewLine = "\n" };
        var prompt = new DevPrompt(terminal, () => 14);
        prompt.Show();
        Type(prompt, "kill worker-1");
        terminal.GetStringBuilder().Clear();

        prompt.PrintAbove(terminal, "news");

        Assert.Equal("\r\e[Knews\n\r\e[Kdev> worker-1\rdev> worker-1", terminal.ToString());
    }

    private static string? Type(DevPrompt prompt, string keys) =>
        keys.Select(key => prompt.Press(new ConsoleKeyInfo(key, KeyOf(key), shift: false, alt: false, control: false))).ToList()[^1];

    private static ConsoleKey KeyOf(char key) => key switch
    {
        '⏎' => ConsoleKey.Enter,
        '⌫' => ConsoleKey.Backspace,
        '⌦' => ConsoleKey.Delete,
        '↑' => ConsoleKey.UpArrow,
        '↓' => ConsoleKey.DownArrow,
        '←' => ConsoleKey.LeftArrow,
        '→' => ConsoleKey.RightArrow,
        _ => ConsoleKey.None,
    };
}
