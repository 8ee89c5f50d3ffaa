using System.CommandLine;
using System.CommandLine.Parsing;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary><c>backup import FILE</c>: restores a fleet's backup, or writes one exported store to a local store or the fleet store.</summary>
internal sealed class ImportCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "A file written by 'backup export'." };
    private readonly Option<int> _wait = TransferFleet.WaitOption();
    private readonly Option<bool> _missing = new("--missing-only") { Description = "Skip keys that already exist. This also keeps the fleet's schedules." };
    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Verify the file and report collisions, but write nothing. With --json, it lists all collisions.",
    };

    private readonly Option<bool> _overwrite = new("--overwrite")
    {
        Description = "Replace the values of keys that already exist. It also replaces schedules and expiry times.",
    };

    private readonly Option<string?> _origin = new("--origin")
    {
        Description = "For the file of one store: the local store to import into. Default: the store that the file was exported from.",
        HelpName = "NODE",
        CustomParser = result => CommandTarget.Parse(result, "--origin"),
    };

    private readonly Option<string?> _into = new("--into")
    {
        Description = "Import the file's local stores into the fleet store. For equal keys, the fleet store wins, and then the first local store by name.",
        HelpName = ImportPlan.Fleet,
    };

    private readonly Option<Dictionary<string, string>> _map = new("--map")
    {
        Description = "For a fleet's backup: import the local store OLD into the local store NEW, or into the fleet store if NEW is fleet. "
            + "Repeat the option for several.",
        HelpName = "OLD=NEW",
        Arity = ArgumentArity.OneOrMore,
        CustomParser = ParseMap,
    };

    private readonly Option<string[]> _skip = new("--skip")
    {
        Description = "For a fleet's backup: leave out a local store, or the fleet store if STORE is fleet. Repeat the option for several.",
        HelpName = "STORE",
    };

    public static Command Create(OperatorConsole console) => new ImportCommand().Build(console);

    private static Dictionary<string, string> ParseMap(ArgumentResult result)
    {
        var map = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var text in result.Tokens.Select(token => token.Value))
        {
            if (text.Split('=') is not [var source, var target] || !CommandRequest.IsName(source) || !CommandRequest.IsName(target))
                result.AddError($"--map '{text}' must have the form OLD=NEW, such as worker-1=worker-7 or worker-1=fleet.");
            else if (!map.TryAdd(source, target))
                result.AddError($"--map names {source} more than once.");
        }

        return map;
    }

    /// <summary>Imports the file of one store into a local store. Unless the operator has chosen, a collision stops it before it writes.</summary>
    private static async Task<int> ImportStoreAsync(
        TransferFleet fleet, ExportFile file, string name, bool? overwrite, bool json, CancellationToken cancellation)
    {
        var (console, source) = (fleet.Console, file.Stores[0]);
        await using var target = new ImportTarget(fleet, name);
        var import = new EntryImport(file, file.Stores, console.Time);
        if (overwrite is null)
        {
            var (output, step) = (new ImportOutput(console, file.Path, json), new ImportStep(name, file.Stores));
            await PassAsync("check", progress => import.CheckAsync(target, collision => output.Collided(step, collision), progress, cancellation));
            output.Collisions(import.Counts.Collisions);
            if (import.Counts.Collisions > 0)
                return console.Fail(ImportOutput.NeedsChoice);
        }

        try
        {
            var counts = await PassAsync($"import into the data of {name}", progress => import.WriteAsync(target, overwrite, progress, cancellation));
            var done = new FileTransfer(file.Path, name, target.Primary ?? name, counts.New)
            {
                Expired = counts.Expired,
                Present = counts.Identical + counts.Different,
            };
            console.WriteLine(json ? JsonLines.Of(done) : Line(done));
            return overwrite is null && counts.Collisions > 0 ? console.Fail(ImportOutput.WrittenMeanwhile(counts.Collisions)) : ExitCodes.Success;
        }
        catch (Exception failure) when (failure is FleetException or TransferException)
        {
            console.WriteError(failure.Message);
            return console.Fail(
                $"{HumanUnits.Count(import.Counts.Total)} of {CommandLines.Entries(source.Count)} are done. "
                    + "You can safely run the import again; it starts from the beginning.");
        }

        Task<ImportCounts> PassAsync(string title, Func<Action, Task> pass) => TransferProgress.FollowAsync(console, json, title, async progress =>
        {
            await pass(() => progress.Show(import.Counts.Total, source.Count));
            return import.Counts;
        });
    }

    private static string Line(FileTransfer done) => CommandLines.Line(
        done.Node,
        $"import into the data of {done.Origin}: done, {CommandLines.Entries(done.Count)} written"
        + (done.Present > 0 ? $", {HumanUnits.Count(done.Present)} already present" : "")
        + (done.Expired > 0 ? $", {HumanUnits.Count(done.Expired)} skipped as expired" : ""),
        0);

    private Command Build(OperatorConsole console)
    {
        var command = new Command(
            "import", "Restore a fleet's backup, or import one exported store into a local store or the fleet store. It is safe to repeat.")
        {
            _file, _into, _origin, _map, _skip, _missing, _overwrite, _dryRun, _wait,
        };
        command.Validators.Add(Validate);
        return command.Runs(console, call => TransferErrors.RunAsync(console, () => RunAsync(call, call.Cancellation)));
    }

    private void Validate(CommandResult result)
    {
        if (result.GetResult(_file) is { Tokens: [{ Value: "" }] })
            result.AddError("FILE must not be empty.");
        if (result.GetResult(_into) is { Tokens: [{ Value: not ImportPlan.Fleet and var into }] })
            result.AddError($"--into '{into}' must be fleet. Use --origin or --map to import into a local store.");
        if (result.GetResult(_into) is not null && result.GetResult(_origin) is not null)
            result.AddError("Specify --into or --origin, not both.");
        if (result.GetResult(_missing) is { Implicit: false } && result.GetResult(_overwrite) is { Implicit: false })
            result.AddError("Specify --missing-only or --overwrite, not both.");
    }

    private async Task<int> RunAsync(OperatorCall call, CancellationToken cancellation)
    {
        // Verify the whole file before writing anything.
        var file = await TransferProgress.FollowAsync(call.Console, call.IsJson, "verify", progress =>
            ExportFile.VerifyAsync(call.Get(_file)!, bytes => progress.ShowAmount(() => $"{HumanUnits.Bytes(bytes)} read"), cancellation));
        var (origin, json, isDryRun) = (call.Get(_origin), call.IsJson, call.Get(_dryRun));
        var choices = new ImportOptions(call.Get(_into) is not null, call.Get(_map) ?? [], call.Get(_skip) ?? []);
        bool? overwrite = call.Get(_overwrite) ? true : call.Get(_missing) ? false : null;
        if (file.Fleet is not null && origin is not null)
            throw new TransferException($"{file.Path} is the backup of a whole fleet. Use --map OLD={origin} instead of --origin.");
        if (file.Fleet is null && choices.Map.Count + choices.Skip.Count > 0)
            throw new TransferException(
                $"{file.Path} has only the store {file.Stores[0].Name}. Use --origin NODE or --into fleet instead of --map and --skip.");

        var fleet = new TransferFleet(call.Client, call.Settings, call.Console, TimeSpan.FromSeconds(call.Get(_wait)));
        string[] existing = [.. (await fleet.DataAsync(cancellation)).LocalStores.Select(store => store.Name)];
        if (file.Fleet is not null || choices.IntoFleet)
            return await new FleetImport(fleet, file, ImportPlan.Of(file, choices, existing), json).RunAsync(overwrite, isDryRun, cancellation);

        var name = origin ?? file.Stores[0].Name;
        if (!existing.Contains(name))
        {
            throw new TransferException(
                $"This fleet has no local store {name}. Use --origin NODE to import the file into another store, or --into fleet for the fleet store.");
        }

        return isDryRun
            ? await new FleetImport(fleet, file, new ImportPlan([new ImportStep(name, file.Stores)], []), json).RunAsync(overwrite, isDryRun, cancellation)
            : await ImportStoreAsync(fleet, file, name, overwrite, json, cancellation);
    }
}
