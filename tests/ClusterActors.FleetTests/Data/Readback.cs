using System.Diagnostics;
using ClusterActors.Protocol.Data;

namespace ClusterActors.FleetTests.Data;

/// <summary>Another client that reads everything back which was ever asked for. A server that cannot serve at a moment is asked again.</summary>
public static class Readback
{
    private const int Page = 500;

    /// <summary>Reads every key of the history and every key of the store, and fails with all that is wrong in the whole history.</summary>
    /// <param name="place">Where; nobody writes meanwhile.</param>
    /// <param name="history">Takes what is read.</param>
    /// <param name="name">Of the client in the history.</param>
    /// <param name="context">How to repeat what is wrong: the seed.</param>
    public static async Task AssertAsync(DataPlace place, History history, string name, string context)
    {
        await using var client = await DataClient.ConnectAsync(place);
        var listed = await ListAsync(client);
        var reader = new RecordedClient(client, name, history);
        var read = await Task.WhenAll(history.Deeds.Select(deed => deed.Key).Union(listed).Distinct().Select(key => ReadAsync(reader, key)));

        List<string> faults = [.. HistoryCheck.Run(history.Deeds)];
        faults.AddRange(read.Where(deed => deed.End is not (DeedEnd.Done or DeedEnd.Missing)).Select(deed => $"not read: {deed}"));
        faults.AddRange(read.Where(deed => deed.End == DeedEnd.Done).Select(deed => deed.Key).Except(listed).Select(key => $"{key} is there and is not listed"));
        faults.AddRange(listed.Except(read.Where(deed => deed.End == DeedEnd.Done).Select(deed => deed.Key)).Select(key => $"{key} is listed and is not there"));
        Assert.True(faults.Count == 0, $"{context}: {faults.Count} faults in {history.Deeds.Count} requests\n{string.Join('\n', faults.Take(10))}");
    }

    private static async Task<Deed> ReadAsync(RecordedClient reader, string key)
    {
        var watch = Stopwatch.StartNew();
        while (true)
        {
            var deed = await reader.GetAsync(key);
            if (deed.End != DeedEnd.Refused || watch.Elapsed > Eventually.Limit)
                return deed;
            await Task.Delay(20);
        }
    }

    private static async Task<List<string>> ListAsync(DataClient client)
    {
        var keys = new List<string>();
        while (true)
        {
            DataReply? page = null;
            await Eventually.HoldsAsync(
                async () => (page = await client.ListAsync("", keys.LastOrDefault() ?? "", Page)).IsOk,
                () => $"keys are listed, and not refused: {page?.Msg}");
            keys.AddRange(page!.Keys);
            if (!page.More)
                return keys;
        }
    }
}
