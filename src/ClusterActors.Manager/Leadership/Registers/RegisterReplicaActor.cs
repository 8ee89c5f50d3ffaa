using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Leadership.Registers;

/// <summary>
/// Stores a voter's registers, on its own thread, and replies once the change is durable. After a failed write it sends no
/// reply and rereads the file before the next request.
/// </summary>
internal sealed class RegisterReplicaActor : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly RegisterFile _file;
    private readonly LeadershipGate _gate;
    private RegisterReplica? _replica;
    private string? _failure;

    public RegisterReplicaActor(RegisterFile file, LeadershipGate gate)
    {
        _file = file;
        _gate = gate;
    }

    public static Props Props(RegisterFile file, LeadershipGate gate) =>
        Akka.Actor.Props.Create(() => new RegisterReplicaActor(file, gate)).WithDispatcher(LeadershipStoreActor.Dispatcher);

    protected override void OnReceive(object message)
    {
        if (message is RegisterReplicaRequest request)
            HandleRequest(request);
        else
            Unhandled(message);
    }

    private void HandleRequest(RegisterReplicaRequest request)
    {
        if (_gate.Newest?.State is not { Voter: { } voter } state || (_replica ??= Load()) is not { } replica)
            return;
        var (next, reply) = RegisterReplicaRules.Handle(replica, request, state.Self, voter.Ballot);
        if (reply is not null && (next == replica || Save(next)))
            Sender.Tell(new RegisterCommands.Post(request.From.Node, reply));
    }

    private bool Save(RegisterReplica replica)
    {
        _replica = null;
        try
        {
            _file.Save(replica);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Fail(failure.Message);
            return false;
        }

        _replica = replica;
        _failure = null;
        return true;
    }

    private RegisterReplica? Load()
    {
        switch (_file.Load())
        {
            case Stored<RegisterReplica>.Found found:
                return found.Value;
            case Stored<RegisterReplica>.Damaged { IsUnreadable: true } unreadable:
                Fail(unreadable.Reason);
                return null;
            case Stored<RegisterReplica>.Damaged damaged:
                return SetAside(damaged.Reason);
            case Stored<RegisterReplica>.Missing:
                break;
        }

        return RegisterReplica.Empty;
    }

    // The other voters have the same registers, and the leader replicates them here again.
    private RegisterReplica? SetAside(string reason)
    {
        try
        {
            _log.Error("The registers in {File} cannot be used: {Reason}. The file is kept as {Aside}, and this voter recovers them from the other voters.",
                _file.FilePath, reason, _file.SetAside());
            return RegisterReplica.Empty;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Fail($"{reason}, and it cannot be moved: {failure.Message}");
            return null;
        }
    }

    // The leader retries twice a second, so log each distinct failure only once.
    private void Fail(string reason)
    {
        if (reason != _failure)
            _log.Warning("This voter cannot store registers while {File} is unusable: {Reason}", _file.FilePath, reason);
        _failure = reason;
    }
}

/// <summary>
/// A voter's rules for its registers (A13). It serves only the epoch that its ballot has promised, and what it accepts
/// counts for that whole epoch. Every later leader therefore finds a value that a majority has stored.
/// </summary>
internal static class RegisterReplicaRules
{
    /// <summary>Handles a request from the leader.</summary>
    /// <returns>The new replica, and the reply to send once it is durable; null for no reply.</returns>
    public static (RegisterReplica RegisterReplica, RegisterReplicaReply? Reply) Handle(
        RegisterReplica replica, RegisterReplicaRequest request, ManagerRun self, Ballot ballot)
    {
        // The leader renews with every voter continuously, so an outdated ballot catches up soon.
        if (request.Set != ballot.Voters.Id || !ballot.Admitted || request.Epoch > ballot.Promised)
            return (replica, null);
        var promised = Math.Max(replica.Promised, ballot.Promised);
        if (request.Epoch < promised)
            return (replica, CreateAck(request, self, promised));
        if (request is RegisterReplicaRequest.Read && replica.Promised != request.Epoch)
            replica = replica with { Promised = request.Epoch };
        return request switch
        {
            RegisterReplicaRequest.Read read => (replica, Page(replica, read, self)),
            RegisterReplicaRequest.Write write when write.Run == self.Run && replica.Promised == write.Epoch =>
                (Store(replica, write), CreateAck(write, self, write.Epoch)),
            RegisterReplicaRequest.Settle settle when settle.Run == self.Run && replica.Promised == settle.Epoch =>
                (MarkWhole(replica, settle), CreateAck(settle, self, settle.Epoch)),
            RegisterReplicaRequest.Write or RegisterReplicaRequest.Settle => (replica, CreateAck(request, self, Math.Min(replica.Promised, request.Epoch - 1))),
        };
    }

