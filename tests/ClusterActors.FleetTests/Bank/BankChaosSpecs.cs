using System.Diagnostics;
using System.Globalization;
using ClusterActors.TestBank;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Bank;

/// <summary>
/// Pages pay with commands through a load balancer, rooms pass the money on, and a projection copies it to PostgreSQL, while instances
/// and that database fail. <c>CLUSTERACTORS_BANK_SEED</c> selects another order of the faults, and other victims.
/// </summary>
[Trait("Category", "Gate")]
public sealed class BankChaosSpecs(ITestOutputHelper output)
{
    private enum Fault
    {
        Kill,
        Freeze,
        Stop,
        CutOff,
        DatabaseStop,
    }

    private static readonly int Seed = int.Parse(Environment.GetEnvironmentVariable("CLUSTERACTORS_BANK_SEED") ?? "1", CultureInfo.InvariantCulture);

    /// <summary>How long after the last fault the money must have arrived, and then the rows.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    [SkippableTheory]
    [InlineData(true)]
    public async Task The_bank_keeps_its_promises_through_every_fault(bool isOnPostgreSql)
    {
        var random = new Random(Seed + (isOnPostgreSql ? 1 : 0));
        var faults = Enum.GetValues<Fault>();
        random.Shuffle(faults);

        Assert.Empty(await RunAsync(isOnPostgreSql, Safeguard.None, faults, random));
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(false)]
    public Task The_bank_keeps_its_promises_on_the_embedded_store(bool isOnPostgreSql) =>
        The_bank_keeps_its_promises_through_every_fault(isOnPostgreSql);

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(Safeguard.Keys, Promise.EachCommandOnce)]
    [InlineData(Safeguard.NestedKeys, Promise.EachCommandOnce, Promise.ConstantMoney)]
    [InlineData(Safeguard.Access, Promise.NothingAfterRemoval)]
    [InlineData(Safeguard.ProjectionRecovery, Promise.RowsEqualRooms)]
    public async Task Without_a_safeguard_the_checks_find_the_promises_that_depend_on_it_broken(Safeguard without, params Promise[] broken)
    {
        Fault[] faults = without is Safeguard.Keys or Safeguard.NestedKeys ? [Fault.Kill] : [];

        var findings = await RunAsync(isOnPostgreSql: false, without, faults, new Random(Seed));

        Assert.Superset(broken.ToHashSet(), findings.Select(finding => finding.Promise).ToHashSet());
    }

    /// <summary>Causes a fault, waits until the fleet has dealt with it, and removes it.</summary>
    private static async Task CauseAsync(Fault fault, BankInstance victim, BankFleet fleet, BankLoad load)
    {
        switch (fault)
        {
            case Fault.Kill or Fault.Stop:
                victim.Process.Send(fault == Fault.Kill ? Signal.Kill : Signal.Terminate);
                Assert.True(await victim.Process.EndAsync() == 0 || fault == Fault.Kill, fleet.Context);
                await fleet.ServesWithoutAsync(victim);
                fleet.Start(victim);
                break;
            case Fault.Freeze:
                await victim.Process.PauseAsync();
                await fleet.ServesWithoutAsync(victim);
                victim.Process.Send(Signal.Continue);
                break;
            case Fault.CutOff:
                await fleet.CutOffAsync(victim);
                await fleet.ServesWithoutAsync(victim);
                await fleet.MendAsync();
                break;
            default:
                await fleet.Rows.CrashAsync();
                await fleet.UntilAsync("the pages pay without the projection's database", load.Progress());
                await fleet.Rows.StartAsync();
                break;
        }
    }

    /// <summary>Reads the stored states until they meet a condition, or until that is no longer soon. Returns the last ones.</summary>
    private static async Task<Dictionary<string, Book>> SettleAsync(BankFleet fleet, BankInstance through, Func<Dictionary<string, Book>, Task<bool>> isSettled)
    {
        var started = Stopwatch.StartNew();
        while (true)
        {
            var books = await fleet.ReadAsync<Dictionary<string, Book>>(through, "books");
            if (await isSettled(books) || started.Elapsed > Soon)
                return books;
            await Task.Delay(100);
        }
    }

    private static async Task<List<Finding>> CheckRowsAsync(BankFleet fleet, Dictionary<string, Book> books)
    {
        var rows = await fleet.Rows.ExecuteAsync("SELECT array_agg(id || ' ' || balance || ' ' || last_line) FROM books") as string[] ?? [];
        string[] rooms = [.. books.Select(book => $"{book.Key} {book.Value.Balance} {book.Value.LastLine}")];
        return
        [
            .. rooms.Except(rows).Select(room => new Finding(Promise.RowsEqualRooms, $"the room \"{room}\" has no such row")),
            .. rows.Except(rooms).Select(row => new Finding(Promise.RowsEqualRooms, $"the row \"{row}\" has no such room")),
        ];
    }

    private async Task<List<Finding>> RunAsync(bool isOnPostgreSql, Safeguard without, Fault[] faults, Random random)
    {
        var clock = Stopwatch.StartNew();
        var journal = new BankJournal();
        await using var fleet = new BankFleet(without);
        await fleet.StartAsync(isOnPostgreSql);
        await using var load = new BankLoad(fleet.Address, journal, Seed);
        await load.StartAsync();
        await fleet.UntilAsync("the pages pay", load.Progress());
        Log($"started with the seed {Seed}");

        foreach (var fault in faults)
        {
            // A missing safeguard shows only if the fault hits a held call, and an instance may get no suitable payment in time.
            var (victim, held) = (fleet.Instances[0], 0);
            await fleet.UntilAsync("an instance holds a payment before its save, and one before its reply", async () =>
            {
                victim = fleet.Instances[random.Next(fleet.Instances.Count)];
                held = fault == Fault.DatabaseStop ? 0 : await fleet.SetTrapsAsync(victim);
                return without == Safeguard.None || held == 2;
            });
            await CauseAsync(fault, victim, fleet, load);
            Log(fault == Fault.DatabaseStop ? $"{fault}" : $"{fault} of {victim.Name}, which held {held} calls");
            await fleet.IsWholeAsync();
            await fleet.UntilAsync($"the pages pay after {fault}", load.Progress());
            Log("healed");
        }

        // The last fault is the worst for the rows. An instance dies with changes that it could not deliver, and no later save repairs them.
        await fleet.Rows.CrashAsync();
        await fleet.UntilAsync("the pages pay without the projection's database", load.Progress());
        await load.FinishAsync().WaitAsync(Eventually.Limit);
        var lost = fleet.Instances[random.Next(fleet.Instances.Count)];
        var survivor = fleet.Instances.First(instance => instance != lost);
        lost.Process.Send(Signal.Kill);
        await fleet.Rows.StartAsync();
        Log($"{Fault.Kill} of {lost.Name} while the database was stopped");

        await SettleAsync(fleet, survivor, stored => Task.FromResult(stored.Values.Sum(book => book.LastLine) >= journal.Lines));
        var books = await SettleAsync(fleet, survivor, async stored => (await CheckRowsAsync(fleet, stored)).Count == 0);
        var findings = await CheckRowsAsync(fleet, books);
        Log($"settled: {journal}");

        var histories = new Dictionary<string, Line[]>();
        foreach (var (id, book) in books)
            histories[id] = await fleet.ReadAsync<Line[]>(survivor, $"lines/{id}?count={book.LastLine}");
        findings.AddRange(journal.CheckCommands(histories));
        findings.AddRange(journal.CheckReaders());
        var gain = books.Values.Sum(book => book.Balance) - (BankRules.Accounts.Count * BankRules.OpeningBalance);
        if (gain != 0)
            findings.Add(new Finding(Promise.ConstantMoney, $"the sum has changed by {gain}"));

        findings.ForEach(finding => Log($"{finding.Promise}: {finding.Detail}"));
        if (findings.Count > 0 && without == Safeguard.None)
            output.WriteLine(fleet.Context);
        return findings;

        void Log(string text) => output.WriteLine($"{clock.Elapsed.TotalSeconds,5:0.0} s  {text}");
    }
}
