using System.Text.RegularExpressions;
using ClusterActors.Rooms;

namespace Bank;

/// <summary>The saved state of an account. It has no owners until it is opened.</summary>
public sealed record Account(long Balance, IReadOnlyList<string> Owners)
{
    /// <summary>The ids of the latest transfers from this account.</summary>
    public IReadOnlyList<string> Transfers { get; init; } = [];
}

/// <summary>What the page shows of an account.</summary>
public sealed record AccountView(long Balance, IReadOnlyList<string> Owners);

/// <summary>An entry of an account's history.</summary>
/// <param name="By">The user who made the transfer.</param>
/// <param name="Other">The other account.</param>
/// <param name="Amount">Negative if the money has left this account.</param>
public sealed record Line(string By, string Other, long Amount);

/// <summary>Opens the account for the user of the same name, unless it is open. The login sends it.</summary>
public sealed record Open : IRoomCall;

/// <summary>Pays another account. The hub sends it.</summary>
/// <param name="Id">Chosen by the page, which sends it again after a reload. A command's key does not survive that.</param>
/// <param name="To">The other account.</param>
/// <param name="Amount">At least 1.</param>
public sealed record Transfer(string Id, string To, long Amount) : IRoomCall;

/// <summary>Receives the money of a transfer. The paying account sends it.</summary>
public sealed record Credit(string By, string From, long Amount) : IRoomCall;

/// <summary>Lets another user read the account and pay from it. The hub sends it.</summary>
public sealed record AddOwner(string User) : IRoomCall;

/// <summary>Takes that right away. The hub sends it.</summary>
public sealed record RemoveOwner(string User) : IRoomCall;

/// <summary>The rule for the names of users. Each user has an account of the same name.</summary>
public static partial class Names
{
    public const string Pattern = @"^[a-z0-9]{1,20}\z";

    public static bool IsValid(string? name) => name is not null && Valid().IsMatch(name);

    [GeneratedRegex(Pattern)]
    private static partial Regex Valid();
}
