using ClusterActors.Rooms;
using Microsoft.EntityFrameworkCore;

namespace Bank;

/// <summary>Copies the accounts to the table. It gets the newest state of each changed room at least once, also after a crash.</summary>
public sealed class AccountRows(BankDb db) : IRoomProjection<Account>
{
    public async Task ApplyAsync(IReadOnlyList<SavedRoom<Account>> rooms, CancellationToken cancel)
    {
        await using var transaction = await db.Database.BeginTransactionAsync(cancel);
        foreach (var room in rooms)
        {
            var balance = room.State?.Balance ?? 0;

            // PostgreSQL refuses a text with the character NUL.
            var owners = string.Join(", ", room.State?.Owners ?? []).Replace('\0', '\uFFFD');

            // An instance that was frozen can deliver an old state late, so only a newer version replaces a row.
            await db.Database.ExecuteSqlAsync(
                $"""
                INSERT INTO accounts (id, version, is_deleted, balance, owners)
                VALUES ({room.Id}, {room.Version}, {room.IsDeleted}, {balance}, {owners})
                ON CONFLICT (id) DO UPDATE
                SET version = excluded.version, is_deleted = excluded.is_deleted, balance = excluded.balance, owners = excluded.owners
                WHERE accounts.version < excluded.version
                """,
                cancel);
        }

        await transaction.CommitAsync(cancel);
    }

    /// <summary>Called after a rebuild or a restore has delivered all rooms. An older row belongs to no room.</summary>
    public Task RemoveMissingAsync(long version, CancellationToken cancel) => db.Accounts
        .Where(row => row.Version < version)
        .ExecuteUpdateAsync(set => set.SetProperty(row => row.IsDeleted, true).SetProperty(row => row.Version, version), cancel);
}
