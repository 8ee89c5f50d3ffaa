using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;

namespace Bank;

/// <summary>The copy of an account in SQL. The row of a deleted room stays, so that a late delivery cannot bring it back.</summary>
[Table("accounts")]
public sealed record AccountRow(
    [property: Column("id")] string Id,
    [property: Column("version")] long Version,
    [property: Column("is_deleted")] bool IsDeleted,
    [property: Column("balance")] long Balance,
    [property: Column("owners")] string Owners);

/// <summary>The application's own database: SQLite or PostgreSQL.</summary>
public sealed class BankDb(DbContextOptions<BankDb> options) : DbContext(options)
{
    public DbSet<AccountRow> Accounts => Set<AccountRow>();

    /// <summary>Stands in for migrations. Unlike <c>EnsureCreated</c>, it lets several instances start on one new SQLite file.</summary>
    public Task CreateTableAsync() => Database.ExecuteSqlAsync($"""
        CREATE TABLE IF NOT EXISTS accounts (
            id text PRIMARY KEY, version bigint NOT NULL, is_deleted boolean NOT NULL, balance bigint NOT NULL, owners text NOT NULL)
        """);
}
