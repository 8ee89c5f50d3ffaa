using System.Collections.Immutable;
using System.Globalization;

namespace ClusterActors.Node.Dev;

/// <summary>The line that is being typed at the prompt of <c>dev</c>, and the earlier ones. Pure.</summary>
internal sealed record PromptLine
{
    private const int MaxHistory = 500;

    public string Text { get; private init; } = "";

    /// <summary>The index in <see cref="Text"/> at which the next character is inserted.</summary>
    public int Cursor { get; private init; }

    /// <summary>The unfinished line, and then the entered ones from the newest.</summary>
    private ImmutableList<string> History { get; init; } = [""];

    private int Recalled { get; init; }

    // What the user sees as one character, such as an emoji, can consist of several chars.
    private int Previous => StringInfo.ParseCombiningCharacters(Text[..Cursor]).LastOrDefault();

    private int Next => Cursor + StringInfo.GetNextTextElementLength(Text, Cursor);

    /// <summary>Applies any key but Enter.</summary>
    public PromptLine After(ConsoleKeyInfo key) => (key.Key, key.Modifiers) switch
    {
        (ConsoleKey.UpArrow, _) => Recall(Recalled + 1),
        (ConsoleKey.DownArrow, _) => Recall(Recalled - 1),
        (ConsoleKey.LeftArrow, _) => this with { Cursor = Previous },
        (ConsoleKey.RightArrow, _) => this with { Cursor = Next },
        (ConsoleKey.Home, _) or (ConsoleKey.A, ConsoleModifiers.Control) => this with { Cursor = 0 },
        (ConsoleKey.End, _) or (ConsoleKey.E, ConsoleModifiers.Control) => this with { Cursor = Text.Length },
        (ConsoleKey.Backspace, _) => Remove(Previous, Cursor),
        (ConsoleKey.Delete, _) => Remove(Cursor, Next),
        (ConsoleKey.U, ConsoleModifiers.Control) => Remove(0, Cursor),
        (ConsoleKey.W, ConsoleModifiers.Control) => Remove(Text[..Cursor].TrimEnd().LastIndexOf(' ') + 1, Cursor),
        _ when char.IsControl(key.KeyChar) => this,
        _ => this with { Text = Text.Insert(Cursor, key.KeyChar.ToString()), Cursor = Cursor + 1 },
    };

    /// <summary>Returns an empty line, with this one in its history.</summary>
    public PromptLine Entered()
    {
        var isNew = !string.IsNullOrWhiteSpace(Text) && Text != History.ElementAtOrDefault(1);
        return new PromptLine { History = isNew ? [.. History.Insert(1, Text).Take(MaxHistory)] : History };
    }

    /// <summary>Returns as much of the text before and after the cursor as fits into some columns.</summary>
    public (string Before, string After) Fit(int columns)
    {
        var (start, end) = (Cursor, Cursor);
        while (start > 0 && (columns -= MaxWidth(Text[start - 1])) >= 0)
            start--;
        while (end < Text.Length && (columns -= MaxWidth(Text[end])) >= 0)
            end++;
        return (Text[start..Cursor], Text[Cursor..end]);

        // The wide characters of East Asia begin at U+1100.
        static int MaxWidth(char character) => character < 0x1100 ? 1 : 2;
    }

    private PromptLine Remove(int start, int end) => this with { Text = Text[..start] + Text[end..], Cursor = start };

    private PromptLine Recall(int index) => index < 0 || index >= History.Count
        ? this
        : this with { Text = History[index], Cursor = History[index].Length, Recalled = index, History = Recalled == 0 ? History.SetItem(0, Text) : History };
}
