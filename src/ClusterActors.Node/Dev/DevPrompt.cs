namespace ClusterActors.Node.Dev;

/// <summary>Draws the prompt of <c>dev</c> on a terminal, and keeps it below the lines that the nodes print meanwhile. Thread-safe.</summary>
/// <param name="terminal">A terminal that understands ANSI sequences.</param>
/// <param name="width">Returns its columns, or 0 if they are unknown.</param>
internal sealed class DevPrompt(TextWriter terminal, Func<int> width)
{
    private const string Label = "dev> ";
    private const string EraseLine = "\r\e[K";
    private const char CtrlD = '\u0004';
    private const int UsualWidth = 80;

    private readonly Lock _lock = new();
    private PromptLine _line = new();
    private bool _isShown;

    public void Show()
    {
        lock (_lock)
        {
            _isShown = true;
            Draw();
        }
    }

    public void Hide()
    {
        lock (_lock)
        {
            Write(EraseLine);
            _isShown = false;
        }
    }

    /// <summary>Handles a key. After Enter, it returns the line and hides the prompt. Ctrl-D on an empty line enters <c>quit</c>.</summary>
    public string? Press(ConsoleKeyInfo key)
    {
        lock (_lock)
        {
            var quits = key.KeyChar == CtrlD && _line.Text.Length == 0;
            if (key.Key != ConsoleKey.Enter && !quits)
            {
                _line = _line.After(key);
                Draw();
                return null;
            }

            var text = quits ? "quit" : _line.Text;
            Write($"{EraseLine}{Label}{text}{terminal.NewLine}");
            (_line, _isShown) = (_line.Entered(), false);
            return text;
        }
    }

    /// <summary>Prints a line to the terminal's output or error stream, above the prompt.</summary>
    public void PrintAbove(TextWriter stream, string line)
    {
        lock (_lock)
        {
            Write(EraseLine);
            stream.WriteLine(line);
            Draw();
        }
    }

    private void Draw()
    {
        if (!_isShown)
            return;

        // The line must not wrap. Writing its first part again places the cursor, whatever the widths of the characters are.
        var columns = width();
        var (before, after) = _line.Fit((columns > 0 ? columns : UsualWidth) - Label.Length - 1);
        Write($"{EraseLine}{Label}{before}{after}\r{Label}{before}");
    }

    private void Write(string text)
    {
        try
        {
            if (_isShown)
                terminal.Write(text);
        }
        catch (IOException)
        {
            // The terminal has closed, and dev must still stop its nodes.
            _isShown = false;
        }
    }
}
