using System.Text.RegularExpressions;
using ClusterActors.FormatWriter;
using ClusterActors.FormatWriter.Contents;
using ClusterActors.Protocol.Data;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.ReleasedFormats;

/// <summary>Checks that a node has each <see cref="Content"/> of a release, continues its work, and can change it.</summary>
internal sealed class StoredContent(RestoredNode node, ReleasedData data)
{
    private static readonly Dictionary<string, string> Expected = Entries.BeforeStop.Concat(Entries.BeforeCrash)
        .GroupBy(write => write.Key, (_, writes) => writes.Last())
        .Where(write => write.Value is not null && write.Key != Entries.Expired)
        .ToDictionary(write => write.Key, write => Convert.ToHexString(write.Value!));

    private IRooms Rooms => node.Rooms;

    public async Task CheckLocalStoreAsync()
    {
        await using var client = await LocalEntries.ConnectAsync(node.ClusterPort);
        Dictionary<string, string> found = [];
        foreach (var key in (await client.ListAsync(Entries.Prefix)).Keys)
            found[key] = Convert.ToHexString((await client.GetAsync(key))!.Value.Span);
        Assert.Equal(Expected, found);

        var old = (await client.GetAsync("entry/text"))!.Version;
        Assert.NotEqual(old, (await client.PutAsync("entry/text", "changed", EntryCondition.Of(old))).Version);
    }

    public async Task CheckFleetStoreAsync()
    {
        var found = await node.Store.ListAsync(Entries.Prefix).ToDictionaryAsync();
        Assert.Equal(Expected, found.ToDictionary(entry => entry.Key, entry => Convert.ToHexString(entry.Value.Value.Span)));
        Assert.Equal(["entry/expiring"], found.Where(entry => entry.Value.ExpiresAt != 0).Select(entry => entry.Key));

        var old = found["entry/text"].Version;
        Assert.NotNull(await node.Store.TryPutAsync("entry/text", "changed", old));
        Assert.Null(await node.Store.TryPutAsync("entry/text", "stale", old));
        Assert.Equal(43, await node.Store.AddAsync("counter"));
    }

    /// <summary>Each check of work waits for its effect first, because a call would start a room that the index must wake.</summary>
    public async Task CheckRoomsAsync()
    {
        await CheckAlarmsAsync();
        await CheckStatesAsync();
        if (!data.IsAtLeast("0.8"))
            return;
        await CheckOneWayCallsAsync();
        if (!data.IsAtLeast("0.9"))
            return;
        await CheckJobAndScheduleAsync();
        await CheckHistoryAsync("whole", first: 1, last: 150);
        await CheckHistoryAsync("trimmed", first: 101, last: 200);
        if (!data.IsAtLeast("0.10"))
            return;
        await node.Effects.WaitForAsync("row lamp 1999");
        await CheckKeysAsync();
        await CheckEditsAsync();
        await CheckAccessAsync();
        await CheckStoppedWorkAsync();
        if (data.IsAtLeast("0.12"))
            Assert.Equal((2, 1), (await Aliases.ChargeAsync(Rooms, "new"), await Aliases.ChargeAsync(Rooms, "stored")));
        if (data.IsAtLeast("0.17"))
            await CheckIncidentsAsync();
    }

    /// <summary>Reads a history, and then appends enough for another segment.</summary>
    public async Task CheckHistoryAsync(string id, int first, int last)
    {
        var chat = Rooms.Get<ChatRoom>(id);
        Assert.Equal(Lines(first, last), await ReadAsync(chat, last - first + 1));

        await chat.CallAsync(new Append(70));
        Assert.Equal(Lines(last - 29, last + 70), await ReadAsync(chat, 100));
    }

    private static Dictionary<long, Line> Lines(int first, int last) =>
        Enumerable.Range(first, last - first + 1).ToDictionary(number => (long)number, number => Line.Of(number));

    private static async Task<Dictionary<long, Line>> ReadAsync(IRoomRef room, int count) =>
        (await room.ReadHistoryAsync<Line>(limit: count)).ToDictionary(entry => entry.Number, entry => entry.Value);

    private async Task CheckAlarmsAsync()
    {
        await node.Effects.WaitForAsync("alarm far/due");
        await node.Effects.WaitForAsync("alarm near/due");

        var tomorrow = node.Clock.Written.AddDays(1);
        var due = await Rooms.Get<ReminderRoom>("far").CallAsync(new GetDue("tomorrow"));
        Assert.InRange(due.GetValueOrDefault(), tomorrow.AddMinutes(-10), tomorrow);
    }

