using ClusterActors.TestBank;

namespace ClusterActors.FleetTests.Bank;

/// <summary>The owner of each account pays all the time. Two of them also invite one guest after another, and remove each again.</summary>
internal sealed class BankLoad(Uri balancer, BankJournal journal, int seed) : IAsyncDisposable
{
    private const int MaxWaitingCommands = 3;
    private const int Hosts = 2;
    private const int LingeringGuests = 3;

    private static readonly TimeSpan PaymentPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan VisitTime = TimeSpan.FromMilliseconds(700);

    private readonly BankPage[] _owners = [.. BankRules.Accounts.Select(account => new BankPage(balancer, account, account, journal))];
    private readonly int[] _payments = new int[BankRules.Accounts.Count];
    private readonly CancellationTokenSource _finish = new();
    private readonly CancellationTokenSource _abort = new();
    private Task[] _loops = [];

    public async Task StartAsync()
    {
        // One after another, so that each instance gets its share.
        foreach (var owner in _owners)
            await owner.ConnectAsync(_abort.Token);
        _loops =
        [
            .. _owners.Select((_, index) => Task.Run(() => PayAsync(index))),
            .. _owners.Take(Hosts).Select(owner => Task.Run(() => InviteAsync(owner))),
        ];
    }

    /// <summary>Returns a condition that holds once each owner has had a new payment resolved, and a guest has been removed.</summary>
    public Func<Task<bool>> Progress()
    {
        int[] before = [.. _payments];
        var removals = journal.Removals;
        return async () =>
        {
            if (Array.Find(_loops, loop => loop.IsFaulted) is { } failed)
                await failed;
            return journal.Removals > removals && _payments.Zip(before).All(count => count.First > count.Second + MaxWaitingCommands);
        };
    }

    /// <summary>Sends no more commands. The task completes when each command has its outcome.</summary>
    public async Task FinishAsync()
    {
        await _finish.CancelAsync();
        await Task.WhenAll(_loops);
    }

    public async ValueTask DisposeAsync()
    {
        await _abort.CancelAsync();
        await FinishAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        foreach (var owner in _owners)
            await owner.DisposeAsync();
        _finish.Dispose();
        _abort.Dispose();
    }

    private async Task PayAsync(int index)
    {
        var random = new Random(seed + index);
        var waiting = new Queue<Task>();
        while (!_finish.IsCancellationRequested)
        {
            var route = random.Next(2) == 0 ? Route.Send : Route.Await;
            var targets = route == Route.Send ? BankRules.Accounts : BankRules.Shops;
            var isTooMuch = random.Next(10) == 0;
            var amount = !isTooMuch ? random.NextInt64(1, BankRules.MaxPrice)
                : route == Route.Send ? 100 * BankRules.OpeningBalance
                : BankRules.MaxPrice + 1;
            waiting.Enqueue(PayOnceAsync(route, targets[random.Next(targets.Count)], amount, isTooMuch));
            if (waiting.Count == MaxWaitingCommands)
                await waiting.Dequeue();
            await Task.Delay(PaymentPause);
        }

        await Task.WhenAll(waiting);

        async Task PayOnceAsync(Route route, string to, long amount, bool isTooMuch)
        {
            Assert.Equal(!isTooMuch ? null : route == Route.Send ? "funds" : "price", await _owners[index].PayAsync(route, to, amount, _abort.Token));
            if (!isTooMuch)
                Interlocked.Increment(ref _payments[index]);
        }
    }

    // A removed guest keeps the page open for a while, and through any fault that happens meanwhile.
    private async Task InviteAsync(BankPage owner)
    {
        var guests = new Queue<BankPage>();
        try
        {
            while (!_finish.IsCancellationRequested)
            {
                var guest = new BankPage(balancer, $"guest-{journal.NextId()}", owner.Account, journal);
                guests.Enqueue(guest);
                await VisitAsync(owner, guest);
                if (guests.Count > LingeringGuests)
                    await guests.Dequeue().DisposeAsync();
            }
        }
        finally
        {
            foreach (var guest in guests)
                await guest.DisposeAsync();
        }
    }

    private async Task VisitAsync(BankPage owner, BankPage guest)
    {
        var cancel = _abort.Token;
        await owner.SetGuestAsync(guest.User, isWelcome: true, cancel);
        await guest.ConnectAsync(cancel);
        await guest.BeginReading().WaitAsync(cancel);
        await Task.Delay(VisitTime, cancel);

        // This payment races with the removal. Either outcome is right, if it is the true one.
        var racing = guest.PayAsync(Route.Send, BankRules.Accounts[^1], 1, cancel);
        journal.Removed(guest.User, await owner.SetGuestAsync(guest.User, isWelcome: false, cancel));
        Assert.Contains(await racing, (string?[])[null, "forbidden"]);
        Assert.Equal("forbidden", await guest.PayAsync(Route.Send, BankRules.Accounts[^1], 1, cancel));
    }
}
