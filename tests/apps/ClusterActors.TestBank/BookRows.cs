using ClusterActors.Rooms;
using Microsoft.EntityFrameworkCore;

namespace ClusterActors.TestBank;

/// <summary>The database of the projection. The test creates its table.</summary>
public sealed class BankDb(DbContextOptions<BankDb> options) : DbContext(options);

/// <summary>Copies accounts and shops to the table <c>books</c>, as the manual's recipe does.</summary>
public sealed class BookRows(BankDb db) : IRoomProjection<Book>
{
    public Task ApplyAsync(IReadOnlyList<SavedRoom<Book>> rooms, CancellationToken cancel)
    {
        string[] ids = [.. rooms.Select(room => room.Id)];
        long[] versions = [.. rooms.Select(room => room.Version)];
        long[] balances = [.. rooms.Select(room => room.State!.Balance)];
        long[] lastLines = [.. rooms.Select(room => room.State!.LastLine)];
        return db.Database.ExecuteSqlAsync(
            $"""
            INSERT INTO books (id, version, balance, last_line) SELECT * FROM unnest({ids}, {versions}, {balances}, {lastLines})
            ON CONFLICT (id) DO UPDATE SET version = excluded.version, balance = excluded.balance, last_line = excluded.last_line
            WHERE books.version < excluded.version
            """,
            cancel);
    }
}
