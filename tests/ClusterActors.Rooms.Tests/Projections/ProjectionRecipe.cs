using Microsoft.EntityFrameworkCore;

// The recipe of docs/develop/projections.md. A test compares the two.
namespace ClusterActors.Rooms.Tests.Recipe;

public sealed record Account(string Owner = "", decimal Balance = 0);

public sealed record Deposit(decimal Amount) : IRoomCall;

[Room("account")]
public sealed class AccountRoom : Room<Account>
{
    protected override Account Initial() => new();

    public void Handle(Deposit deposit) => Save(State with { Balance = State.Balance + deposit.Amount });
}

public sealed record AccountRow(string Id, long Version, bool IsDeleted, string? Owner, decimal? Balance);

public sealed class BankDb(DbContextOptions<BankDb> options) : DbContext(options)
{
    public DbSet<AccountRow> Accounts => Set<AccountRow>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.Entity<AccountRow>().HasQueryFilter(row => !row.IsDeleted);
}

public sealed class AccountRows(BankDb db) : IRoomProjection<Account>
{
    public Task ApplyAsync(IReadOnlyList<SavedRoom<Account>> rooms, CancellationToken cancel) =>
        db.Database.ExecuteSqlAsync(
            $"""
            INSERT INTO "Accounts" AS old ("Id", "Version", "IsDeleted", "Owner", "Balance")
            SELECT * FROM unnest(
                {rooms.Select(room => room.Id).ToArray()},
                {rooms.Select(room => room.Version).ToArray()},
                {rooms.Select(room => room.IsDeleted).ToArray()},
                {rooms.Select(room => room.State?.Owner?.Replace('\0', '\uFFFD')).ToArray()},
                {rooms.Select(room => room.State?.Balance).ToArray()})
            ON CONFLICT ("Id") DO UPDATE
            SET "Version" = excluded."Version", "IsDeleted" = excluded."IsDeleted",
                "Owner" = excluded."Owner", "Balance" = excluded."Balance"
            WHERE old."Version" < excluded."Version"
            """,
            cancel);

    public Task RemoveMissingAsync(long version, CancellationToken cancel) =>
        db.Accounts.Where(row => row.Version < version).ExecuteUpdateAsync(
            set => set
                .SetProperty(row => row.Version, version)
                .SetProperty(row => row.IsDeleted, true)
                .SetProperty(row => row.Owner, (string?)null)
                .SetProperty(row => row.Balance, (decimal?)null),
            cancel);
}
