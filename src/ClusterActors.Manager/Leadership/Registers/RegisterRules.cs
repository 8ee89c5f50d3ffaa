using System.Collections.Immutable;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership.Registers;

/// <summary>
/// The leader's rules for replicating registers to the voters (A13). It reads them from a majority, updates each voter,
/// serves requests once a majority is complete, and then replicates every change. It is pure: time is passed in.
/// </summary>
internal static class RegisterRules
{
    /// <summary>Starts reading the voters. Called only once per epoch.</summary>
    public static RegisterStep StartReading(ManagerRun self, VoterSet voters, long epoch, TimeSpan now) => AskVoters(
        RegisterStep.Of(new RegisterLeaderState
        {
            Self = self,
            Voters = voters,
            Epoch = epoch,
            Replicas = voters.Voters.ToImmutableSortedDictionary(voter => voter, voter => new VoterReplica(voter), StringComparer.Ordinal),
        }),
        now);

    public static RegisterStep HandleReply(RegisterLeaderState state, RegisterReplicaReply reply, TimeSpan now)
    {
        var step = RegisterStep.Of(state);
        if (!state.Replicas.TryGetValue(reply.From.Node, out var replica)
            || replica.Open is not { } open
            || reply.Set != state.Voters.Id
            || (open.Seq, open.Epoch, state.Self.Run) != (reply.Seq, reply.Epoch, reply.Run))
            return step;
        if (reply.Promised > state.Epoch)
            return step.Then(new RegisterEffect.Outbid(replica.Voter, reply.Promised));

        // A voter that has restarted, or was never read, may have lost everything.
        if (reply.Promised < state.Epoch || (replica.Run is { } run && run != reply.From.Run))
            return AskVoters(step.With(new VoterReplica(replica.Voter)), now);
        replica = replica with { Run = reply.From.Run, Open = null, At = now };
        step = reply switch
        {
            RegisterReplicaReply.Page page when open is RegisterReplicaRequest.Read => Read(step, replica, page),
            RegisterReplicaReply.Acknowledged when open is RegisterReplicaRequest.Write write => Stored(step, replica, write, now),
            RegisterReplicaReply.Acknowledged when open is RegisterReplicaRequest.Settle => Settled(step, replica, now),
            RegisterReplicaReply.Page or RegisterReplicaReply.Acknowledged => step,
        };
        return AskVoters(step, now);
    }

    /// <summary>Resends unanswered voter requests and fails the register requests that have timed out.</summary>
    public static RegisterStep Tick(RegisterLeaderState state, TimeSpan now)
    {
        var step = RegisterRequests.Expire(RegisterStep.Of(state), now);
        foreach (var replica in state.Replicas.Values)
        {
            if (replica.Open is { } open && now - replica.At >= RegisterLimits.RetryInterval)
                step = step.With(replica with { At = now }).Then(new RegisterEffect.Send(replica.Voter, open));
        }

        return AskVoters(step, now);
    }

    /// <summary>Sends the next request to each voter that has none in flight.</summary>
    public static RegisterStep AskVoters(RegisterStep step, TimeSpan now)
    {
        foreach (var replica in step.State.Replicas.Values)
        {
            if (replica.Open is not null || Next(step.State, replica, step.State.Seq + 1, now) is not { } request)
                continue;
            var lastSent = request is RegisterReplicaRequest.Write write ? write.Registers[^1].Name : replica.LastSent;
            step = step.With(step.State with { Seq = request.Seq })
                .With(replica with { Open = request, At = now, LastSent = lastSent })
                .Then(new RegisterEffect.Send(replica.Voter, request));
        }

        return step;
    }

    private static RegisterReplicaRequest? Next(RegisterLeaderState state, VoterReplica replica, long seq, TimeSpan now)
    {
        var (self, set, epoch) = (state.Self, state.Voters.Id, state.Epoch);
        if (!replica.IsRead)
            return new RegisterReplicaRequest.Read(self, set, seq, epoch, replica.Found.IsEmpty ? null : replica.Found.Keys.Last());
        if (state.Registers is null)
            return null;
        if (!replica.Missing.IsEmpty)
            return new RegisterReplicaRequest.Write(self, set, seq, epoch, replica.Run!, Batch(state, replica));

        // A complete replica can lose its data. A periodic check detects that before a second replica is lost.
        return !replica.IsSettled || now - replica.At >= RegisterLimits.CheckInterval
            ? new RegisterReplicaRequest.Settle(self, set, seq, epoch, replica.Run!)
            : null;
    }

    private static ImmutableArray<Register> Batch(RegisterLeaderState state, VoterReplica replica)
    {
        var batch = ImmutableArray.CreateBuilder<Register>();
        var bytes = 0;
        var first = replica.LastSent is { } last && replica.Missing.IndexOf(last) is var place ? (place < 0 ? ~place : place + 1) : 0;
        for (var i = 0; i < replica.Missing.Count && bytes < RegisterLimits.PageBytes; i++)
        {
            var register = state.Find(replica.Missing[(first + i) % replica.Missing.Count]);
            batch.Add(register);
            bytes += register.Size;
        }

        return batch.ToImmutable();
    }

