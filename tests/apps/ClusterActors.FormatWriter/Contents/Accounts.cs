using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FormatWriter.Contents;

public sealed record Account(decimal Balance, string[] Notes);

public sealed record Deposit(decimal Amount, string Note) : IRoomCall<Account>;

[Room("account")]
public sealed class AccountRoom : Room<Account>
{
    public ValueTask<Account> HandleAsync(Deposit call, CancellationToken cancel)
    {
        Save(new Account(State.Balance + call.Amount, [.. State.Notes, call.Note]));
        return new(State);
    }

    protected override Account Initial() => new(0, []);
}

/// <summary>The states of rooms, and a deleted room.</summary>
public sealed class Accounts : Content
{
    /// <summary>An id with the characters that a key of the fleet store escapes.</summary>
    public const string OddId = "zoë {50%}/世界";

    /// <summary>A text with characters that some releases escape in JSON.</summary>
    public const string OddNote = "<Grüße> & \"世界\" 🌍";

    public override async Task WriteBeforeStopAsync(WritingNode node)
    {
        await node.Room<AccountRoom>("ann").CallAsync(new Deposit(10.25m, "first"));
        await node.Room<AccountRoom>(OddId).CallAsync(new Deposit(7, OddNote));
        await node.Room<AccountRoom>("deleted").CallAsync(new Deposit(5, "gone"));
    }

    public override async Task WriteBeforeCrashAsync(WritingNode node)
    {
        await node.Room<AccountRoom>("ann").CallAsync(new Deposit(0.5m, "second"));
        await node.Room<AccountRoom>("deleted").DeleteAsync();
    }

    protected override void AddTo(IServiceCollection services) => services.AddRoom<AccountRoom>();
}
