using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.TestJobs;

public sealed record Invoice(bool IsOrdered = false, int Finished = 0, int GivenUp = 0);

/// <param name="Failures">How many attempts throw.</param>
public sealed record Order(int Failures) : IRoomCall;

public sealed record Finish : IRoomCall;

public sealed record Hold : IRoomCall;

/// <summary>Runs one job, however often it is ordered, and counts how that has ended.</summary>
[Room("invoice")]
public sealed class InvoiceRoom : Room<Invoice>
{
    public void Handle(Order order)
    {
        if (State.IsOrdered)
            return;
        Save(State with { IsOrdered = true });
        Jobs.Start("send", order);
    }

    public void Handle(Hold hold) => Jobs.Start("hold", hold);

    public void Handle(Finish finish)
    {
        Save(State with { Finished = State.Finished + 1 });
        Jobs.Stop("send");
    }

    protected override Invoice Initial() => new();

    protected override ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel)
    {
        Save(State with { GivenUp = State.GivenUp + 1 });
        return default;
    }
}

public sealed class SendInvoice : IRoomJob<Order>
{
    public async Task RunAsync(Order input, RoomJobContext job, CancellationToken cancel)
    {
        await Task.Delay(TimeSpan.FromSeconds(1), cancel);
        if (job.Attempt <= input.Failures)
            throw new InvalidOperationException("The mail server refuses it.");
        await job.Room.CallAsync(new Finish(), cancel);
    }
}

public sealed class WaitForEver : IRoomJob<Hold>
{
    public async Task RunAsync(Hold input, RoomJobContext job, CancellationToken cancel)
    {
        var cancelled = Task.Delay(Timeout.Infinite, cancel);
        await using var printing = cancel.Register(() => Console.WriteLine("the job is cancelled"));
        Console.WriteLine("the job waits");
        await cancelled;
    }
}

public sealed record Append : IRoomCall;

public sealed record KeepLast : IRoomCall;

[Room("journal")]
public sealed class JournalRoom : Room<bool>
{
    public void Handle(Append append)
    {
        for (var entry = 0; entry < 200; entry++)
            History.Append(new string('x', 500));
    }

    public void Handle(KeepLast keep) => History.Keep(count: 1);

    protected override bool Initial() => false;
}

/// <summary>Prints <c>began NAME DUE</c> and <c>ended NAME DUE</c>.</summary>
public abstract class PrintedRun : IScheduledJob
{
    public async Task RunAsync(DateTimeOffset due, CancellationToken cancel)
    {
        Console.WriteLine($"began {GetType().Name} {due.ToUnixTimeSeconds()}");
        await Task.Delay(TimeSpan.FromMilliseconds(600), cancel);
        Console.WriteLine($"ended {GetType().Name} {due.ToUnixTimeSeconds()}");
    }
}

/// <summary>Every instance has this schedule.</summary>
public sealed class Reminders : PrintedRun;

/// <summary>Only an instance with the variable <c>BILLING</c> has this one.</summary>
public sealed class Billing : PrintedRun;

/// <summary>Runs <c>COMMAND ID [FAILURES]</c>, and replies <c>ok [RESULT]</c> or <c>failed REASON</c>.</summary>
public sealed class InvoiceHandler(IRooms rooms) : IBusinessHandler
{
    public bool NeverBlocks => true;

    public static void ConfigureServices(IServiceCollection services)
    {
        services.AddRoom<InvoiceRoom>().AddRoom<JournalRoom>().AddRoomJob<SendInvoice>().AddRoomJob<WaitForEver>();
        services.AddFleetSchedule<Reminders>("* * * * * *");
        if (Environment.GetEnvironmentVariable("BILLING") is not null)
            services.AddFleetSchedule<Billing>("* * * * * *");
        services.Configure<RoomOptions>(options =>
        {
            options.CallTimeout = TimeSpan.FromSeconds(4);
            options.IdleTimeout = TimeSpan.FromSeconds(3);
            options.MaxJobFailures = 2;
        });
    }

    public void OnMessage(IClient client, in ClientMessage message) => _ = ReplyAsync(client, message.Text.Split(' '));

    private async Task ReplyAsync(IClient client, string[] words)
    {
        try
        {
            client.Send($"ok {await RunAsync(words)}");
        }
        catch (RoomException failure)
        {
            client.Send($"failed {failure.Message}");
        }
    }

    private async Task<string> RunAsync(string[] words)
    {
        if (words is ["invoices"])
        {
            var page = await rooms.ListAsync<InvoiceRoom, Invoice>(limit: 1000);
            return string.Join(' ', page.Rooms.Select(room => $"{room.Id}:{room.State.Finished}:{room.State.GivenUp}"));
        }

        if (words is ["starve"])
        {
            for (var thread = 0; thread < 3000; thread++)
                ThreadPool.QueueUserWorkItem(_ => Thread.Sleep(Timeout.Infinite));
            return "";
        }

        var journal = rooms.Get<JournalRoom>(words[1]);
        if (words[0] == "count")
            return $"{(await journal.ReadHistoryAsync<string>(limit: 1000)).Count}";
        await (words[0] switch
        {
            "order" => rooms.Get<InvoiceRoom>(words[1]).CallAsync(new Order(int.Parse(words[2], null))),
            "hold" => rooms.Get<InvoiceRoom>(words[1]).CallAsync(new Hold()),
            "append" => journal.CallAsync(new Append()),
            "trim" => journal.CallAsync(new KeepLast()),
            "delete" => journal.DeleteAsync(),
            _ => throw new ArgumentException($"The command {words[0]} is unknown.", nameof(words)),
        });
        return "";
    }
}