    private static RegisterStep Read(RegisterStep step, VoterReplica replica, RegisterReplicaReply.Page page)
    {
        replica = replica with
        {
            Found = replica.Found.SetItems(page.Registers.Select(register => KeyValuePair.Create(register.Name, register))),
            IsRead = !page.More,
            Whole = page.Whole,
            IsWhole = page.IsWhole,
        };
        if (!replica.IsRead)
            return step.With(replica);
        return step.State.Registers is { } wanted ? step.With(replica.Compare(wanted)) : Merge(step.With(replica));
    }

    /// <summary>
    /// Merges the replicas. A majority of complete replicas contains every value ever stored. If too few are complete (a new
    /// fleet, changed voters or lost disks), it waits for all voters and uses the newest values.
    /// </summary>
    private static RegisterStep Merge(RegisterStep step)
    {
        VoterReplica[] read = [.. step.State.Replicas.Values.Where(replica => replica.IsRead)];
        var whole = read.Count(replica => replica.IsWhole);
        if (whole < step.State.Voters.Majority && read.Length < step.State.Replicas.Count)
            return step;

        var registers = RegisterReplica.NoRegisters.ToBuilder();
        foreach (var name in read.SelectMany(replica => replica.Found.Keys).Distinct(StringComparer.Ordinal))
        {
            var newest = read.Select(replica => replica.Entry(name)).Aggregate((one, other) => other.IsNewerThan(one) ? other : one);
            if (newest.Revision > 0)
                registers[name] = newest with { Epoch = step.State.Epoch };
        }

        var wanted = registers.ToImmutable();
        step = step.With(step.State with { Registers = wanted });
        foreach (var replica in read)
            step = step.With(replica.Compare(wanted));
        return step.Then(new RegisterEffect.Found(wanted.Count, whole, read.Count(replica => replica.Whole > 0)));
    }

    private static RegisterStep Stored(RegisterStep step, VoterReplica replica, RegisterReplicaRequest.Write write, TimeSpan now)
    {
        // A register that has changed since the write is still missing.
        var stored = write.Registers.Where(register => register.HasSameValueAs(step.State.Find(register.Name))).Select(register => register.Name);
        step = step.With(replica with { Missing = replica.Missing.Except(stored) });
        foreach (var register in write.Registers)
            step = RegisterRequests.ServeQueue(step, register.Name, now);
        return step;
    }

    private static RegisterStep Settled(RegisterStep step, VoterReplica replica, TimeSpan now)
    {
        if (replica.IsSettled)
            return step.With(replica);
        step = step.With(replica with { IsSettled = true });
        if (step.State.Replicas.Values.Count(one => one.IsSettled) < step.State.Voters.Majority)
            return step;
        step = step.With(step.State with { Serves = true });
        foreach (var name in step.State.Queues.Keys)
            step = RegisterRequests.ServeQueue(step, name, now);
        return step;
    }
}

/// <summary>An action that results from a decision. Effects run in order.</summary>
internal closed record RegisterEffect
{
    private RegisterEffect()
    {
    }

    /// <summary>Sends a request to a voter, which may be this node. The message may be lost.</summary>
    public sealed record Send(string Voter, RegisterReplicaRequest Request) : RegisterEffect;

    /// <summary>Replies to a request if this node may still act at its epoch. The reply has no <c>Seq</c> yet.</summary>
    public sealed record Answer(long Ticket, Reply Reply) : RegisterEffect;

    /// <summary>A voter was read at a higher epoch. The leader must win an epoch above it.</summary>
    public sealed record Outbid(string Voter, long Epoch) : RegisterEffect;

    /// <summary>Enough voters were read to determine the registers.</summary>
    /// <param name="Count">The number of registers.</param>
    /// <param name="Whole">The number of complete replicas.</param>
    /// <param name="WereWhole">The number of replicas that were complete at any time, in any voter set.</param>
    public sealed record Found(int Count, int Whole, int WereWhole) : RegisterEffect;
}

/// <summary>
/// The leader's immutable register state for one epoch. <see cref="RegisterRules"/> computes the next state. The next leader
/// starts again from the voters' replicas.
/// </summary>
internal sealed record RegisterLeaderState
{
    public required ManagerRun Self { get; init; }

    public required VoterSet Voters { get; init; }

    public required long Epoch { get; init; }

    /// <summary>The last sequence number used.</summary>
    public long Seq { get; init; }

    /// <summary>The state of each voter's replica.</summary>
    public required ImmutableSortedDictionary<string, VoterReplica> Replicas { get; init; }

    /// <summary>The values that the voters should store; null until enough voters have been read.</summary>
    public ImmutableSortedDictionary<string, Register>? Registers { get; init; }

    /// <summary>Whether a majority has been complete, so that requests are served.</summary>
    public bool Serves { get; init; }

    /// <summary>The pending requests, by register name.</summary>
    public ImmutableDictionary<string, RegisterQueue> Queues { get; init; } = ImmutableDictionary.Create<string, RegisterQueue>(StringComparer.Ordinal);

    /// <summary>The number of pending requests.</summary>
    public int Waiting { get; init; }

