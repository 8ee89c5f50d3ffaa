using System.ComponentModel.DataAnnotations;
using ClusterActors.Rooms;

/// <summary>A finished line of a chat. Its role is one of <see cref="Roles"/>.</summary>
public sealed record Line(string Role, string Text);

/// <summary>Who wrote a line. The page uses these names as CSS classes.</summary>
public static class Roles
{
    public const string User = "user";
    public const string Assistant = "assistant";

    /// <summary>A notice about an answer that is missing or incomplete. The model never sees it.</summary>
    public const string Error = "error";
}

/// <summary>What the page shows beside the lines.</summary>
/// <param name="Model">The model's name; empty if a script answers.</param>
/// <param name="Draft">The answer so far; empty between answers.</param>
/// <param name="IsAnswering">Whether a question is waiting for its answer.</param>
public sealed record ChatView(string? Model, string Draft, bool IsAnswering);

/// <summary>Asks a question. The page sends it.</summary>
public sealed record Ask([Required, MaxLength(2000)] string Text) : IRoomCall;

/// <summary>Gives up the answer that is being written. The page sends it.</summary>
public sealed record StopAnswer : IRoomCall;

/// <summary>Erases a line, so that neither the page nor the model sees it again. The page sends it.</summary>
public sealed record Erase(long Number) : IRoomCall;

/// <summary>Shows the whole answer so far. The job sends it after each part.</summary>
public sealed record Draft(string Text) : IRoomCall;

/// <summary>Adds the answer to the chat. The job sends it at its end.</summary>
/// <param name="Text">The answer.</param>
/// <param name="IsCut">Whether the model ended it early, as at its limit of tokens.</param>
public sealed record Finish(string Text, bool IsCut) : IRoomCall;
