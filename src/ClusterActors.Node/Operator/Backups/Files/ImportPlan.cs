using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>Decides where each store of a file goes. Every store is imported, or named in <paramref name="Notes"/>.</summary>
/// <param name="Steps">One step for each target that gets entries.</param>
/// <param name="Notes">The stores that are not imported, and why.</param>
internal sealed record ImportPlan(IReadOnlyList<ImportStep> Steps, IReadOnlyList<(string Store, string Why)> Notes)
{
    /// <summary>The name of the fleet store on the command line.</summary>
    public const string Fleet = FleetPartitions.Origin;

    /// <summary>Creates the plan.</summary>
    /// <param name="file">The file.</param>
    /// <param name="choices">The operator's choices.</param>
    /// <param name="existing">The local stores of the fleet.</param>
    /// <exception cref="TransferException">A local store has no target, or a choice names an unknown store.</exception>
    public static ImportPlan Of(ExportFile file, ImportOptions choices, IReadOnlyCollection<string> existing)
    {
        Validate(file, choices, existing);
        var notes = file.Skipped.Select(name => (name, "not in the file, because the export skipped it")).ToList();
        var (routes, homeless) = (new List<(string? Target, ExportedStore Store)>(), new List<ExportedStore>());
        foreach (var store in file.Stores)
        {
            if (store.IsPartition && choices.Skip.Contains(Fleet))
                continue;
            if (choices.Skip.Contains(store.Name))
                notes.Add((store.Name, $"skipped, {CommandLines.Entries(store.Count)}"));
            else if (choices.Map.TryGetValue(store.Name, out var target))
                routes.Add((target == Fleet ? null : target, store));
            else if (store.IsPartition || choices.IntoFleet)
                routes.Add((null, store));
            else if (store.Count == 0)
                notes.Add((store.Name, "empty, nothing to import"));
            else if (existing.Contains(store.Name))
                routes.Add((store.Name, store));
            else
                homeless.Add(store);
        }

        if (homeless.Count > 0)
            throw NoTargetError(homeless, existing);
        if (choices.Skip.Contains(Fleet))
            notes.Add((Fleet, $"skipped, {CommandLines.Entries(file.Stores.Where(store => store.IsPartition).Sum(store => store.Count))}"));
        return new([.. routes.GroupBy(route => route.Target, route => route.Store).Select(group => new ImportStep(group.Key, [.. group]))], notes);
    }

    private static void Validate(ExportFile file, ImportOptions choices, IReadOnlyCollection<string> existing)
    {
        string[] local = [.. file.Stores.Where(store => !store.IsPartition).Select(store => store.Name)];
        if (choices.Skip.Except([Fleet, .. file.Skipped, .. file.Stores.Select(store => store.Name)]).FirstOrDefault() is { } unknown)
            throw new TransferException($"--skip {unknown}: the file has no such store. Its local stores: {List(local)}.");
        foreach (var (source, target) in choices.Map)
        {
            if (!local.Contains(source))
                throw new TransferException($"--map {source}={target}: the file has no local store {source}. Its local stores: {List(local)}.");
            if (choices.Skip.Contains(source))
                throw new TransferException($"Use either --map or --skip for {source}.");
            if (target != Fleet && !existing.Contains(target))
                throw new TransferException($"--map {source}={target}: this fleet has no local store {target}. Its local stores: {List(existing)}.");
        }
    }

    private static TransferException NoTargetError(List<ExportedStore> stores, IReadOnlyCollection<string> existing)
    {
        var name = stores[0].Name;
        return new TransferException(
            "The file has local stores that this fleet does not have: "
                + $"{List([.. stores.Select(store => $"{store.Name} ({CommandLines.Entries(store.Count)})")])}. "
            + $"Nothing was written. For each one, use --map {name}=STORE to import it into another local store (this fleet has: {List(existing)}), "
            + $"--map {name}=fleet to import it into the fleet store, or --skip {name}. --into fleet imports all of them into the fleet store.");
    }

    private static string List(IReadOnlyCollection<string> names) => names.Count == 0 ? "none" : string.Join(", ", names);
}

/// <summary>The stores of a file that go to one local store or, if <paramref name="Target"/> is null, to the fleet store.</summary>
internal sealed record ImportStep(string? Target, IReadOnlyList<ExportedStore> Sources)
{
    public long Count => Sources.Sum(source => source.Count);

    public string Title => Target is null ? "the fleet store" : $"local store {Target}";
}

/// <summary>The options that say where the stores of a file go.</summary>
/// <param name="IntoFleet">Whether local stores go to the fleet store by default.</param>
/// <param name="Map">The target of a local store, by its name in the file.</param>
/// <param name="Skip">The stores to leave out.</param>
internal sealed record ImportOptions(bool IntoFleet, IReadOnlyDictionary<string, string> Map, IReadOnlyCollection<string> Skip);
