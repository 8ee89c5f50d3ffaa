using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>Runs an <see cref="ImportPlan"/> in two passes. The first reports all collisions, and the second writes.</summary>
internal sealed class FleetImport(TransferFleet fleet, ExportFile file, ImportPlan plan, bool json)
{
    private const int MaxWritePasses = 3;

    private readonly ImportOutput _output = new(fleet.Console, file.Path, json);
    private readonly EntryImport[] _imports = [.. plan.Steps.Select(step => new EntryImport(file, step.Sources, fleet.Console.Time))];

    /// <summary>Returns the exit code.</summary>
    /// <param name="overwrite">Whether the file's value replaces a different one; null if the operator has not chosen.</param>
    /// <param name="isDryRun">Whether to stop after the first pass.</param>
    /// <param name="cancellation">Cancels the import.</param>
    public async Task<int> RunAsync(bool? overwrite, bool isDryRun, CancellationToken cancellation)
    {
        var console = fleet.Console;
        _output.Contents(file, plan);
        if (await PassAsync("check", (import, step, target, progress) =>
            import.CheckAsync(target, collision => _output.Collided(step, collision), progress, cancellation), cancellation) is { } problem)
            throw new TransferException($"{problem} Nothing was written.");

        var hasRooms = _imports.Any(import => import.HasRooms);
        if (hasRooms && file.Fleet is { Partitions: > 1, IsOneMoment: false })
            console.WriteError("The partitions in this file show different moments. Rooms that changed during its export may disagree with each other.");
        var collisions = _imports.Sum(import => import.Counts.Collisions);
        _output.Collisions(collisions);
        var isRefused = collisions > 0 && overwrite is null;
        if (isDryRun || isRefused)
        {
            foreach (var (step, import) in plan.Steps.Zip(_imports))
                _output.Checked(step, import.Counts);
            console.WriteError(isRefused ? ImportOutput.NeedsChoice : "Nothing was written, because this is a dry run.");
            return isRefused ? ExitCodes.Failed : ExitCodes.Success;
        }

        // Without --overwrite, no write replaces a room. One that runs before it is restored is reported as a collision.
        var replacesRooms = overwrite == true && plan.Steps.Zip(_imports).Any(each => each.First.Target is null && each.Second.HasRooms);
        var writing = replacesRooms ? ReplaceRoomsAsync(cancellation) : ExplainEndAsync(WriteAsync(overwrite, cancellation), cancellation);
        if (await writing is { } failure)
        {
            if (!replacesRooms)
                await FleetHold.ReportFailureAsync(fleet);
            throw new TransferException($"{failure} The import is incomplete. You can safely run it again.");
        }

        foreach (var (step, import) in plan.Steps.Zip(_imports))
            _output.Written(step, import.Counts);
        var stale = plan.Steps.Any(step => step.Target is null) ? await new WorkerRefresh(fleet).RunAsync(cancellation) : null;
        if (hasRooms)
            await RebuildProjectionsAsync(cancellation);
        if (overwrite is null && _imports.Sum(import => import.Counts.Collisions) is > 0 and var late)
            throw new TransferException(ImportOutput.WrittenMeanwhile(late));
        return stale is null
            ? ExitCodes.Success
            : throw new TransferException(
                $"The data is written, but some workers may still serve what they had before. {stale} "
                    + "Restart those workers, or run the import again with --missing-only.");
    }

    /// <summary>Turns Ctrl-C and a file that cannot be read into failures, because the operator must learn that a part is written.</summary>
    private static async Task<string?> ExplainEndAsync(Task<string?> writing, CancellationToken cancellation)
    {
        try
        {
            return await writing;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return "The command was interrupted.";
        }
        catch (Exception failure) when (failure is IOException or EntryFileException)
        {
            return $"{failure.Message.TrimEnd('.')}.";
        }
    }

    private Task<string?> WriteAsync(bool? overwrite, CancellationToken cancellation) =>
        PassAsync("import", (import, _, target, progress) => import.WriteAsync(target, overwrite, progress, cancellation), cancellation);

