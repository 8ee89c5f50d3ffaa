using System.Globalization;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// Copies entries to another worker page by page, and verifies each page. It has no state between commands: the caller
/// passes the position, so a command can be retried after any failure. Runs on a dedicated thread, which it blocks.
/// </summary>
internal sealed class EntryTransfer(IDataStore store, TimeProvider time, IActorRef exchange)
{
    private sealed class PageWaiter : IExchangeWaiter, IDisposable
    {
        private readonly ManualResetEventSlim _replied = new();
        private ExchangeReply? _reply;

        public ExchangeReply Wait()
        {
            _replied.Wait();
            return Volatile.Read(ref _reply)!;
        }

        public void OnReply(ExchangeReply reply)
        {
            Volatile.Write(ref _reply, reply);
            _replied.Set();
        }

        public void Dispose() => _replied.Dispose();
    }

    private sealed record Page(IReadOnlyList<PageEntry> Entries, IReadOnlyList<string> Missing, string Last, bool HasMore);

    private const int PageBytes = 256 * 1024;

    // Each command is short, so that its reply is on time and the caller sees progress.
    private static readonly TimeSpan OrderTime = TimeSpan.FromSeconds(1);

    /// <summary>Transfers entries for about a second.</summary>
    /// <returns>
    /// On success: the position before and after, <c>entries</c> (the number transferred and verified), <c>more</c> (0 or 1),
    /// <c>all</c> in the first reply, and <c>missing</c> if some of the named keys do not exist.
    /// </returns>
    public CommandOutcome Send(ServerCommand.SendEntries order)
    {
        try
        {
            return SendPages(order);
        }
        catch (DataUnavailableException unavailable)
        {
            return new CommandOutcome.Refused(FailureCode.Refused, $"the entries cannot be read, {unavailable.Message}");
        }
    }

    private CommandOutcome SendPages(ServerCommand.SendEntries order)
    {
        var began = time.GetTimestamp();
        int? all = order.Position.Length == 0 ? Count(order.Which, began) : null;
        began = time.GetTimestamp();
        var (position, sent, more) = (order.Position, 0, true);
        var missing = new List<string>();
        while (more && time.GetElapsedTime(began) < OrderTime)
        {
            var page = Read(order.Which, position);
            if (page.Entries.Count > 0 && SendPage(order.To, page.Entries) is { } failed)
            {
                // Report the progress so far. The next command resumes after it and reports the failure.
                if (sent == 0)
                    return failed;
                break;
            }

            sent += page.Entries.Count;
            missing.AddRange(page.Missing);
            (position, more) = (page.Last, page.HasMore);
        }

        List<Parameter> values = [new("entries", Format(sent)), new("more", more ? "1" : "0")];
        if (all is { } count)
            values.Add(new Parameter("all", Format(count)));
        if (order.Which is EntrySelection.ByKeys && missing.Count > 0)
            values.Add(new Parameter("missing", KeyList.Create(missing).Text));
        return new CommandOutcome.Done(order.Position, position) { Values = values };
    }