    private async Task CheckStatesAsync()
    {
        await CheckAsync("ann", 10.75m, "first", "second");
        await CheckAsync(Accounts.OddId, 7, Accounts.OddNote);
        await CheckAsync("deleted", 0);

        async Task CheckAsync(string id, decimal balance, params string[] notes)
        {
            var account = await Rooms.Get<AccountRoom>(id).CallAsync(new Deposit(1, "today"));
            Assert.Equal(balance + 1, account.Balance);
            Assert.Equal([.. notes, "today"], account.Notes);
        }
    }

    private async Task CheckOneWayCallsAsync()
    {
        await node.Effects.WaitForAsync("letter second");
        await Rooms.Get<MailboxRoom>("sender").CallAsync(new Post("third"));

        await HoldsAsync("first second third", async () => string.Join(' ', await Rooms.Get<MailboxRoom>("receiver").CallAsync(new GetLetters())));
    }

    private async Task CheckJobAndScheduleAsync()
    {
        await node.Effects.WaitForAsync("job orders");
        await HoldsAsync("orders, restarted", () => Rooms.Get<ExportRoom>("running").CallAsync(new GetResult()));

        // A schedule that this node has created would first run in 50 minutes.
        await node.Effects.WaitForAsync($"schedule {node.Clock.LastHour.ToUnixTimeSeconds()}");
    }

    private async Task CheckKeysAsync()
    {
        // All keys but the last are repeats.
        var numbers = Enumerable.Range(1, Keys.Count + 1).ToArray();
        Assert.Equal(numbers, await Task.WhenAll(numbers.Select(number => Keys.DrawAsync(Rooms, number))));

        var reused = await Assert.ThrowsAsync<RoomException>(() => Rooms.Get<TicketRoom>("queue").As("ann").CallOnceAsync(new Draw("other"), "key-1"));
        Assert.Equal("key-reused", reused.Code);
    }

    private async Task CheckEditsAsync()
    {
        var forum = Rooms.Get<ForumRoom>("edited");
        await forum.CallAsync(new Edit(Replaced: 5, Erased: 6));

        var expected = Lines(1, 70);
        foreach (var replaced in (long[])[3, 5, 68])
        {
            expected[replaced] = new Line("replaced");
            expected.Remove(replaced + 1);
        }

        Assert.Equal(expected, await ReadAsync(forum, 70));
    }

    private async Task CheckAccessAsync()
    {
        var club = Rooms.Get<ClubRoom>("chess");
        var refusal = await Assert.ThrowsAsync<RoomException>(() => club.As("bob").CallAsync(new Admit("bob")));

        Assert.Equal("forbidden", refusal.Code);
        Assert.Equal(["ann", "cleo"], await club.As("ann").CallAsync(new Admit("cleo")));
    }

    private async Task CheckIncidentsAsync()
    {
        // The alarm's retry gets the first reply, and does not charge again.
        await node.Effects.WaitForAsync("fees 1");
        Assert.Equal(["fee", "today"], (await Rooms.Get<AccountRoom>("fees").CallAsync(new Deposit(1, "today"))).Notes);

        var incident = Rooms.Get<IncidentRoom>("outage");
        var opened = await incident.ReadHistoryAsync<Opened>(limit: 2 * Incidents.Count);
        Assert.Equal(Enumerable.Repeat(new Opened("opened", Severity.High), Incidents.Count), opened.Select(entry => entry.Value));
        Assert.Equal(Severity.High, await incident.CallAsync(new Escalate(Severity.Low)));
    }

    private async Task CheckStoppedWorkAsync()
    {
        var list = "";
        await Eventually.HoldsAsync(
            async () => (list = await node.CommandAsync("jobs")).Contains("The card was declined.", StringComparison.Ordinal)
                && Regex.IsMatch(list, @"schedule Billing: .*\n +paused"),
            () => $"the job is set aside, and the schedule is paused:\n{list}");
        Assert.False(node.Effects.Has("charge 500"));

        await node.CommandAsync("jobs", "retry", "invoice", "1042", "--all");
        await node.Effects.WaitForAsync("charge 500");
    }

    private static async Task HoldsAsync(string expected, Func<Task<string>> read)
    {
        var last = "";
        await Eventually.HoldsAsync(async () => (last = await read()) == expected, () => $"expected '{expected}', still '{last}'");
    }
}