    private static RegisterReplicaReply.Acknowledged CreateAck(RegisterReplicaRequest request, ManagerRun self, long promised) =>
        new(self, request.Set, request.From.Run, request.Seq, request.Epoch, promised);

    private static RegisterReplicaReply.Page Page(RegisterReplica replica, RegisterReplicaRequest.Read read, ManagerRun self)
    {
        var page = ImmutableArray.CreateBuilder<Register>();
        var (bytes, more) = (0, false);
        foreach (var (name, register) in replica.Registers)
        {
            if (read.After is { } after && string.CompareOrdinal(name, after) <= 0)
                continue;
            more = bytes >= RegisterLimits.PageBytes;
            if (more)
                break;
            page.Add(register);
            bytes += register.Size;
        }

        return new RegisterReplicaReply.Page(
            self, read.Set, read.From.Run, read.Seq, read.Epoch, replica.Whole, replica.IsWholeFor(read.Set), page.ToImmutable(), more);
    }

    // A delayed write must not replace a newer value.
    private static RegisterReplica Store(RegisterReplica replica, RegisterReplicaRequest.Write write)
    {
        var registers = replica.Registers;
        foreach (var register in write.Registers)
        {
            if (!registers.TryGetValue(register.Name, out var kept) || register.IsNewerThan(kept))
                registers = registers.SetItem(register.Name, register);
        }

        return registers == replica.Registers ? replica : replica with { Registers = registers };
    }

    private static RegisterReplica MarkWhole(RegisterReplica replica, RegisterReplicaRequest.Settle settle) => replica.Whole == settle.Epoch
        && replica.WholeFor == settle.Set
        ? replica
        : replica with
        {
            Whole = settle.Epoch,
            WholeFor = settle.Set,
            Registers = replica.Registers.RemoveRange(replica.Registers.Where(register => register.Value.Revision == 0).Select(register => register.Key)),
        };
}

/// <summary>
/// One voter's registers and its promise about them. It is durable before any reply that depends on it is sent.
/// </summary>
internal sealed record RegisterReplica
{
    public static readonly ImmutableSortedDictionary<string, Register> NoRegisters =
        ImmutableSortedDictionary.Create<string, Register>(StringComparer.Ordinal);

    /// <summary>The state of a new voter, or of one that lost its disk.</summary>
    public static readonly RegisterReplica Empty = new();

    /// <summary>
    /// The highest epoch at which the replica was read. It rejects older leaders, and leaders that have not read it.
    /// </summary>
    public long Promised { get; init; }

    /// <summary>The highest epoch whose leader marked this replica complete; 0 before the first.</summary>
    public long Whole { get; init; }

    /// <summary>The voter set at that time. A majority of one set proves nothing about what another set stored.</summary>
    public VoterSetId? WholeFor { get; init; }

    public ImmutableSortedDictionary<string, Register> Registers { get; init; } = NoRegisters;

    /// <summary>Whether the replica was complete in a voter set, or in the one before it, whose majorities overlap with its own (A14).</summary>
    public bool IsWholeFor(VoterSetId set) => Whole > 0 && WholeFor is { } marked && (marked == set || marked.Precedes(set));
}

