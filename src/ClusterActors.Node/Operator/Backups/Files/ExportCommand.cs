using System.CommandLine;
using System.Text.Json;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary><c>backup export FILE [--origin NODE]</c>: writes the data of the whole fleet, or one local store, to a file.</summary>
internal static class ExportCommand
{
    public static Command Create(OperatorConsole console)
    {
        var wait = TransferFleet.WaitOption();
        var file = new Argument<string>("FILE")
        {
            Description = "The file to write. It must not exist. It is named FILE.part until it is complete, and only your user can read it.",
        };
        var origin = new Option<string?>("--origin")
        {
            Description = "Export only this local store. Its name is the node id of its original worker, as shown by 'backup status'.",
            HelpName = "NODE",
            CustomParser = result => CommandTarget.Parse(result, "--origin"),
        };
        var skip = new Option<string[]>("--skip")
        {
            Description = "Leave out a local store, or a partition such as fleet/7. Repeat the option for several. The file records this, and "
                + "does not count as the fleet's last backup.",
            HelpName = "STORE",
        };
        var command = new Command("export", "Back up the fleet store and all local stores to a file, or one local store. All data stays online.")
        {
            file, origin, skip, wait,
        };
        command.Validators.Add(result =>
        {
            if (result.GetResult(file) is { Tokens: [{ Value: "" }] })
                result.AddError("FILE must not be empty.");
            if (result.GetResult(origin) is not { Tokens: [var name] })
                return;
            if (FleetPartitions.NumberOf(name.Value) is not null)
                result.AddError($"{name.Value} is a partition. Omit --origin to export the fleet store.");
            else if (result.GetResult(skip) is { Implicit: false } || result.GetResult(wait) is { Implicit: false })
                result.AddError("--skip and --wait apply to a backup of the whole fleet. Omit them or --origin.");
        });
        return command.Runs(console, call => TransferErrors.RunAsync(console, async () =>
        {
            var (path, json) = (call.Get(file)!, call.IsJson);
            EntryFileWriter.CheckFree(path);
            var fleet = new TransferFleet(call.Client, call.Settings, console, TimeSpan.FromSeconds(call.Get(wait)));
            return call.Get(origin) is { } name
                ? await ExportStoreAsync(fleet, path, name, json, call.Cancellation)
                : await ExportFleetAsync(fleet, path, call.Get(skip) ?? [], json, call.Cancellation);
        }));
    }

    private static async Task<int> ExportStoreAsync(TransferFleet fleet, string path, string name, bool json, CancellationToken cancellation)
    {
        var console = fleet.Console;
        var primary = PrimaryOf(await fleet.Managers.ViewAsync(cancellation), name);
        var address = new ServerAddress(primary.Ip, primary.ClustersPort);
        await using var reader = await OriginReader.OpenAsync(address, name, console.By, fleet.Settings, console.Time, cancellation);
        var done = await TransferProgress.FollowAsync(console, json, $"export of {name}", async progress =>
        {
            await using var file = EntryFileWriter.Create(path);
            var header = await FleetExport.CopyAsync(
                reader, file, name, console.Time.GetUtcNow(), () => progress.ShowAmount(() => $"{HumanUnits.Bytes(file.Length)} written"), cancellation);
            await file.EndStoreAsync(cancellation);
            await file.CompleteAsync(cancellation);
            return new FileTransfer(path, name, primary.Node, file.Count) { Point = header.Point };
        });
        console.WriteLine(json ? JsonLines.Of(done) : CommandLines.Line(done.Node, $"export of {name}: done, {CommandLines.Entries(done.Count)} in {path}", 0));
        return ExitCodes.Success;
    }

    private static ServerView PrimaryOf(ViewReply view, string name)
    {
        var data = FleetData.Of(view).FirstOrDefault(data => data.Origin == name)
            ?? throw new TransferException($"Manager {view.Manager} knows of no store named {name}. See 'clusteractors backup status'.");
        return view.Nodes.FirstOrDefault(server => server.Node == data.Owner) is
        {
            ClustersPort: > 0,
            State: not (ServerState.Unreachable or ServerState.Gone),
        } primary
            ? primary
            : throw new TransferException($"The data of {name} cannot be read now: {data.Why ?? $"the cluster port of {data.Owner} is not known"}.");
    }

    private static async Task<int> ExportFleetAsync(TransferFleet fleet, string path, string[] skip, bool json, CancellationToken cancellation)
    {
        var console = fleet.Console;
        var backup = await TransferProgress.FollowAsync(
            console, json, "export of the fleet", progress => new FleetExport(fleet, path, skip, progress.ShowAmount).RunAsync(cancellation));
        var warning = await RecordAsync(fleet, backup, cancellation);
        foreach (var line in json ? [ToJson(backup, isRecorded: warning is null)] : Describe(backup))
            console.WriteLine(line);
        if (warning is not null)
            console.WriteError(warning);
        return ExitCodes.Success;
    }

    /// <summary>Records a complete backup at the leader. Returns a warning if the backup was not recorded.</summary>
    private static async Task<string?> RecordAsync(TransferFleet fleet, FleetBackup backup, CancellationToken cancellation)
    {
        if (backup.Skipped.Count > 0)
            return $"The file lacks {string.Join(", ", backup.Skipped)}, so it does not count as the fleet's last backup.";
        try
        {
            await fleet.Managers.RecordBackupAsync(fleet.Console.By, cancellation);
            return null;
        }
        catch (FleetException failure)
        {
            return $"The file is complete, but the leader did not record the backup, so the age of the last backup is unchanged. {failure.Message}";
        }
    }

    private static IEnumerable<string> Describe(FleetBackup backup)
    {
        var stores = backup.Stores.ToLookup(store => FleetPartitions.NumberOf(store.Origin) is not null);
        yield return backup.Header.Partitions == 0
            ? "fleet store: not in use"
            : $"fleet store: {CommandLines.Entries(stores[true].Sum(store => store.Count))} in {CommandLines.Counted(stores[true].Count(), "partition")}";
        foreach (var store in stores[false])
            yield return $"local store {store.Origin}: {CommandLines.Entries(store.Count)}";
        yield return $"export of the fleet: done, {CommandLines.Entries(backup.Count)} in {backup.File}";
        var hasPartitions = stores[true].Any();
        if (hasPartitions)
            yield return $"The fleet store is a snapshot of one moment, with all writes acknowledged before {FileHeader.Format(backup.Header.Date)}.";
        if (backup.Stores.Count < 2 || (hasPartitions && !stores[false].Any()))
            yield break;
        yield return "Each local store is a snapshot of its own, "
            + $"taken between {FileHeader.Format(backup.Header.Date)} and {FileHeader.Format(backup.Ended)}.";
        yield return "All writes acknowledged before that are included. Writes to different stores during that time may be included only in part.";
    }

    private static string ToJson(FleetBackup backup, bool isRecorded) => JsonLines.Serialize(new
    {
        backup.File,
        backup.Count,
        backup.Header.Partitions,
        Started = FileHeader.Format(backup.Header.Date),
        Ended = FileHeader.Format(backup.Ended),
        OneMoment = backup.Header.IsOneMoment,
        Recorded = isRecorded,
        Stores = backup.Stores.Select(store => JsonElement.Parse(JsonLines.Of(store))),
        backup.Skipped,
    });
}
