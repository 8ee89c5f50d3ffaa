using ClusterActors.SignalR.Client;
using ClusterActors.TestBank;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.FleetTests.Bank;

/// <summary>One user's page for one account. It connects through the load balancer, and notes the outcome of each command in the journal.</summary>
internal sealed class BankPage(Uri balancer, string user, string account, BankJournal journal) : IAsyncDisposable
{
    private static readonly LiveOptions Quiet = new() { OnError = _ => { }, Last = 3 };

    private readonly CancellationTokenSource _closed = new();
    private readonly HubConnection _connection = new HubConnectionBuilder()
        .WithUrl(new Uri(balancer, $"bank?user={user}"), HttpTransportType.WebSockets, options =>
        {
            // With two requests per connection, a round robin would be uneven.
            options.SkipNegotiation = true;
            options.WebSocketConfiguration = socket => socket.Proxy = null;
        })
        .WithConnectTimeout()
        .WithAutomaticReconnect(new RetryForever())
        .Build();

    private Task _reading = Task.CompletedTask;

    public string User => user;

    public string Account => account;

    public Task ConnectAsync(CancellationToken cancel) => _connection.StartWithRetryAsync(Quiet, cancel);

    /// <summary>Reads the view and the history until the page is closed. After a refusal it keeps trying, as a page does.</summary>
    /// <returns>A task that completes when both have delivered something.</returns>
    public Task BeginReading()
    {
        TaskCompletionSource[] delivered = [new(TaskCreationOptions.RunContinuationsAsynchronously), new(TaskCreationOptions.RunContinuationsAsynchronously)];
        _reading = Task.WhenAll(
            ReadAsync(_connection.WatchAsync<Book>("Watch", [account], Quiet, _closed.Token).Select(view => view.LastLine), delivered[0]),
            ReadAsync(_connection.FollowAsync<Line>("Lines", [account], Quiet, _closed.Token).Select(entry => entry.Number), delivered[1]));
        return Task.WhenAll(delivered.Select(first => first.Task));
    }

    /// <summary>Returns the code of the refusal, or null if the command has resolved. Any other outcome is an exception.</summary>
    public async Task<string?> PayAsync(Route route, string to, long amount, CancellationToken cancel)
    {
        var order = new Order(journal.NextId(), route, to, amount);
        try
        {
            await _connection.CommandAsync("Pay", [account, order], cancel: cancel);
            journal.Resolved(order.Id, new Effect(account, -amount), new Effect(to, amount));
            return null;
        }
        catch (CommandException refusal) when (refusal.Code is not (null or CommandException.OutcomeUnknown))
        {
            // After a failover, a refusal cannot rule out an inner call. This bank never refuses after one that took effect, and the journal checks that.
            journal.Refused(order.Id);
            return refusal.Code;
        }
    }

    /// <summary>Returns the number of the line that records the change.</summary>
    public async Task<long> SetGuestAsync(string guest, bool isWelcome, CancellationToken cancel)
    {
        var id = journal.NextId();
        var line = await _connection.CommandAsync<long>("SetGuest", [account, id, guest, isWelcome], cancel: cancel);
        journal.Resolved(id, new Effect(account, 0));
        return line;
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await _reading;
        await _connection.DisposeAsync();
        _closed.Dispose();
    }

    private async Task ReadAsync(IAsyncEnumerable<long> lines, TaskCompletionSource delivered)
    {
        try
        {
            await foreach (var line in lines)
            {
                journal.Received(user, line);
                delivered.TrySetResult();
            }
        }
        catch (OperationCanceledException) when (_closed.IsCancellationRequested)
        {
            // The page is closed.
        }
    }
}