/// <summary>
/// A voter's reply to a <see cref="RegisterReplicaRequest"/>. <c>Run</c>, <c>Seq</c> and <c>Epoch</c> echo the request.
/// </summary>
/// <remarks>
/// <c>Promised</c> is the highest epoch at which the voter was read. If it equals <c>Epoch</c>, the request is done and
/// durable. If it is higher, there is a newer leader. If it is lower, the voter must be read first.
/// </remarks>
internal closed record RegisterReplicaReply(ManagerRun From, VoterSetId Set, string Run, long Seq, long Epoch, long Promised) : LeadershipMessage(From, Set)
{
    /// <summary>
    /// One page of the voter's registers, in ordinal order of their names. <c>More</c> is true if further pages follow.
    /// </summary>
    /// <remarks>
    /// <c>Whole</c> is the highest epoch whose leader marked the replica complete. It is 0 before the first and after the
    /// registers were lost. <c>IsWhole</c> is true if the mark was set in the current voter set or its predecessor.
    /// </remarks>
    public sealed record Page(
        ManagerRun From, VoterSetId Set, string Run, long Seq, long Epoch, long Whole, bool IsWhole, ImmutableArray<Register> Registers, bool More)
        : RegisterReplicaReply(From, Set, Run, Seq, Epoch, Epoch);

    /// <summary>A reply without registers. <c>Promised</c> shows the result.</summary>
    public sealed record Acknowledged(ManagerRun From, VoterSetId Set, string Run, long Seq, long Epoch, long Promised)
        : RegisterReplicaReply(From, Set, Run, Seq, Epoch, Promised);
}

/// <summary>
/// A register request from the leader to a voter (PROTOCOL.md section 4.8). It may be lost, delayed or duplicated.
/// <c>Seq</c> is unique within an epoch.
/// </summary>
internal closed record RegisterReplicaRequest(ManagerRun From, VoterSetId Set, long Seq, long Epoch) : LeadershipMessage(From, Set)
{
    /// <summary>
    /// Reads the <see cref="RegisterReplicaReply.Page"/> that follows the name <c>After</c>, or the first page if that is
    /// null. The voter then rejects older epochs.
    /// </summary>
    public sealed record Read(ManagerRun From, VoterSetId Set, long Seq, long Epoch, string? After) : RegisterReplicaRequest(From, Set, Seq, Epoch);

    /// <summary>
    /// Stores registers. Revision 0 marks one that does not exist. The reply is <see cref="RegisterReplicaReply.Acknowledged"/>.
    /// </summary>
    /// <remarks><c>Run</c> is the voter's run that was read, because a later run may have found an empty disk.</remarks>
    public sealed record Write(ManagerRun From, VoterSetId Set, long Seq, long Epoch, string Run, ImmutableArray<Register> Registers)
        : RegisterReplicaRequest(From, Set, Seq, Epoch);

    /// <summary>
    /// Marks the replica complete: no other register exists, and each one counts as stored at this epoch. <c>Run</c> and the
    /// reply are as for <see cref="Write"/>.
    /// </summary>
    public sealed record Settle(ManagerRun From, VoterSetId Set, long Seq, long Epoch, string Run) : RegisterReplicaRequest(From, Set, Seq, Epoch);
}

/// <summary>A small named value that the leader stores on the voters.</summary>
/// <param name="Name">The register's name.</param>
/// <param name="Epoch">The epoch of the leader that stored it. If two voters disagree, the higher epoch wins.</param>
/// <param name="Revision">The number of changes; 0 if the register does not exist.</param>
/// <param name="Value">Null if the register does not exist.</param>
internal sealed record Register(string Name, long Epoch, long Revision, string? Value)
{
    // The wire overhead of one register, in bytes.
    private const int Frame = 40;

    /// <summary>The approximate wire size in bytes, without escaping.</summary>
    public int Size => Frame + Encoding.UTF8.GetByteCount(Name) + (Value is null ? 0 : Encoding.UTF8.GetByteCount(Value));

    /// <summary>Represents a register that does not exist.</summary>
    public static Register None(string name, long epoch) => new(name, epoch, 0, null);

    /// <summary>Whether it was stored later than another one of the same name.</summary>
    public bool IsNewerThan(Register other) => Epoch > other.Epoch || (Epoch == other.Epoch && Revision > other.Revision);

    /// <summary>Whether both have the same revision and value.</summary>
    public bool HasSameValueAs(Register? other) => Revision == (other?.Revision ?? 0) && Value == other?.Value;
}
