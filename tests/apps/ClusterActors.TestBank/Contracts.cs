namespace ClusterActors.TestBank;

// The tests compile this file too.

/// <summary>A mechanism that the bank relies on. The setting <c>Without</c> switches one off.</summary>
public enum Safeguard
{
    None,
    Keys,
    NestedKeys,
    Access,
    ProjectionRecovery,
}

/// <summary>How the money travels.</summary>
public enum Route
{
    /// <summary>To another account, in a one-way call.</summary>
    Send,

    /// <summary>To a shop, in a call that the account awaits. A shop calls no room, so no two rooms wait for each other.</summary>
    Await,
}

/// <summary>The state of an account or a shop.</summary>
/// <param name="Balance">The money.</param>
/// <param name="LastLine">The number of the newest entry of its history, which tells when a view was saved.</param>
/// <param name="Guests">The users who may use an account beside its owner, who has the name of the account.</param>
public sealed record Book(long Balance, long LastLine, IReadOnlyList<string> Guests);

/// <summary>An entry of a history: one effect of a command.</summary>
public sealed record Line(string Command, long Amount);

/// <summary>What a command is to do.</summary>
public sealed record Order(string Id, Route Route, string To, long Amount);

public static class BankRules
{
    /// <summary>What each account has at first. No run can spend it, so that a repeat is never refused for a reason that its first try did not have.</summary>
    public const long OpeningBalance = 1_000_000;

    /// <summary>A shop refuses more than this.</summary>
    public const long MaxPrice = 100;

    public static IReadOnlyList<string> Accounts { get; } = [.. Enumerable.Range(0, 9).Select(number => $"account-{number}")];

    public static IReadOnlyList<string> Shops { get; } = [.. Enumerable.Range(0, 3).Select(number => $"shop-{number}")];
}
