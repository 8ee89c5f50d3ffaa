using ClusterActors.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests.Recipe;

public sealed class ProjectionRecipeSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    [Fact]
    public void The_tested_recipe_is_the_one_in_the_manual()
    {
        var block = Resource("projections.md").Split("```csharp\n")[1].Split("```")[0];

        Assert.EndsWith(block, Resource("ProjectionRecipe.cs"));
    }

    [SkippableFact]
    [Trait("Category", "Slow")]
    public async Task Concurrent_batches_in_any_order_leave_the_newest_version_and_no_late_state_revives_a_deleted_room()
    {
        var database = await CreateTableAsync();
        var versions = Enumerable.Range(1, 40).ToArray();
        new Random(1).Shuffle(versions);

        await Parallel.ForEachAsync(versions, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (version, cancel) =>
        {
            await using var db = Open(database);
            var state = new Account("O'Neil\"; --", version);
            await new AccountRows(db).ApplyAsync([new("a", version, false, state), new("b", version, version == 40, version == 40 ? null : state)], cancel);
        });

        await using var db = Open(database);
        Assert.Equal([new AccountRow("a", 40, false, "O'Neil\"; --", 40)], await db.Accounts.AsNoTracking().ToListAsync());
        await new AccountRows(db).ApplyAsync([new("c", 50, false, new Account())], default);
        await new AccountRows(db).RemoveMissingAsync(50, default);
        await new AccountRows(db).ApplyAsync([new("a", 41, false, new Account())], default);
        Assert.Equal(["c"], await db.Accounts.Select(row => row.Id).ToListAsync());
    }

    [SkippableFact]
    [Trait("Category", "Slow")]
    public async Task The_rows_follow_their_rooms_through_an_outage_of_the_database_and_past_a_room_that_it_refuses()
    {
        var database = await CreateTableAsync();
        await PostgreSqlServer.ExecuteAsync(database, """ALTER TABLE "Accounts" ADD CONSTRAINT covered CHECK ("Balance" >= 0)""");
        await using var room = TestRoom.Start<AccountRoom>(
            "ann", services => services.AddDbContext<BankDb>(db => db.UseNpgsql(database)).AddRoomProjection<AccountRoom, AccountRows>());
        await room.CallAsync(new Deposit(100));
        await room.WaitForProjectionsAsync();

        await server.StopAsync();
        await Task.WhenAll(Enumerable.Range(-1, 22).Select(amount => room.Rooms.Get<AccountRoom>($"{amount}").CallAsync(new Deposit(amount))));
        await room.Room.DeleteAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(room.WaitForProjectionsAsync);
        await server.ResumeAsync();

        await PostgreSqlServer.HoldsAsync(database, """(count(*), sum("Balance")) = (21, 210) FROM "Accounts" WHERE NOT "IsDeleted" """);
        Assert.Contains("\"covered\"", (await Assert.ThrowsAsync<InvalidOperationException>(room.WaitForProjectionsAsync)).Message);
    }

    [SkippableFact]
    [Trait("Category", "Slow")]
    public async Task A_text_with_the_character_NUL_does_not_hold_up_its_row()
    {
        await using var db = Open(await CreateTableAsync());

        await new AccountRows(db).ApplyAsync([new("a", 1, false, new Account("An\0n", -95))], default);

        Assert.Equal([new AccountRow("a", 1, false, "An\uFFFDn", -95)], await db.Accounts.ToListAsync());
    }

    private static BankDb Open(string database) => new(new DbContextOptionsBuilder<BankDb>().UseNpgsql(database).Options);

    private static string Resource(string name)
    {
        using var reader = new StreamReader(typeof(BankDb).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }

    private async Task<string> CreateTableAsync()
    {
        var database = await server.CreateSchemaAsync();
        await using var db = Open(database);
        await db.GetService<IRelationalDatabaseCreator>().CreateTablesAsync();
        return database;
    }
}
