using System.CommandLine;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;
using Spectre.Console;

namespace ClusterActors.Node.Operator;

/// <summary>
/// <c>allocate [--key K] [--origin NODE] [--explain] [--count N]</c>: requests a worker for a client (action 0).
/// </summary>
internal static class AllocateCommand
{
    public static Command Create(OperatorConsole console)
    {
        var request = new RequestOptions();
        var explain = new Option<bool>("--explain") { Description = "List every worker with its load and the reason why it was or was not chosen." };
        var command = new Command("allocate", "Show which worker a new client is sent to.");
        _ = command.Runs(console, async call =>
        {
            var (json, explained) = (call.IsJson, call.Get(explain));
            var allocations = new List<WorkerAllocation>();
            try
            {
                for (var i = 0; i < call.Get(request.Count) && (i == 0 || console.IsRead()); i++)
                {
                    allocations.Add(await call.Client.AllocateAsync(call.Get(request.Key), explained, call.Get(request.Origin), call.Cancellation));
                    if (json)
                        console.WriteLine(ReplyJson.Of(allocations[^1]));
                }
            }
            catch (RequestRefusedException refusal)
            {
                ShowRefusal(refusal, allocations, console, json);
                return ExitCodes.Failed;
            }

            if (!json)
                Show(allocations, console);
            return ExitCodes.Success;
        });
        request.AddTo(command);
        command.Options.Add(explain);
        return command;
    }

    private static void Show(List<WorkerAllocation> allocations, OperatorConsole console)
    {
        if (allocations is [var only])
            console.WriteLine(Line(only));
        else
            Tally.Write(console, "allocations", allocations.Select(allocation => allocation.Node ?? allocation.Worker.ToString()));
        if (allocations[^1].Explanation is { Count: > 0 } explanation)
            console.Out.Write(ExplanationTable.Of(explanation));
    }

    private static void ShowRefusal(
        RequestRefusedException refusal, List<WorkerAllocation> before, OperatorConsole console, bool json)
    {
        if (json)
            console.WriteLine(ReplyJson.Of(refusal));
        else if (before.Count > 0)
            Tally.Write(console, "allocations", before.Select(allocation => allocation.Node ?? allocation.Worker.ToString()));
        if (!json && refusal.Explanation.Count > 0)
            console.Out.Write(ExplanationTable.Of(refusal.Explanation));
        console.WriteError(refusal.Message);
    }

    public static string Line(WorkerAllocation allocation)
    {
        var lease = allocation is { Lease: { } token, ExpiresIn: { } expires }
            ? string.Create(CultureInfo.InvariantCulture, $"  lease {token} (expires in {expires.TotalSeconds:0} s)")
            : "  no lease (CshBBrain managers do not issue leases)";
        return $"{allocation.Node ?? HumanUnits.Unknown}  {allocation.Url?.ToString() ?? allocation.Worker.ToString()}{lease}";
    }
}

/// <summary>Renders the explanation of an allocation: one row per worker, with the chosen one marked.</summary>
internal static class ExplanationTable
{
    public static Table Of(IEnumerable<AllocationCandidate> candidates)
    {
        var table = PlainTable.Create(["", "node", "state", "load", "cpu", "leases", "reason"], numbers: ["load", "cpu", "leases"], wrapsLast: true);
        foreach (var candidate in candidates.OrderBy(candidate => candidate.Node, StringComparer.Ordinal))
            _ = table.AddRow(Cells(candidate).Select(cell => PlainText.Show(cell, candidate.Chosen ? new Style(Color.Green) : Style.Plain)));
        return table;
    }

    private static string[] Cells(AllocationCandidate candidate) =>
    [
        candidate.Chosen ? "*" : "",
        candidate.Node,
        candidate.State.ToString().ToLowerInvariant(),
        double.IsFinite(candidate.Load) ? HumanUnits.Percent(candidate.Load * 100) : HumanUnits.Unknown,
        HumanUnits.Percent(candidate.CpuUsage),
        candidate.Leases.ToString(CultureInfo.InvariantCulture),
        candidate.Reason,
    ];
}
