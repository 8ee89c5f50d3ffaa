using System.Collections.Immutable;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Gateway.Links;

/// <summary>
/// The answer to action 73 (PROTOCOL.md section 4.9): whether the registry is settled, and the workers as <c>node=address,node=address</c>, encoded as in
/// <see cref="ListItems"/>.
/// </summary>
internal static class WorkerLists
{
    private const string Settled = "settled";
    private const string Workers = "workers";
    private const string Leaving = "leaving";

    public static Reply Write(bool settled, IEnumerable<LivingWorker> workers)
    {
        var all = workers.ToList();
        List<Parameter> values =
        [
            new(Settled, settled ? "1" : "0"),
            new(Workers, string.Join(',', all.Select(worker => $"{ListItems.Encode(worker.Node)}={ListItems.Encode(worker.Address)}"))),
        ];
        if (all.Any(worker => worker.IsLeaving))
            values.Add(new(Leaving, string.Join(',', all.Where(worker => worker.IsLeaving).Select(worker => ListItems.Encode(worker.Node)))));
        return Reply.Done(values);
    }

    /// <summary>Reads a successful reply. Returns null if it is malformed.</summary>
    public static (bool Settled, ImmutableArray<LivingWorker> Workers)? Read(Reply reply)
    {
        if (reply.Find(Settled) is not ("0" or "1") || reply.Find(Workers) is not { } text)
            return null;
        var leaving = (reply.Find(Leaving) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ListItems.ReadName).ToHashSet();
        var workers = ImmutableArray.CreateBuilder<LivingWorker>();
        foreach (var entry in text.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = entry.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0 || ListItems.ReadName(entry[..equals]) is not { } node || ListItems.ReadName(entry[(equals + 1)..]) is not { } address)
                return null;
            workers.Add(new LivingWorker(node, address) { IsLeaving = leaving.Contains(node) });
        }

        return (reply.Find(Settled) == "1", workers.ToImmutable());
    }
}
