using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>
/// <c>backup import FILE [--origin NODE] [--missing-only]</c>: writes the entries of an export file to a store.
/// </summary>
internal static class ImportCommand
{
    public static Command Create(OperatorConsole console)
    {
        var options = new OperatorOptions();
        var file = new Argument<string>("FILE") { Description = "A file written by 'backup export'." };
        var origin = new Option<string?>("--origin")
        {
            Description = "Name of the store to import into. Default: the store that the file was exported from.",
            HelpName = "NODE",
            CustomParser = result => CommandTarget.Parse(result, "--origin"),
        };
        var missing = new Option<bool>("--missing-only") { Description = "Skip keys that already exist." };
        var command = new Command("import", "Import the entries of an export file into a store. It is safe to repeat.") { file, origin, missing };
        options.AddTo(command);
        command.SetAction((parsed, cancellation) => FileWork.RunAsync(console, async () =>
        {
            var (path, json) = (parsed.GetRequiredValue(file), parsed.GetValue(options.Json));

            // Verify the whole file before writing anything.
            var (header, count) = await VerifyAsync(path, cancellation);
            var name = parsed.GetValue(origin) ?? header.Origin;
            await using var managers = options.Client(parsed, console);
            WorkerConnection connection;
            try
            {
                connection = await new FleetClient(managers, options.Settings(parsed), console.Time).ConnectAsync(origin: name, cancellation: cancellation);
            }
            catch (RequestRefusedException refusal) when (refusal.Code == FailureCode.NoCapacity && parsed.GetValue(origin) is null)
            {
                console.WriteError(refusal.Message);
                console.WriteError($"The file was exported from {name}. Use --origin NODE to import it into another store.");
                return ExitCodes.Failed;
            }

            await using var data = new DataClient(connection);
            var import = new EntryImport(data, parsed.GetValue(missing), console.Time);
            try
            {
                _ = await TransferProgress.FollowAsync(console, json, $"import into the data of {name}", async progress =>
                {
                    await using var reader = await EntryFileReader.OpenAsync(path, cancellation);
                    return await import.RunAsync(reader, () => progress.Show(import.Done, count), cancellation);
                });
            }
            catch (FleetException failure)
            {
                console.WriteError(failure.Message);
                console.WriteError($"{HumanUnits.Count(import.Done)} of {CommandLines.Entries(count)} are done. You can safely run the import again; it starts from the beginning.");
                return ExitCodes.Failed;
            }

            var done = new FileTransfer(path, name, connection.Allocation.Node ?? name, import.Put) { Expired = import.Expired, Present = import.Present };
            console.WriteLine(json ? JsonLines.Of(done) : Line(done));
            return ExitCodes.Left;
        }));
        return command;
    }

    private static async Task<(EntryFileHeader Header, long Count)> VerifyAsync(string path, CancellationToken cancellation)
    {
        await using var reader = await EntryFileReader.OpenAsync(path, cancellation);
        while (await reader.ReadAsync(cancellation) is not null)
        {
        }

        return (reader.Header, reader.Count);
    }

    private static string Line(FileTransfer done) => CommandLines.Line(
        done.Node,
        $"import into the data of {done.Origin}: done, {CommandLines.Entries(done.Count)} written"
        + (done.Present > 0 ? $", {HumanUnits.Count(done.Present)} already present" : "")
        + (done.Expired > 0 ? $", {HumanUnits.Count(done.Expired)} skipped as expired" : ""),
        0);
}

/// <summary>Writes the entries of a file to a store in a pipeline, each with its remaining time to live.</summary>
internal sealed class EntryImport(DataClient data, bool isMissingOnly, TimeProvider time)
{
    private const int MaxInFlight = 500;
    private const int MaxBytesInFlight = 16 * 1024 * 1024;

    private readonly Queue<(Task<bool> Put, int Bytes)> _inFlight = new();
    private int _bytes;

    /// <summary>Entries written.</summary>
    public long Put { get; private set; }

    /// <summary>Entries skipped because their keys existed.</summary>
    public long Present { get; private set; }

    /// <summary>Entries skipped because they had expired.</summary>
    public long Expired { get; private set; }

    public long Done => Put + Present + Expired;

    /// <summary>Imports the file and returns <see cref="Done"/>. Calls <paramref name="moved"/> on progress.</summary>
    /// <remarks>After a cancellation or an error, the writes in flight may still be applied.</remarks>
    /// <exception cref="FleetException">A write failed.</exception>
    /// <exception cref="EntryFileException">The file is corrupt.</exception>
    public async Task<long> RunAsync(EntryFileReader file, Action moved, CancellationToken cancellation)
    {
        while (await file.ReadAsync(cancellation) is { } entry)
        {
            var left = entry.Expiry - time.GetUtcNow().ToUnixTimeMilliseconds();
            if (entry.Expiry > 0 && left <= 0)
            {
                Expired++;
                continue;
            }

            while (_inFlight.Count >= MaxInFlight || _bytes > MaxBytesInFlight)
                await CompleteOldestAsync(moved);
            _inFlight.Enqueue((PutAsync(entry, entry.Expiry == 0 ? null : WholeSeconds(left), cancellation), entry.Value.Length));
            _bytes += entry.Value.Length;
        }

        while (_inFlight.Count > 0)
            await CompleteOldestAsync(moved);
        return Done;
    }

    private async Task CompleteOldestAsync(Action moved)
    {
        var (put, bytes) = _inFlight.Dequeue();
        _bytes -= bytes;
        if (await put)
            Put++;
        else
            Present++;
        moved();
    }

    /// <returns>False if the key exists and was skipped.</returns>
    private async Task<bool> PutAsync(FileEntry entry, TimeSpan? lifetime, CancellationToken cancellation)
    {
        try
        {
            _ = await data.PutAsync(entry.Key, entry.Value, isMissingOnly ? EntryCondition.Absent : EntryCondition.Any, lifetime, cancellation);
            return true;
        }
        catch (DataRefusedException refusal) when (isMissingOnly && refusal.Code == DataCode.Conflict)
        {
            return false;
        }
    }

    // Round up, because the minimum lifetime is one second.
    private static TimeSpan WholeSeconds(long milliseconds) => TimeSpan.FromSeconds(Math.Min(((milliseconds - 1) / 1000) + 1, DataLimits.MaxExpirySeconds));
}
