using System.Collections.Concurrent;
using ClusterActors.Rooms.Tests;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.FleetTests.Bank;

/// <summary>The sample Bank moves from the embedded store to PostgreSQL and back, each time with a backup that is taken while its users pay.</summary>
[Trait("Subject", "PostgreSQL")]
public sealed class BankBackupSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    private sealed record Payment(string From, string To, string Key)
    {
        public string Id { get; init; } = Guid.NewGuid().ToString();
    }

    private sealed record Entry(long Number, Movement Value);

    private sealed record Movement(long Amount);

    private const int Pairs = 6;
    private const int Gift = 100;

    // Enough for the older lines of an account to leave its record.
    private const int PaymentsBeforeBackup = 150;

    private static readonly string[] Users = [.. Enumerable.Range(0, 2 * Pairs).Select(number => $"user{number}")];

    private readonly Dictionary<string, string> _cookies = [];

    [SkippableFact]
    public async Task A_backup_under_load_restores_all_money_logins_keys_and_rows_in_the_other_storage_mode()
    {
        Requires.Linux("signals");
        var database = await server.CreateSchemaAsync();
        using var folder = new ScratchFolder();
        var (first, second) = (Path.Combine(folder.Path, "first"), Path.Combine(folder.Path, "second"));
        Payment[] confirmed;

        await using (var embedded = new SampleBank(database: null))
        {
            foreach (var (index, user) in Users.Index())
                _cookies[user] = await embedded.SignInAsync(index % 2, user);
            confirmed = await ExportUnderLoadAsync(embedded, first);
        }

        await using (var onPostgreSql = new SampleBank(database))
        {
            await RestoreAsync(onPostgreSql, first, confirmed, newcomer: "ann");
            confirmed = await ExportUnderLoadAsync(onPostgreSql, second);
        }

        await using var back = new SampleBank(database: null);
        await RestoreAsync(back, second, confirmed, newcomer: "bo");
    }

    private static string PartnerOf(string user) => Users[Array.IndexOf(Users, user) ^ 1];

    private static Task PayAsync(Dictionary<string, HubConnection> pages, Payment payment) =>
        pages[payment.From].InvokeAsync("Transfer", payment.From, payment.Id, payment.To, 1, payment.Key).WaitAsync(Eventually.Limit);

    /// <summary>Reads the whole history of an account, which must have no gap.</summary>
    private static async Task<Movement[]> ReadLinesAsync(HubConnection page, string account)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var count = (int)(await page.StreamAsync<Entry>("Lines", account, -1, limit.Token).FirstAsync(limit.Token)).Number;
        var entries = await page.StreamAsync<Entry>("Lines", account, 0, limit.Token).Take(count).ToArrayAsync(limit.Token);
        await limit.CancelAsync();
        Assert.Equal(count, entries[^1].Number);
        return [.. entries.Select(entry => entry.Value)];
    }

    /// <summary>Returns the payments that were confirmed before the export began. No payment may fail.</summary>
    private async Task<Payment[]> ExportUnderLoadAsync(SampleBank bank, string file)
    {
        var confirmed = new ConcurrentQueue<Payment>();
        Payment[] before = [];
        await WithPagesAsync(bank, async pages =>
        {
            using var stop = new CancellationTokenSource();
            var paying = Task.WhenAll(Enumerable.Range(0, Pairs).Select(async pair =>
            {
                // The two take turns, so neither runs out of money.
                for (var from = Users[2 * pair]; !stop.IsCancellationRequested; from = PartnerOf(from))
                {
                    var payment = new Payment(from, PartnerOf(from), Guid.NewGuid().ToString());
                    await PayAsync(pages, payment);
                    confirmed.Enqueue(payment);
                }
            }));
            await Eventually.HoldsAsync(() => paying.IsCompleted || confirmed.Count >= Pairs * PaymentsBeforeBackup, () => $"the first payments\n{bank.Context}");
            before = [.. confirmed];
            var output = await bank.BackupAsync("export", file);
            await stop.CancelAsync();
            await paying;
            Assert.Contains("The fleet store is a snapshot of one moment", output, StringComparison.Ordinal);
            Assert.True(confirmed.Count > before.Length, "payments continue during the export");
        });
        return before;
    }

    private async Task RestoreAsync(SampleBank bank, string file, Payment[] confirmed, string newcomer)
    {
        // Both instances now have a Data Protection key of the new fleet in memory.
        _cookies[newcomer] = await bank.SignInAsync(0, newcomer);
        await bank.SignInAsync(1, newcomer);

        Assert.DoesNotContain("different moments", await bank.BackupAsync("import", file), StringComparison.Ordinal);

        foreach (var cookie in _cookies.Values)
            await Task.WhenAll(bank.ReadRowsAsync(0, cookie), bank.ReadRowsAsync(1, cookie));
        await WithPagesAsync(bank, async pages =>
        {
            var lines = await BalancesAsync(bank, pages);
            Assert.All(confirmed.CountBy(payment => payment.From), paid => Assert.True(lines[paid.Key].Count(line => line.Amount < 0) >= paid.Value));

            // A repeated payment finds its key, and changes nothing.
            await Parallel.ForEachAsync(confirmed, async (payment, _) => await PayAsync(pages, payment));

            // The sample also remembers the ids of payments, so only another id proves that the key is known.
            var reused = await Assert.ThrowsAsync<HubException>(() => PayAsync(pages, confirmed[0] with { Id = "another" }));
            Assert.Contains("key-reused", reused.Message, StringComparison.Ordinal);
            Assert.Equal(lines, await BalancesAsync(bank, pages));
        });
    }

    /// <summary>Waits until each debit has exactly one credit, and the rows have the balances that the lines add up to. Returns the lines.</summary>
    private async Task<Dictionary<string, Movement[]>> BalancesAsync(SampleBank bank, Dictionary<string, HubConnection> pages)
    {
        Dictionary<string, Movement[]> lines = [];
        Dictionary<string, long> rows = [];
        await Eventually.HoldsAsync(
            async () =>
            {
                lines = Users.Zip(await Task.WhenAll(Users.Select(user => ReadLinesAsync(pages[user], user)))).ToDictionary();
                rows = await bank.ReadRowsAsync(0, _cookies[Users[0]]);
                return Users.All(user => Debits(user) == lines[PartnerOf(user)].Length - Debits(PartnerOf(user))
                        && rows.GetValueOrDefault(user) == Gift + lines[user].Sum(line => line.Amount))
                    && rows.Values.Sum() == Gift * _cookies.Count;
            },
            () => $"the books balance. Debits and lines: {string.Join(' ', Users.Select(user => $"{Debits(user)}/{lines[user].Length}"))}. "
                + $"Rows: {string.Join(' ', rows)}\n{bank.Context}");
        return lines;

        int Debits(string user) => lines[user].Count(line => line.Amount < 0);
    }

    private async Task WithPagesAsync(SampleBank bank, Func<Dictionary<string, HubConnection>, Task> use)
    {
        Dictionary<string, HubConnection> pages = [];
        try
        {
            foreach (var (index, user) in Users.Index())
                pages[user] = await bank.ConnectAsync(index % 2, _cookies[user]);
            await use(pages);
        }
        finally
        {
            foreach (var page in pages.Values)
                await page.DisposeAsync();
        }
    }
}