    /// <summary>Writes while no room runs, so that the rooms of the file continue from one moment. Returns the failure, or null.</summary>
    /// <exception cref="TransferException">The rooms cannot be stopped. Nothing was written.</exception>
    private async Task<string?> ReplaceRoomsAsync(CancellationToken cancellation)
    {
        var console = fleet.Console;
        await using var hold = new FleetHold(fleet);
        var isPartial = false;
        try
        {
            console.WriteError("Stopping all rooms until the import has ended.");
            if (await hold.ConfirmAsync(cancellation) is { } problem)
                throw new TransferException($"Cannot stop the rooms. {problem} Nothing was written.");
            isPartial = true;
            var failure = await ExplainEndAsync(WriteWhileHeldAsync(hold, cancellation), cancellation);
            isPartial = failure is not null;
            return failure is null ? null : $"{failure} Rooms run again, and may disagree with each other.";
        }
        finally
        {
            if (await hold.EndAsync(isPartial) is [_, ..] silent)
                console.WriteError($"No reply from {string.Join(", ", silent)}. Rooms run there again within {HumanUnits.Duration(HoldRequest.Lease)}.");
            if (hold.FailedCalls > 0)
                console.WriteError($"{CommandLines.Counted(hold.FailedCalls, "call")} to rooms failed with Unavailable during the import.");
        }
    }

    /// <summary>Writes all entries, and again if a worker was not held for the whole time. Returns the failure, or null.</summary>
    private async Task<string?> WriteWhileHeldAsync(FleetHold hold, CancellationToken cancellation)
    {
        _ = hold.TakeNewlyHeld();
        for (var pass = 1; ; pass++)
        {
            if (await hold.KeepDuringAsync(() => OverwriteAsync(cancellation)) is { } failure)
                return failure;
            if (await hold.ConfirmAsync(cancellation) is { } problem)
                return $"Cannot confirm that no room has run during the import. {problem}";
            if (hold.TakeNewlyHeld() is not [_, ..] late)
                return null;
            var cause = $"Rooms may have run on {string.Join(", ", late)}, which started or lost contact during the import.";
            if (pass == MaxWritePasses)
                return cause;
            fleet.Console.WriteError($"{cause} Writing all entries again.");
        }
    }

    /// <summary>Writes all entries, and removes the <see cref="NewerSegments"/>. Returns the failure, or null.</summary>
    private async Task<string?> OverwriteAsync(CancellationToken cancellation)
    {
        if (await WriteAsync(overwrite: true, cancellation) is { } problem)
            return problem;
        try
        {
            await new NewerSegments(fleet, file, plan.Steps.Single(step => step.Target is null).Sources).RemoveAsync(cancellation);
            return null;
        }
        catch (Exception failure) when (failure is FleetException or TransferException)
        {
            return $"Cannot remove the newer rows and history entries of the restored rooms. {failure.Message.TrimEnd('.')}.";
        }
    }

    /// <summary>Has the imported rooms delivered to the fleet's projections, because no save has done that.</summary>
    private async Task RebuildProjectionsAsync(CancellationToken cancellation)
    {
        ProjectionsView view;
        try
        {
            view = await fleet.Managers.ProjectionsAsync(new ProjectionsRequest { Rebuilds = true, By = fleet.Console.By }, cancellation);
        }
        catch (FleetException failure)
        {
            view = ProjectionsView.Failed(FailureCode.Unreachable, failure.Message);
        }

        foreach (var projection in view.Projections)
            fleet.Console.WriteError($"The projection {projection.Name} is being rebuilt. 'clusteractors projections list' shows the progress.");
        if (view.Failure is { Problem: var problem })
            fleet.Console.WriteError($"{problem} If the fleet has projections, run 'clusteractors projections rebuild --all'.");
    }

    /// <summary>Runs one pass over all steps. Returns the failure that ended it, or null.</summary>
    private Task<string?> PassAsync(string title, Func<EntryImport, ImportStep, ImportTarget, Action, Task> pass, CancellationToken cancellation) =>
        TransferProgress.FollowAsync(fleet.Console, json, title, async progress =>
        {
            var done = 0L;
            var all = plan.Steps.Sum(step => step.Count);
            foreach (var (step, import) in plan.Steps.Zip(_imports))
            {
                try
                {
                    await using var target = new ImportTarget(fleet, step.Target);
                    await pass(import, step, target, () => progress.Show(done + import.Counts.Total, all));
                }
                catch (Exception failure) when (failure is FleetException or TransferException)
                {
                    return $"Cannot import into {step.Title}. {failure.Message.TrimEnd('.')}.";
                }

                done += step.Count;
            }

            return (string?)null;
        });
}

