using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Commands;

/// <summary>
/// Orders a worker's commands. They run one at a time in arrival order. A duplicate gets the earlier reply. A command is
/// refused if it is for another node or the queue is full. Times are relative to the executor's start.
/// </summary>
internal sealed record WorkerCommandQueue(CommandSettings Settings)
{
    private const int MaxLate = 16;

    private ImmutableList<QueuedCommand> Waiting { get; init; } = [];

    private QueuedCommand? Running { get; init; }

    private ImmutableSortedDictionary<long, QueuedCommand> Late { get; init; } = ImmutableSortedDictionary<long, QueuedCommand>.Empty;

    private CommandMemory Memory { get; init; } = CommandMemory.Empty;

    /// <summary>The number of the current or last execution.</summary>
    public long Run { get; private init; }

    private int WaitingCalls => Waiting.Sum(order => order.Calls.Count) + (Running is null ? 0 : Running.Calls.Count - 1);

    /// <summary>Handles a new request.</summary>
    public (WorkerCommandQueue Desk, ImmutableList<CommandEffect> Effects) Take(CommandCall call, TimeSpan now)
    {
        var request = call.Request;
        if (request.Node is { } node && node != Settings.Node)
            return (this, [Refuse(call, FailureCode.UnknownNode, $"this server is {Settings.Node}, not {node}")]);

        var queue = this with { Memory = Memory.Forget(now - Settings.RememberFor, Settings.MaxRemembered) };
        var key = CommandKey.Of(request);
        if (key is not null && queue.Memory.Find(key) is { } known)
            return queue.TakeDuplicate(call, key, known);
        if (queue.WaitingCalls >= Settings.MaxWaiting)
            return (queue, [TooMany(call)]);
        if (key is not null)
            queue = queue with { Memory = queue.Memory.Add(key, request.Command, now).Forget(now - Settings.RememberFor, Settings.MaxRemembered) };
        return (queue with { Waiting = queue.Waiting.Add(new QueuedCommand([call], now)) }).Next([], now);
    }

    /// <summary>Handles the end of an execution.</summary>
    public (WorkerCommandQueue Desk, ImmutableList<CommandEffect> Effects) Executed(long run, CommandOutcome outcome, TimeSpan now)
    {
        if (run == Run && Running is { } order)
            return (this with { Running = null }).Finish(order, CommandReplies.Of(outcome, now - order.Since), [], now);
        if (!Late.TryGetValue(run, out var late))
            return (this, []);

        // From now on, a retry gets the real outcome.
        var reply = CommandReplies.Of(outcome, now - late.Since);
        var queue = this with { Late = Late.Remove(run) };
        return (queue.Remember(late, reply), [new CommandEffect.Late(late.Calls[0], reply with { Seq = late.Calls[0].Request.Seq })]);
    }

    /// <summary>Handles the timeout of an execution.</summary>
    public (WorkerCommandQueue Desk, ImmutableList<CommandEffect> Effects) TimedOut(long run, TimeSpan now)
    {
        if (run != Run || Running is not { } order)
            return (this, []);
        var late = Late.Add(run, order);
        if (late.Count > MaxLate)
            late = late.Remove(late.Keys.First());
        var reply = Reply.Failed(
            FailureCode.Timeout,
            $"{order.Command.ToWords()} is not done after {Seconds(Settings.Limit)} s; it continues, and the next report will have its result");
        return (this with { Running = null, Late = late }).Finish(order, reply, [], now);
    }

    private static CommandEffect.Answer Refuse(CommandCall call, string code, string reason) =>
        new(call, Reply.Failed(code, reason) with { Seq = call.Request.Seq });

    private static string Seconds(TimeSpan time) => time.TotalSeconds.ToString("0.#", CultureInfo.InvariantCulture);

    private CommandEffect.Answer TooMany(CommandCall call) =>
        Refuse(call, FailureCode.NoCapacity, $"{Settings.MaxWaiting} commands are already queued on this server; try again later");

    private (WorkerCommandQueue Desk, ImmutableList<CommandEffect> Effects) TakeDuplicate(CommandCall call, CommandKey key, CommandMemory.Entry known)
    {
        if (known.Command != call.Request.Command)
        {
            var reason = $"seq {key.Seq} was used for {known.Command.ToWords()}; a new command needs a seq of its own";
            return (this, [Refuse(call, FailureCode.BadRequest, reason)]);
        }

        if (known.Reply is { } reply)
            return (this, [new CommandEffect.Answer(call, reply with { Seq = call.Request.Seq }, Repeated: true)]);
        if (WaitingCalls >= Settings.MaxWaiting)
            return (this, [TooMany(call)]);

        // The original is still pending, so both calls get the same reply.
        if (Running is { } running && running.Key == key)
            return (this with { Running = running with { Calls = running.Calls.Add(call) } }, []);
        var index = Waiting.FindIndex(order => order.Key == key);
        var order = Waiting[index];
        return (this with { Waiting = Waiting.SetItem(index, order with { Calls = order.Calls.Add(call) }) }, []);
    }