    private static string Format(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static int SecondsLeft(long expiresAt, long now) =>
        expiresAt == 0 ? 0 : (int)Math.Clamp((expiresAt - now + 999) / 1000, 1, DataLimits.MaxExpirySeconds);

    private IReadOnlyList<string> KeysAfter(string position, EntrySelection which) => which switch
    {
        EntrySelection.ByPrefix(var prefix) => store.Keys(prefix, position),
        EntrySelection.ByKeys(var keys) => keys.Behind(position),
    };

    /// <summary>Counts the selected entries; <see langword="null"/> if counting takes too long.</summary>
    private int? Count(EntrySelection which, long began)
    {
        var (count, position) = (0, "");
        while (time.GetElapsedTime(began) < OrderTime)
        {
            var keys = KeysAfter(position, which);
            count += keys.Count;
            if (keys.Count == 0)
                return count;
            position = keys[^1];
        }

        return null;
    }

    private Page Read(EntrySelection which, string position)
    {
        var entries = new List<PageEntry>();
        var missing = new List<string>();
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var bytes = 0;
        var keys = KeysAfter(position, which);
        foreach (var name in keys)
        {
            var key = Encoding.UTF8.GetBytes(name);
            var read = store.Get(key);
            if (read.Refusal is { } refusal)
                throw new DataUnavailableException(refusal);
            if (read.Entry is { } entry)
            {
                // One that does not fit begins the next page.
                var size = EntryPage.HeadBytes + key.Length + entry.Value.Length;
                if (bytes > 0 && bytes + size > PageBytes)
                    return new Page(entries, missing, position, HasMore: true);
                bytes += size;
                entries.Add(new PageEntry(key, entry.Value, SecondsLeft(entry.ExpiresAt, now)));
            }
            else
            {
                missing.Add(name);
            }

            position = name;
        }

        return new Page(entries, missing, position, HasMore: keys.Count > 0);
    }

    private CommandOutcome.Refused? SendPage(string to, IReadOnlyList<PageEntry> entries)
    {
        using var waiter = new PageWaiter();
        var page = new ExchangeMessage(MessageKind.Binary, EntryPage.Write(entries));
        exchange.Tell(new ExchangeCommands.Send(to, page, ExchangeUse.Entries, ExchangeCommandRunner.ReplyTimeout, waiter), ActorRefs.NoSender);
        var reply = waiter.Wait();
        if (!reply.IsAnswered)
            return new CommandOutcome.Refused(reply.Code!, reply.Reason!);
        var expected = $"{Format(entries.Count)} {EntryPage.Checksum(entries)}";
        return reply.Text == expected
            ? null
            : new CommandOutcome.Refused(
                FailureCode.Conflict, $"{to} has other entries than were sent: they are being modified there; repeat the command to resume");
    }
}

/// <summary>
/// Imports pages of entries from another worker (PROTOCOL.md section 4.11). It waits for the writes and reads the entries
/// back, so that the reply reflects what is stored. Importing a page is idempotent.
/// </summary>
internal sealed class EntryPageImporter(IDataStore store, ILoggingAdapter log)
{
    private sealed class Writes(int count) : IDataWaiter, IDisposable
    {
        private readonly CountdownEvent _left = new(count);
        private DataRefusal? _refusal;

        public DataRefusal? Wait()
        {
            _left.Wait();
            return Volatile.Read(ref _refusal);
        }

        public void Told(in DataOutcome outcome)
        {
            if (outcome.Refusal is { } refusal)
                Interlocked.CompareExchange(ref _refusal, refusal, null);
            _left.Signal();
        }

        public void Dispose() => _left.Dispose();
    }

    /// <summary>Imports a page.</summary>
    /// <returns>The number of stored entries, a space and their <see cref="EntryPage.Checksum"/>; or an error.</returns>
    public ExchangeReply Adopt(string from, ReadOnlyMemory<byte> page)
    {
        var entries = EntryPage.Read(page, out var reason);
        if (reason is not null)
            return ExchangeReply.Failed(FailureCode.BadRequest, $"the page of entries is malformed: {reason}");
        if (entries.IsEmpty)
            return Answer([]);
        var overwritten = log.IsInfoEnabled ? entries.Count(entry => store.Get(entry.Key.Span).Entry is not null) : 0;
        using var writes = new Writes(entries.Length);
        foreach (var (key, value, seconds) in entries)
        {
            var lifetime = seconds == 0 ? (TimeSpan?)null : TimeSpan.FromSeconds(seconds);
            store.Write(new DataWrite(DataWriteKind.Put, key, value, EntryCondition.Any, lifetime), writes);
        }

        if (writes.Wait() is { } refused)
            return ExchangeReply.Refuse($"the entries were not written, {refused.Code}: {refused.Msg}");
        log.Info("Received entries from {Node}: {New} new, {Overwritten} overwritten", from, entries.Length - overwritten, overwritten);
        var present = new List<PageEntry>(entries.Length);
        foreach (var (key, _, _) in entries)
        {
            var read = store.Get(key.Span);
            if (read.Refusal is { } refusal)
                return ExchangeReply.Refuse($"the entries cannot be read, {refusal.Code}: {refusal.Msg}");
            if (read.Entry is { } entry)
                present.Add(new PageEntry(key, entry.Value, 0));
        }

        return Answer(present);
    }

    private static ExchangeReply Answer(List<PageEntry> entries) =>
        ExchangeReply.FromString(string.Create(CultureInfo.InvariantCulture, $"{entries.Count} {EntryPage.Checksum(entries)}"));
}
