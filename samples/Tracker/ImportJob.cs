using ClusterActors.Rooms;

namespace Tracker;

/// <summary>Imports issues in batches. After a crash, the room's first reply tells the job where to continue.</summary>
public sealed class ImportJob : IRoomJob<StartImport>
{
    private const int BatchSize = 100;

    private static readonly string[] Verbs = ["Fix", "Speed up", "Test", "Redesign", "Translate", "Document", "Simplify"];
    private static readonly string[] Things =
        ["the checkout", "the search", "the login", "the invoice", "the cart", "the price list", "the help pages", "the order form", "the wish list"];
    private static readonly string[] Places = ["on phones", "for guests", "in dark mode", "for large orders", "on slow networks"];

    public async Task RunAsync(StartImport input, RoomJobContext job, CancellationToken cancel)
    {
        for (var next = 0; next < input.Count;)
        {
            var issues = Enumerable.Range(next, Math.Min(BatchSize, input.Count - next)).Select(Example);
            next = await job.Room.CallAsync(new ImportIssues(next, [.. issues]), cancel);
        }
    }

    // Your own job reads a file here, or the API of another tracker.
    private static NewIssue Example(int index) => new(
        $"{Verbs[index % Verbs.Length]} {Things[index % Things.Length]} {Places[index % Places.Length]}",
        $"Reported in ticket {10_000 + index}.",
        (index % 11) switch { < 5 => Status.Todo, < 7 => Status.Doing, _ => Status.Done });
}
