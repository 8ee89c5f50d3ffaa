using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Actors.Leadership.Registers;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>
/// The list of registers inside action 49 (PROTOCOL.md section 4.8): <c>name=epoch:revision:value,name=epoch:revision:value</c>, encoded as in
/// <see cref="LeadershipLists"/>.
/// </summary>
internal static class RegisterLists
{
    /// <summary>Writes registers. An empty list is an empty string.</summary>
    public static string Write(ImmutableArray<Register> registers) => string.Join(',', registers.Select(register => string.Create(
        CultureInfo.InvariantCulture,
        $"{LeadershipLists.Encode(register.Name)}={register.Epoch}:{register.Revision}:{LeadershipLists.Encode(register.Value ?? "")}")));

    /// <summary>Reads registers. Returns null if one is malformed or listed twice.</summary>
    public static ImmutableArray<Register>? Read(string text)
    {
        if (text.Length == 0)
            return [];
        var registers = ImmutableArray.CreateBuilder<Register>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var entry in text.Split(','))
        {
            if (ReadOne(entry) is not { } register || !names.Add(register.Name))
                return null;
            registers.Add(register);
        }

        return registers.ToImmutable();
    }

    private static Register? ReadOne(string entry)
    {
        var equals = entry.IndexOf('=', StringComparison.Ordinal);
        if (equals < 0 || LeadershipLists.ReadName(entry[..equals]) is not { } name)
            return null;
        var parts = entry[(equals + 1)..].Split(':', 3);
        if (parts.Length != 3
            || !LeadershipLists.TryReadNumber(parts[0], LeadershipFields.MaxNumber, out var epoch)
            || !LeadershipLists.TryReadNumber(parts[1], LeadershipFields.MaxNumber, out var revision)
            || LeadershipLists.Decode(parts[2]) is not { } value
            || (revision == 0 ? value.Length > 0 : !RegisterRequest.IsValue(value)))
            return null;
        return new Register(name, epoch, revision, revision == 0 ? null : value);
    }
}

/// <summary>
/// The answer to action 73 (PROTOCOL.md section 4.9): whether the registry is settled, and the workers as <c>node=address,node=address</c>, encoded as in
/// <see cref="LeadershipLists"/>.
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
            new(Workers, string.Join(',', all.Select(worker => $"{LeadershipLists.Encode(worker.Node)}={LeadershipLists.Encode(worker.Address)}"))),
        ];
        if (all.Any(worker => worker.IsLeaving))
            values.Add(new(Leaving, string.Join(',', all.Where(worker => worker.IsLeaving).Select(worker => LeadershipLists.Encode(worker.Node)))));
        return Reply.Done(values);
    }

    /// <summary>Reads a successful reply. Returns null if it is malformed.</summary>
    public static (bool Settled, ImmutableArray<LivingWorker> Workers)? Read(Reply reply)
    {
        if (reply.Find(Settled) is not ("0" or "1") || reply.Find(Workers) is not { } text)
            return null;
        var leaving = (reply.Find(Leaving) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries).Select(LeadershipLists.ReadName).ToHashSet();
        var workers = ImmutableArray.CreateBuilder<LivingWorker>();
        foreach (var entry in text.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            var equals = entry.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0 || LeadershipLists.ReadName(entry[..equals]) is not { } node || LeadershipLists.ReadName(entry[(equals + 1)..]) is not { } address)
                return null;
            workers.Add(new LivingWorker(node, address) { IsLeaving = leaving.Contains(node) });
        }

        return (reply.Find(Settled) == "1", workers.ToImmutable());
    }
}