    private (WorkerCommandQueue Desk, ImmutableList<CommandEffect> Effects) Finish(
        QueuedCommand order, Reply reply, ImmutableList<CommandEffect> effects, TimeSpan now) =>
        Remember(order, reply).Next(
            effects.AddRange(order.Calls.Select((call, index) =>
                new CommandEffect.Answer(call, reply with { Seq = call.Request.Seq }, Repeated: index > 0))),
            now);

    private WorkerCommandQueue Remember(QueuedCommand order, Reply reply) =>
        order.Key is { } key ? this with { Memory = Memory.Answered(key, reply) } : this;

    private (WorkerCommandQueue Desk, ImmutableList<CommandEffect> Effects) Next(ImmutableList<CommandEffect> effects, TimeSpan now)
    {
        if (Running is not null || Waiting.IsEmpty)
            return (this, effects);
        var order = Waiting[0];
        var queue = this with { Waiting = Waiting.RemoveAt(0) };
        if (now - order.Since > Settings.Limit)
        {
            var reason = $"{order.Command.ToWords()} waited {Seconds(now - order.Since)} s for commands before it and was not executed";
            return queue.Finish(order, Reply.Failed(FailureCode.Timeout, reason), effects, now);
        }

        queue = queue with { Running = order with { Since = now }, Run = Run + 1 };
        return (queue, effects.Add(new CommandEffect.Begin(queue.Run, order.Calls[0].Request)));
    }
}

/// <summary>Identifies duplicates of a command. It includes the sender, because managers may use the same numbers.</summary>
internal sealed record CommandKey(string Seq, string? By)
{
    /// <summary>Returns null for a request that is read-only or has no <c>seq</c>. Such a request runs every time.</summary>
    public static CommandKey? Of(CommandRequest request) =>
        request.Seq is { } seq && request.Command is not ServerCommand.ListClients ? new CommandKey(seq, request.By) : null;
}

/// <summary>The newest commands and their replies.</summary>
internal sealed record CommandMemory
{
    /// <summary>A command, its reply without <c>seq</c> (null while pending), and its arrival time.</summary>
    internal sealed record Entry(ServerCommand Command, Reply? Reply, TimeSpan At);

    private ImmutableDictionary<CommandKey, Entry> Entries { get; init; } = ImmutableDictionary<CommandKey, Entry>.Empty;

    private ImmutableQueue<CommandKey> Order { get; init; } = [];

    public static CommandMemory Empty { get; } = new();

    public int Count => Entries.Count;

    public Entry? Find(CommandKey key) => Entries.GetValueOrDefault(key);

    /// <summary>Adds a command. Its key must be unused.</summary>
    public CommandMemory Add(CommandKey key, ServerCommand command, TimeSpan now) =>
        this with { Entries = Entries.Add(key, new Entry(command, null, now)), Order = Order.Enqueue(key) };

    /// <summary>Sets or replaces a command's reply. Does nothing if the command has been evicted.</summary>
    public CommandMemory Answered(CommandKey key, Reply reply) =>
        Entries.TryGetValue(key, out var entry) ? this with { Entries = Entries.SetItem(key, entry with { Reply = reply }) } : this;

    /// <summary>
    /// Evicts commands older than <paramref name="before"/>, and keeps at most the newest <paramref name="max"/>.
    /// </summary>
    public CommandMemory Forget(TimeSpan before, int max)
    {
        var left = this;
        while (!left.Order.IsEmpty && (left.Entries[left.Order.Peek()].At < before || left.Count > max))
            left = new CommandMemory { Entries = left.Entries.Remove(left.Order.Peek()), Order = left.Order.Dequeue() };
        return left;
    }
}

/// <summary>A command that waits or is being executed.</summary>
/// <param name="Calls">The original call and its duplicates.</param>
/// <param name="Since">The arrival time, or the start time once it runs.</param>
internal sealed record QueuedCommand(ImmutableList<CommandCall> Calls, TimeSpan Since)
{
    public ServerCommand Command => Calls[0].Request.Command;

    public CommandKey? Key => CommandKey.Of(Calls[0].Request);
}
