namespace ClusterActors.FleetTests.Life;

/// <summary>Stops, kills and freezes the nodes of a fleet, and brings them back.</summary>
internal sealed class ProcessFaults(LifeFleet fleet, LifeJournal journal)
{
    // The delays belong to the fault. No check depends on what the fleet gets done meanwhile.
    public async Task SufferAsync(Episode episode, bool isDuringJoin = false)
    {
        journal.Step($"{episode} (away for {episode.Absence.TotalSeconds:0.0} s)");
        NodeProcess[] victims = [.. episode.Victims.Select(index => fleet.Nodes[index].Process)];
        if (episode.Fault is not (Fault.Kill or Fault.Freeze))
            Send(Signal.Terminate, victims);
        if (episode.Fault is Fault.KillDuringStop or Fault.FreezeDuringStop)
            await Task.Delay(episode.Moment);
        if (episode.Fault is Fault.Kill or Fault.KillDuringStop)
            Send(Signal.Kill, victims);
        if (episode.Fault is Fault.Freeze or Fault.FreezeDuringStop)
        {
            // The other stopping nodes must get by without the frozen one.
            var frozen = episode.Fault == Fault.Freeze ? victims : victims[..1];
            Send(Signal.Stop, frozen);
            await Task.Delay(episode.Absence);
            Send(Signal.Continue, frozen);
        }

        if (episode.Fault == Fault.Freeze)
            return;
        var codes = await Task.WhenAll(victims.Select(victim => victim.EndAsync()));
        journal.Step("  ended");

        // A stop beside a frozen or joining node can leave a write unconfirmed, and reports that with exit code 1.
        var mayLoseWrites = episode.Fault == Fault.FreezeDuringStop || isDuringJoin;
        journal.Require(
            episode.Fault is Fault.Kill or Fault.KillDuringStop || codes.All(code => code == 0 || (code == 1 && mayLoseWrites)),
            $"the exit codes are {string.Join(", ", codes)}");
        if (episode.Fault != Fault.FreezeDuringStop)
            await Task.Delay(episode.Absence);
        fleet.Launch(episode.Victims, episode.Comeback);
        if (episode.DuringJoin is not { } interruption)
            return;

        // A node begins to join when its cluster port is open.
        foreach (var node in episode.Victims.Select(index => fleet.Nodes[index]))
            await journal.UntilAsync(() => node.Process.CountThreads($"accept-{node.Address.ClusterPort}") > 0 ? null : $"{node.Name} has no cluster port");
        await Task.Delay(episode.Moment);
        await SufferAsync(interruption, isDuringJoin: true);

        static void Send(Signal signal, NodeProcess[] processes) => Array.ForEach(processes, process => process.SendIfRunning(signal));
    }
}