/// <summary>Prints the results of a <see cref="FleetImport"/>, as text or as one JSON object per line.</summary>
internal sealed class ImportOutput(OperatorConsole console, string path, bool json)
{
    public const string NeedsChoice = "Nothing was written. Use --missing-only to keep the existing values, or --overwrite to replace them.";

    private const int MaxListed = 20;
    private const int MaxKeyCharacters = 120;

    private readonly List<string> _collisions = [];

    public static string Quote(string key) => Wording.Quote(key, MaxKeyCharacters);

    public static string WrittenMeanwhile(long keys) =>
        $"Clients wrote {CommandLines.Counted(keys, "key")} of the file during the import, and their values were kept. Run the import again to list them.";

    public void Contents(ExportFile file, ImportPlan plan)
    {
        if (!json && file.Fleet is { } header)
        {
            console.WriteLine($"{path}: backup of {FileHeader.Format(header.Date)}, {CommandLines.Entries(file.Stores.Sum(store => store.Count))}, "
                + $"{CommandLines.Counted(header.Partitions, "partition")}, "
                + $"{CommandLines.Counted(file.Stores.Count(store => !store.IsPartition), "local store")}");
        }

        foreach (var (store, why) in plan.Notes)
            console.WriteLine(json ? JsonLines.Serialize(new { Skipped = store, why }) : $"{store}: {why}");
    }

    /// <summary>Prints a collision as JSON. Text waits for <see cref="Collisions"/>, because a progress bar is on the terminal.</summary>
    public void Collided(ImportStep step, Collision collision)
    {
        if (json)
        {
            console.WriteLine(
                JsonLines.Serialize(new { Collision = collision.Key, Origin = collision.Store, Into = step.Target ?? ImportPlan.Fleet, collision.With }));
        }
        else if (_collisions.Count < MaxListed)
        {
            _collisions.Add(
                $"  {Quote(collision.Key)} of {collision.Store} has another value in "
                    + $"{(collision.With is { } other ? $"{other}, which comes first in the file" : step.Title)}");
        }
    }

    public void Collisions(long count)
    {
        if (json || count == 0)
            return;
        console.WriteLine($"{CommandLines.Counted(count, "collision")}:");
        _collisions.ForEach(console.WriteLine);
        if (count > MaxListed)
            console.WriteLine($"  and {HumanUnits.Count(count - MaxListed)} more; --dry-run --json lists all");
    }

    public void Checked(ImportStep step, ImportCounts counts) =>
        Result(step, counts, isWritten: false, $"checked, {CommandLines.Entries(counts.New)} to add", "with another value there");

    public void Written(ImportStep step, ImportCounts counts) =>
        Result(step, counts, isWritten: true, $"done, {CommandLines.Entries(counts.New)} written", "kept with their existing value");

    private static string Part(long count, string what) => count > 0 ? $", {HumanUnits.Count(count)} {what}" : "";

    private void Result(ImportStep step, ImportCounts counts, bool isWritten, string result, string different)
    {
        string[] sources = [.. step.Sources.Select(source => source.IsPartition ? ImportPlan.Fleet : source.Name).Distinct()];
        console.WriteLine(!json
            ? $"import of {string.Join(", ", sources)} into {step.Title}: "
                + $"{result}{Part(counts.Identical, "already present")}{Part(counts.Different, different)}"
                + $"{Part(counts.Shadowed, "hidden by an earlier store of the file")}{Part(counts.Expired, "skipped as expired")}"
            : JsonLines.Serialize(new
            {
                File = path,
                Into = step.Target ?? ImportPlan.Fleet,
                From = sources,
                Written = isWritten,
                Count = counts.New,
                Present = counts.Identical,
                counts.Collisions,
                counts.Expired,
            }));
    }
}