    /// <summary>The voters that have not been read, while the majority that has been read has too few complete replicas.</summary>
    public ImmutableArray<string> Awaited => Registers is null && Replicas.Values.Count(replica => replica.IsRead) >= Voters.Majority
        ? [.. Replicas.Values.Where(replica => !replica.IsRead).Select(replica => replica.Voter)]
        : [];

    /// <summary>Returns the value that the voters should store for a name.</summary>
    public Register Find(string name) => Registers!.GetValueOrDefault(name) ?? Register.None(name, Epoch);

    public RegisterLeaderState With(VoterReplica replica) => this with { Replicas = Replicas.SetItem(replica.Voter, replica) };
}

/// <summary>Size limits and timeouts for registers.</summary>
internal static class RegisterLimits
{
    /// <summary>The maximum number of registers in a fleet.</summary>
    public const int MaxNames = 4096;

    /// <summary>The maximum number of pending requests on the leader.</summary>
    public const int MaxWaiting = 1024;

    /// <summary>The maximum number of pending requests for one register.</summary>
    public const int MaxWaitingPerName = 64;

    /// <summary>
    /// No register is added to a message once it has this size. The encoded message may be several times larger.
    /// </summary>
    public const int PageBytes = 8 * 1024;

    /// <summary>How long the leader waits for a voter's reply before it resends the request.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How often the leader checks that a complete replica is still complete.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    /// <summary>How long a request may wait in the queue. The caller has timed out by then.</summary>
    public static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(2);
}

/// <summary>The requests for one register, in order of arrival.</summary>
/// <param name="InFlight">The change that the voters are storing. All other requests, including reads, wait for it.</param>
/// <param name="Waiting">The other requests.</param>
internal sealed record RegisterQueue(PendingRegister? InFlight, ImmutableList<PendingRegister> Waiting)
{
    public static readonly RegisterQueue Empty = new(null, []);
}

/// <summary>The result of a decision: the next state and the effects to run, in order.</summary>
internal sealed record RegisterStep(RegisterLeaderState State, ImmutableList<RegisterEffect> Effects)
{
    public static RegisterStep Of(RegisterLeaderState state) => new(state, []);

    public RegisterStep With(RegisterLeaderState state) => new(state, Effects);

    public RegisterStep With(VoterReplica replica) => With(State.With(replica));

    public RegisterStep Then(RegisterEffect effect) => new(State, Effects.Add(effect));

    /// <summary>Replies to a request and decrements the pending count.</summary>
    public RegisterStep Answer(PendingRegister pending, Reply reply) =>
        With(State with { Waiting = State.Waiting - 1 }).Then(new RegisterEffect.Answer(pending.Ticket, reply));
}

/// <summary>The leader's view of one voter's replica. The replica is first read, then updated, and finally settled.</summary>
internal sealed record VoterReplica(string Voter)
{
    private static readonly ImmutableSortedSet<string> Nothing = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>The voter's run that is being read; null before its first reply.</summary>
    public string? Run { get; init; }

    /// <summary>The registers that the voter reported.</summary>
    public ImmutableSortedDictionary<string, Register> Found { get; init; } = RegisterReplica.NoRegisters;

    /// <summary>Whether all pages have been read.</summary>
    public bool IsRead { get; init; }

    /// <summary>See <see cref="RegisterReplicaReply.Page"/>.</summary>
    public long Whole { get; init; }

    /// <summary>See <see cref="RegisterReplicaReply.Page"/>.</summary>
    public bool IsWhole { get; init; }

    /// <summary>The registers that the voter still has to store.</summary>
    public ImmutableSortedSet<string> Missing { get; init; } = Nothing;

    /// <summary>The last register sent. The next batch starts after it, so that no register starves.</summary>
    public string? LastSent { get; init; }

    /// <summary>Whether the replica is marked complete. Only then does it count towards a write majority.</summary>
    public bool IsSettled { get; init; }

    /// <summary>The request in flight. There is at most one.</summary>
    public RegisterReplicaRequest? Open { get; init; }

    /// <summary>When the request in flight was sent or, without one, when the voter last replied.</summary>
    public TimeSpan At { get; init; }

    /// <summary>
    /// Returns the voter's entry for a name. A missing entry is also information if the replica was once complete.
    /// </summary>
    public Register Entry(string name) => Found.TryGetValue(name, out var found)
        ? found with { Epoch = Math.Max(found.Epoch, Whole) }
        : Register.None(name, Whole);

    /// <summary>Whether the voter has stored the current value of a register.</summary>
    public bool Has(string name) => IsSettled && !Missing.Contains(name);

    /// <summary>Computes which registers the voter still has to store.</summary>
    public VoterReplica Compare(ImmutableSortedDictionary<string, Register> wanted) => this with
    {
        Missing = Nothing
            .Union(wanted.Values.Where(register => !register.HasSameValueAs(Found.GetValueOrDefault(register.Name))).Select(register => register.Name))
            .Union(Found.Values.Where(found => found.Revision > 0 && !wanted.ContainsKey(found.Name)).Select(found => found.Name)),
        Found = RegisterReplica.NoRegisters,
    };
}
