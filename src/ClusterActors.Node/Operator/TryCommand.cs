using System.CommandLine;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Node.Run;

namespace ClusterActors.Node.Operator;

/// <summary><c>try [LINE]</c>: connects to the fleet as a client, sends one message and prints the reply.</summary>
internal static class TryCommand
{
    public static Command Create(OperatorConsole console)
    {
        var request = new RequestOptions();
        var line = new Argument<string>("LINE")
        {
            Description = "Text to send. The default asks the built-in handler 'store' or 'data' for a few keys.",
            DefaultValueFactory = _ => "op=list&limit=3",
        };
        var token = new Option<string>("--token") { Description = "Token to authenticate with, if the worker requires one (tokens.keys).", HelpName = "TOKEN" };
        token.Validators.Add(result =>
        {
            if (result.Tokens.Any(given => given.Value.Length == 0 || given.Value.Any(letter => letter is <= ' ' or >= (char)0x7f)))
                result.AddError("--token must be ASCII without spaces. Pass the token exactly as it was issued.");
        });
        var command = new Command("try", "Connect as a client, send one message and print the reply.") { line, token };
        _ = command.Runs(console, async call =>
        {
            var settings = call.Settings;
            if (call.Get(token) is { } proof)
                settings = settings with { Token = _ => ValueTask.FromResult(proof) };
            var trial = new WorkerTrial(new FleetClient(call.Client, settings, console.Time), settings.Timeout, console.Time);
            var (count, json) = (call.Get(request.Count), call.IsJson);
            var done = new List<WorkerTry>();
            try
            {
                for (var i = 0; i < count && (i == 0 || console.IsRead()); i++)
                {
                    done.Add(await trial.RunAsync(call.Get(request.Key), call.Get(request.Origin), call.Get(line)!, call.Cancellation));
                    if (json)
                        console.WriteLine(JsonLines.Of(done[^1]));
                }
            }
            finally
            {
                if (!json && done.Count > 0)
                    Show(done, count, console);
            }

            return ExitCodes.Success;
        });
        request.AddTo(command);
        return command;
    }

    private static void Show(List<WorkerTry> done, int asked, OperatorConsole console)
    {
        if (asked == 1)
        {
            console.WriteLine(AllocateCommand.Line(done[0].Allocation));
            console.WriteLine($"> {done[0].Sent}");
            console.WriteLine($"< {done[0].Received}   ({Milliseconds(done[0].Took)})");
            return;
        }

        Tally.Write(console, "requests", done.Select(tried => tried.Worker));
        var order = done.Select(tried => tried.Took).Order().ToList();
        console.WriteLine($"round trip: median {Milliseconds(order[order.Count / 2])}, max {Milliseconds(order[^1])}");
    }

    private static string Milliseconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0.0} ms");
}

/// <summary>Sends one message as a client and waits up to <paramref name="timeout"/> for the reply.</summary>
internal sealed class WorkerTrial(FleetClient fleet, TimeSpan timeout, TimeProvider time)
{
    private const int MaxGreetings = 10;

    // Measured on the real clock, because it waits for another machine.
    private static readonly TimeSpan Silence = TimeSpan.FromMilliseconds(150);

    private readonly Dictionary<ServerAddress, int> _greetings = [];

    /// <summary>Connects to an allocated worker, sends the text and waits for the reply. Skips the worker's greetings.</summary>
    /// <exception cref="FleetException">The manager, the worker or the connection failed, or the reply timed out.</exception>
    public async Task<WorkerTry> RunAsync(string? key, string? origin, string line, CancellationToken cancellation)
    {
        await using var worker = await fleet.ConnectAsync(key, origin, cancellation);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var next = worker.ReceiveAsync(end.Token);
        try
        {
            next = await SkipGreetingsAsync(worker, next, end.Token);
            using var limit = new CancellationTokenSource(timeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
            var start = time.GetTimestamp();
            await worker.SendAsync(line, either.Token);
            var answer = await next.WaitAsync(either.Token);
            var received = answer.IsText
                ? answer.Text
                : string.Create(CultureInfo.InvariantCulture, $"({answer.Payload.Length} bytes of binary)");
            return new WorkerTry(worker.Allocation, line, received, time.GetElapsedTime(start));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new WorkerUnreachableException(
                worker.Allocation.Worker,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"accepted the message but did not reply within {timeout.TotalSeconds:0.##} s (its handler may not reply to this message)"));
        }
        finally
        {
            await end.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Skips the messages that a worker sends on connect. The first call counts them, so that later calls need not wait.
    /// </summary>
    /// <returns>The pending receive of the next message.</returns>
    private async Task<Task<WorkerMessage>> SkipGreetingsAsync(WorkerConnection worker, Task<WorkerMessage> next, CancellationToken cancellation)
    {
        var passed = 0;
        var address = worker.Allocation.Worker;
        var max = _greetings.GetValueOrDefault(address, MaxGreetings);
        while (passed < max && await Task.WhenAny(next, Task.Delay(Silence, cancellation)) == next && next.IsCompletedSuccessfully)
        {
            passed++;
            next = worker.ReceiveAsync(cancellation);
        }

        _greetings.TryAdd(address, passed);
        return next;
    }
}

/// <summary>The result of one <c>try</c>. <paramref name="Took"/> is the round-trip time.</summary>
internal sealed record WorkerTry(WorkerAllocation Allocation, string Sent, string Received, TimeSpan Took)
{
    /// <summary>The worker's node id, or its address if the manager returned no id.</summary>
    public string Worker => Allocation.Node ?? Allocation.Worker.ToString();
}
