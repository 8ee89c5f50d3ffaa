using System.Diagnostics;
using System.Globalization;
using ClusterActors.FormatWriter;

// One of the two runs of the script "write". The first stops gracefully, so the stores write their tables.
// The second is killed, which leaves records in the logs and work in flight.
if (args is not [("first" or "second") and var run, .. { Length: <= 1 } database])
{
    await Console.Error.WriteLineAsync("Usage: first|second [CONNECTION-STRING]. Run the script \"write\" instead of this program.");
    return 2;
}

var node = await WritingNode.StartAsync(database.SingleOrDefault());
foreach (var content in Content.All)
    await (run == "first" ? content.WriteBeforeStopAsync(node) : content.WriteBeforeCrashAsync(node));

// The API does not report when segments and index entries have been stored. The tests check that they have.
await Task.Delay(TimeSpan.FromSeconds(3));
if (run == "first")
{
    await node.StopAsync();
    return 0;
}

if (node.Database is null)
    await WritingNode.ExportAsync("backup");
await File.WriteAllTextAsync("written", TimeProvider.System.GetUtcNow().ToString("O", CultureInfo.InvariantCulture));
Process.GetCurrentProcess().Kill();
return 1;
