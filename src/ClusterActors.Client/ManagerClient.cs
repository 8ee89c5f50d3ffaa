using System.Security.Cryptography;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>
/// Sends requests to the managers of a fleet: allocations (action 0), views (9, 75), worker commands (2-5, 7, 8, 10-13,
/// 78), leadership changes (6, 71, 72) and records about data (76, 77). See PROTOCOL.md section 4.
/// </summary>
/// <remarks>
/// The client tries the managers in order, and reuses the working connection until <see cref="DisposeAsync"/>. It follows
/// redirects to the leader. While there is no leader, it retries for <see cref="ClientSettings.AuthorityWait"/>. It handles one
/// request at a time.
/// </remarks>
public sealed class ManagerClient : IAsyncDisposable
{
    private readonly ClientSettings _settings;
    private readonly ManagerRequester _requester;
    private int _busy;

    /// <summary>Creates a client. It connects with the first request.</summary>
    /// <param name="managers">The cluster ports of one or more managers, in the order in which to try them.</param>
    /// <param name="settings">Timeouts, limits and credentials.</param>
    /// <param name="time">The clock for timeouts.</param>
    /// <exception cref="ArgumentException">The list of managers is empty.</exception>
    public ManagerClient(IReadOnlyList<ServerAddress> managers, ClientSettings? settings = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(managers);
        if (managers.Count == 0)
            throw new ArgumentException("Specify at least one manager.", nameof(managers));
        Managers = managers;
        _settings = settings ?? new ClientSettings();
        _requester = new ManagerRequester(managers, _settings, time ?? TimeProvider.System);
    }

    /// <summary>The managers, in the order in which they are tried.</summary>
    public IReadOnlyList<ServerAddress> Managers { get; }

    /// <summary>Requests a worker to connect to (action 0).</summary>
    /// <param name="key">Clients with the same key get the same worker while it is up. 1-256 characters. CshBBrain managers
    /// ignore it.</param>
    /// <param name="explain">Whether to list why each worker was or was not chosen. CshBBrain managers ignore it.</param>
    /// <param name="origin">The name of a local store. Selects its current primary, regardless of the key.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="ArgumentException">The key is empty or too long, or the origin is not a valid node id.</exception>
    /// <exception cref="ManagerUnreachableException">No manager replied.</exception>
    /// <exception cref="RequestRefusedException">
    /// A manager refused, usually with <see cref="FailureCode.NoCapacity"/>, or with <see cref="FailureCode.NotAuthority"/> if no
    /// leader was found in time.
    /// </exception>
    /// <exception cref="InvalidOperationException">Another request is in flight.</exception>
    public Task<WorkerAllocation> AllocateAsync(
        string? key = null, bool explain = false, string? origin = null, CancellationToken cancellation = default) =>
        AskForWorkerAsync(key, explain, origin, avoid: null, cancellation);

    /// <summary>Returns all servers and their reports (action 9).</summary>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="ManagerUnreachableException">No manager replied.</exception>
    /// <exception cref="RequestRefusedException">A manager refused. CshBBrain managers do not support views.</exception>
    /// <exception cref="InvalidOperationException">Another request is in flight.</exception>
    internal Task<ViewReply> ViewAsync(CancellationToken cancellation = default) =>
        ViewAsync(0, cancellation);

    /// <summary>Returns all servers, and the newest events that the replying manager has seen (action 9).</summary>
    /// <param name="events">The maximum number of events, 0 to <see cref="FleetEvent.MaxEvents"/>.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="events"/> is out of range.</exception>
    /// <exception cref="ManagerUnreachableException">No manager replied.</exception>
    /// <exception cref="RequestRefusedException">A manager refused. Events require viewer access, even if anonymous views
    /// are allowed.</exception>
    /// <exception cref="InvalidOperationException">Another request is in flight.</exception>
    internal Task<ViewReply> ViewAsync(int events, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(events);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(events, FleetEvent.MaxEvents);
        return AskAsync(new ManagerCall(new ViewRequest { Events = events }, _settings.Timeout), Replies.ReadView, cancellation);
    }

    /// <summary>Returns the leader's view of all partitions and local stores (action 75).</summary>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="ManagerUnreachableException">No manager replied.</exception>
    /// <exception cref="RequestRefusedException">A manager refused, with <see cref="FailureCode.UnknownAction"/> if it does not
    /// support the request, or with <see cref="FailureCode.NotAuthority"/> if no leader was found in time.</exception>
    /// <exception cref="InvalidOperationException">Another request is in flight.</exception>
    internal Task<DataView> DataAsync(CancellationToken cancellation = default) => AskLeaderAsync(
        new InventoryRequest.View(),
        reply => DataView.TryRead(reply, out var view, out var reason) ? view! : throw new LinkException($"sent a reply that cannot be read: {reason}"),
        cancellation);

    /// <summary>Records that a backup of the whole fleet has just been completed (action 76). It requires operator access.</summary>
    /// <param name="by">The caller's name for the log, 1-128 bytes without control characters.</param>
    /// <param name="cancellation">Cancels the wait. The backup may still be recorded.</param>
    /// <exception cref="ArgumentException"><paramref name="by"/> is invalid.</exception>
    /// <inheritdoc cref="DataAsync" path="/exception"/>
    internal Task RecordBackupAsync(string? by = null, CancellationToken cancellation = default)
    {
        CheckBy(by);
        return AskLeaderAsync(new InventoryRequest.RecordBackup(by), reply => reply, cancellation);
    }

    /// <summary>
    /// Gives up a local store that is not served (action 77). <b>Its remaining copies are deleted.</b> It requires operator access.
    /// </summary>
    /// <param name="origin">The name of the store.</param>
    /// <param name="by">The caller's name for the log, 1-128 bytes without control characters.</param>
    /// <param name="cancellation">Cancels the wait. The store may still be retired.</param>
    /// <exception cref="ArgumentException">A string is empty, is too long or contains control characters.</exception>
    /// <inheritdoc cref="DataAsync" path="/exception"/>
    internal Task RetireAsync(string origin, string? by = null, CancellationToken cancellation = default)
    {
        CheckName(origin, nameof(origin));
        CheckBy(by);
        return AskLeaderAsync(new InventoryRequest.Retire(origin, by), reply => reply, cancellation);
    }

    /// <summary>Declares that a worker which is gone will not return (action 87). It requires operator access.</summary>
    /// <inheritdoc cref="DataAsync" path="/exception"/>
    internal Task DismissAsync(string node, string? by, CancellationToken cancellation) =>
        AskLeaderAsync(new InventoryRequest.Dismiss(node, by), reply => reply, cancellation);

    /// <summary>Declares that the fleet is new (action 88). It requires operator access.</summary>
    /// <inheritdoc cref="DataAsync" path="/exception"/>
    internal Task BootstrapAsync(string? by, CancellationToken cancellation) =>
        AskLeaderAsync(new InventoryRequest.Bootstrap(by), reply => reply, cancellation);

    /// <summary>Sends a command to a running worker (actions 2-5, 7, 8, 10 and 11).</summary>
    /// <remarks>
    /// If the reply is lost, the client resends the command with the same seq, once to the same manager and then to the others.
    /// The worker executes it only once (PROTOCOL.md section 4.4).
    /// </remarks>
    /// <param name="node">Node id of the worker, 1-128 bytes without control characters.</param>
    /// <param name="command">The command.</param>
    /// <param name="seq">The id of the command, 1-32 characters. By default a new one. A used id returns the earlier
    /// result.</param>
    /// <param name="by">The caller's name for the audit log, 1-128 bytes without control characters.</param>
    /// <param name="cancellation">Cancels the wait. The command may still be executed.</param>
    /// <exception cref="ArgumentException">A string is empty, is too long or contains control characters.</exception>
    /// <exception cref="ManagerUnreachableException">No manager accepted the command.</exception>
    /// <exception cref="CommandUncertainException">The command was sent, but no reply arrived.</exception>
    /// <exception cref="RequestRefusedException">The manager or the worker refused.</exception>
    /// <exception cref="InvalidOperationException">Another request is in flight.</exception>
    internal Task<CommandOutcome> CommandAsync(
        string node, ServerCommand command, string? seq = null, string? by = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        return CommandAsync(node, command, seq, by, Replies.ReadOutcome, cancellation);
    }

    /// <summary>
    /// Lists the clients of a worker, newest first (action 12). The list has personal data, so it requires operator access.
    /// </summary>
    /// <param name="node">Node id of the worker, 1-128 bytes without control characters.</param>
    /// <param name="which">Selects clients. By default all are listed.</param>
    /// <param name="before">For the next page: the lowest <see cref="ClientView.Id"/> of the previous page.</param>
    /// <param name="most">The page size, 1 to <see cref="ClientPage.MaxClients"/>.</param>
    /// <param name="by">The caller's name for the audit log, 1-128 bytes without control characters.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="ArgumentException">An argument is invalid.</exception>
    /// <exception cref="ManagerUnreachableException">No manager accepted the request.</exception>
    /// <exception cref="CommandUncertainException">The request was sent, but no reply arrived.</exception>
    /// <exception cref="RequestRefusedException">The manager or the worker refused, with
    /// <see cref="FailureCode.UnknownAction"/> if either is too old.</exception>
    /// <exception cref="InvalidOperationException">Another request is in flight.</exception>
    internal Task<ClientPage> ClientsAsync(
        string node,
        ClientFilter? which = null,
        long? before = null,
        int most = ClientPage.UsualClients,
        string? by = null,
        CancellationToken cancellation = default)
    {
        which ??= ClientFilter.All;
        CheckFilter(which);
        if (before is { } id)
            ArgumentOutOfRangeException.ThrowIfNegative(id, nameof(before));
        ArgumentOutOfRangeException.ThrowIfLessThan(most, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(most, ClientPage.MaxClients);
        return CommandAsync(
            node, new ServerCommand.ListClients(which, before, most), null, by, static (answer, _) => Replies.ReadClients(answer), cancellation);
    }

    /// <summary>Makes a server the leader (action 6).</summary>
    /// <remarks>
    /// If you send this to that server itself, it also works without a leader. The server then starts an election.
    /// </remarks>
    /// <param name="node">Node id of the new leader, 1-128 bytes without control characters.</param>
    /// <param name="by">The caller's name for the audit log, 1-128 bytes without control characters.</param>
    /// <param name="cancellation">Cancels the wait. The leader may still change.</param>
    /// <returns>The new leader, once it is active.</returns>
    /// <exception cref="ArgumentException">A string is empty, is too long or contains control characters.</exception>
    /// <exception cref="ManagerUnreachableException">No manager accepted the request.</exception>
    /// <exception cref="AuthorityUncertainException">The request was sent, but no reply arrived.</exception>
    /// <exception cref="RequestRefusedException">A manager refused.</exception>
    /// <exception cref="InvalidOperationException">Another request is in flight.</exception>
    internal Task<AuthorityOutcome> HandOverAsync(string node, string? by = null, CancellationToken cancellation = default)
    {
        CheckName(node, nameof(node));
        CheckBy(by);
        var request = new AuthorityMove { Node = node, By = by, Seq = CommandSeq.New() };
        var call = ForLeader(request, cause => new AuthorityUncertainException($"{node} may have become the leader", cause));
        return AskAsync(call, Replies.ReadHandover, cancellation);
    }

    /// <summary>
    /// Forces the first manager in the list to continue with only these voters (action 71). Use it when a majority of the voters
    /// is permanently lost. <b>Stop every omitted voter first</b>, or the fleet may split in two.
    /// </summary>
    /// <remarks>The request is sent once, and only to that server.</remarks>
    /// <param name="voters">The new voters, 1-5 distinct addresses.</param>
    /// <param name="by">The caller's name for the audit log, 1-128 bytes without control characters.</param>
    /// <param name="cancellation">Cancels the wait. The voters may still change.</param>
    /// <exception cref="ArgumentException">There are too few, too many or duplicate voters, or a string is invalid.</exception>
    /// <exception cref="ManagerUnreachableException">The server is unreachable.</exception>
    /// <exception cref="AuthorityUncertainException">The request was sent, but no reply arrived.</exception>
    /// <exception cref="RequestRefusedException">The server refused.</exception>
    /// <exception cref="InvalidOperationException">Another request is in flight.</exception>
    internal Task<AuthorityOutcome> ForceAuthorityAsync(
        IReadOnlyList<ServerAddress> voters, string? by = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(voters);
        if (voters.Count is 0 or > ForceAuthorityRequest.MaxVoters || voters.Distinct().Count() != voters.Count)
            throw new ArgumentException($"Specify 1-{ForceAuthorityRequest.MaxVoters} distinct voters.", nameof(voters));
        CheckBy(by);
        var request = new ForceAuthorityRequest([.. voters.Select(voter => voter.ToString())]) { By = by, Seq = CommandSeq.New() };
        return AskAsync(ForFirstManager(request, $"{Managers[0]} may have switched to these voters"), Replies.ReadAuthority, cancellation);
    }

    /// <summary>Readmits the first manager in the list to elections, after it has lost its voter state (action 72).</summary>
    /// <remarks>The request is sent once, and only to that server.</remarks>
    /// <param name="by">The caller's name for the audit log, 1-128 bytes without control characters.</param>
    /// <param name="cancellation">Cancels the wait. The voter may still be readmitted.</param>
    /// <exception cref="ArgumentException"><paramref name="by"/> is empty, is too long or contains control
    /// characters.</exception>
    /// <exception cref="ManagerUnreachableException">The server is unreachable.</exception>
    /// <exception cref="AuthorityUncertainException">The request was sent, but no reply arrived.</exception>
    /// <exception cref="RequestRefusedException">The server refused.</exception>
    /// <exception cref="InvalidOperationException">Another request is in flight.</exception>
    internal Task<AuthorityOutcome> ReadmitAsync(string? by = null, CancellationToken cancellation = default)
    {
        CheckBy(by);
        var request = new ReadmitRequest { By = by, Seq = CommandSeq.New() };
        return AskAsync(ForFirstManager(request, $"{Managers[0]} may have been readmitted"), Replies.ReadAuthority, cancellation);
    }

    /// <summary>Lets a running server vote in leader elections (action 110). It is safe to repeat.</summary>
    /// <param name="node">Node id or cluster address of the server.</param>
    /// <param name="by">The caller's name for the audit log, 1-128 bytes without control characters.</param>
    /// <param name="cancellation">Cancels the wait. The voters may still change.</param>
    /// <returns>The cluster addresses of the voters, once they have elected the leader.</returns>
    /// <inheritdoc cref="HandOverAsync" path="/exception"/>
    internal Task<IReadOnlyList<string>> AddVoterAsync(string node, string? by = null, CancellationToken cancellation = default) =>
        ChangeVotersAsync(node, adds: true, by, cancellation);

    /// <summary>Removes a voter other than the leader (action 110).</summary>
    /// <inheritdoc cref="AddVoterAsync"/>
    internal Task<IReadOnlyList<string>> RemoveVoterAsync(string node, string? by = null, CancellationToken cancellation = default) =>
        ChangeVotersAsync(node, adds: false, by, cancellation);

    /// <summary>Closes the connection.</summary>
    public ValueTask DisposeAsync() => _requester.CloseAsync();

    /// <summary>Requests a worker, preferably not one of those in <paramref name="avoid"/>.</summary>
    internal Task<WorkerAllocation> AllocateAnotherAsync(string? key, string? origin, KeyList? avoid, CancellationToken cancellation) =>
        AskForWorkerAsync(key, explain: false, origin, avoid, cancellation);

    /// <summary>Asks any manager about the fleet's rooms.</summary>
    internal async Task<Protocol.Rooms.RoomsView> RoomsAsync(Protocol.Rooms.RoomsRequest request, CancellationToken cancellation)
    {
        var view = await AskAsync(new ManagerCall(request, _settings.CommandTimeout), Replies.ReadRooms, cancellation).ConfigureAwait(false);

        // The coordinator reads the store, unless it cannot.
        return request.Node is null && (request.Id ?? request.Prefix) is not null
            && view.Workers.Any(worker => worker.Node == view.Coordinator && worker.Problem is not null)
            && view.Workers.FirstOrDefault(worker => worker.Problem is null) is { } other
            ? await RoomsAsync(request with { Node = other.Node }, cancellation).ConfigureAwait(false)
            : view;
    }

    /// <summary>Asks any manager about the fleet's jobs and schedules. An order is never sent twice.</summary>
    /// <exception cref="OrderUncertainException">An order was sent, but no reply arrived.</exception>
    internal Task<Protocol.Rooms.JobsView> JobsAsync(Protocol.Rooms.JobsRequest request, CancellationToken cancellation)
    {
        var call = new ManagerCall(request, _settings.CommandTimeout);
        return AskAsync(
            request.Order is null ? call : call with { IsSentOnce = true, Uncertain = cause => new OrderUncertainException(cause) },
            Replies.ReadJobs,
            cancellation);
    }

    /// <summary>Asks any manager about the fleet's projections.</summary>
    internal Task<Protocol.Rooms.ProjectionsView> ProjectionsAsync(Protocol.Rooms.ProjectionsRequest request, CancellationToken cancellation) =>
        AskAsync(new ManagerCall(request, _settings.CommandTimeout), Replies.ReadProjections, cancellation);

    /// <summary>Asks any manager what the fleet's hubs and rooms have done recently.</summary>
    internal Task<Protocol.Activity.ActivityView> ActivityAsync(Protocol.Activity.ActivityRequest request, CancellationToken cancellation) =>
        AskAsync(new ManagerCall(request, _settings.CommandTimeout), Replies.ReadActivity, cancellation);

    /// <summary>Makes the first server in the list read again what it holds in memory of the fleet store.</summary>
    internal Task RefreshAsync(Protocol.Partitions.RefreshRequest request, CancellationToken cancellation) => AskAsync(
        new ManagerCall(request, Protocol.Partitions.RefreshRequest.Timeout) { IsFirstManagerOnly = true },
        answer => answer.Reply.IsDone ? answer.Reply : throw Replies.Refusal(answer),
        cancellation);

    /// <summary>Makes the first server in the list hold its rooms for an import, or end that hold.</summary>
    internal Task<Protocol.Partitions.HoldStatus> HoldAsync(Protocol.Partitions.HoldRequest request, CancellationToken cancellation) => AskAsync(
        new ManagerCall(request, _settings.Timeout) { IsFirstManagerOnly = true },
        answer => answer.Reply.IsDone ? Protocol.Partitions.HoldStatus.Read(answer.Reply) : throw Replies.Refusal(answer),
        cancellation);

    /// <summary>Makes the first server in the list read its configuration again.</summary>
    internal Task<Protocol.Reloading.ReloadResult> ReloadAsync(Protocol.Reloading.ReloadRequest request, CancellationToken cancellation) => AskAsync(
        new ManagerCall(request, _settings.CommandTimeout) { IsFirstManagerOnly = true },
        answer => Protocol.Reloading.ReloadResult.Read(answer.Reply) ?? throw Replies.Refusal(answer.Reply.IsDone
            ? answer with { Reply = Reply.Failed(FailureCode.Internal, "its result is missing or malformed") }
            : answer),
        cancellation);

    private static void CheckName(string node, string parameter)
    {
        if (!CommandRequest.IsName(node))
            throw new ArgumentException($"A node id must have 1-{CommandRequest.MaxNameBytes} bytes and no control characters.", parameter);
    }

    private static void CheckFilter(ClientFilter which)
    {
        if (which.WhyNot() is { } wrong)
            throw new ArgumentException($"The {wrong}.", nameof(which));
    }

    private static void CheckBy(string? by)
    {
        if (by is not null && !CommandRequest.IsName(by))
            throw new ArgumentException($"The caller's name must have 1-{CommandRequest.MaxNameBytes} bytes and no control characters.", nameof(by));
    }

    private Task<IReadOnlyList<string>> ChangeVotersAsync(string node, bool adds, string? by, CancellationToken cancellation)
    {
        CheckName(node, nameof(node));
        CheckBy(by);
        var request = new VoterChangeRequest(node, adds) { By = by, Seq = CommandSeq.New() };
        var call = ForLeader(request, cause => new AuthorityUncertainException("the voters may have changed", cause));
        return AskAsync(call, Replies.ReadVoters, cancellation);
    }

    /// <summary>
    /// Creates a request that is sent once, and only to the first manager. Repeating or redirecting it would do harm.
    /// </summary>
    private ManagerCall ForFirstManager(Message request, string what) => new(request, _settings.CommandTimeout)
    {
        IsFirstManagerOnly = true,
        Uncertain = cause => new AuthorityUncertainException(what, cause),
    };

    /// <summary>Creates a request for the leader that is safe to repeat, because its seq identifies it.</summary>
    private ManagerCall ForLeader(Message request, Func<FleetException, FleetException> uncertain) =>
        new(request, _settings.CommandTimeout) { LeaderTimeout = _settings.AuthorityWait, IsRepeatable = true, Uncertain = uncertain };

    private Task<T> CommandAsync<T>(
        string node, ServerCommand command, string? seq, string? by, Func<ManagerReply, CommandRequest, T> read, CancellationToken cancellation)
    {
        CheckName(node, nameof(node));
        CheckBy(by);
        if (seq is { Length: 0 or > Message.MaxSeqLength })
            throw new ArgumentException($"A seq must have 1-{Message.MaxSeqLength} characters, not {seq.Length}.", nameof(seq));
        var request = new CommandRequest(command) { Node = node, By = by, Seq = seq ?? CommandSeq.New() };
        var call = ForLeader(request, cause => new CommandUncertainException(node, request.Seq, cause));
        return AskAsync(call, answer => read(answer, request), cancellation);
    }

    private Task<T> AskLeaderAsync<T>(InventoryRequest request, Func<Reply, T> read, CancellationToken cancellation) => AskAsync(
        new ManagerCall(request, _settings.Timeout) { LeaderTimeout = _settings.AuthorityWait },
        answer => answer.Reply.IsDone ? read(answer.Reply) : throw Replies.Refusal(answer),
        cancellation);

    private Task<WorkerAllocation> AskForWorkerAsync(string? key, bool explain, string? origin, KeyList? avoid, CancellationToken cancellation)
    {
        if (key is { Length: 0 or > AllocateRequest.MaxKeyLength })
            throw new ArgumentException($"A key must have 1-{AllocateRequest.MaxKeyLength} characters, not {key.Length}.", nameof(key));
        if (origin is not null)
            CheckName(origin, nameof(origin));
        var request = new AllocateRequest(key, explain) { Origin = origin, Avoid = avoid };
        var call = new ManagerCall(request, _settings.Timeout) { LeaderTimeout = _settings.AuthorityWait };
        return AskAsync(call, answer => Replies.ReadAllocation(answer) with { Origin = origin }, cancellation);
    }

    private async Task<T> AskAsync<T>(ManagerCall call, Func<ManagerReply, T> read, CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _busy, 1) == 1)
            throw new InvalidOperationException("Another request is in flight. A ManagerClient handles one request at a time.");
        try
        {
            return await _requester.AskAsync(call, read, cancellation).ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref _busy, 0);
        }
    }
}

/// <summary>
/// The result of a leadership change (PROTOCOL.md section 4.6). Values that the server omitted are <see langword="null"/>.
/// </summary>
/// <param name="Node">Node id of the leader, or of the readmitted voter.</param>
/// <param name="Address">Its cluster port.</param>
/// <param name="Epoch">The leader's epoch, or the epoch that the readmitted voter promised.</param>
/// <param name="Took">The duration of the change.</param>
internal sealed record AuthorityOutcome(string? Node, ServerAddress? Address, long? Epoch, TimeSpan? Took);

/// <summary>The result of a command that a worker has executed (PROTOCOL.md section 4.4).</summary>
internal sealed record CommandOutcome
{
    /// <summary>Node id of the worker.</summary>
    public required string Node { get; init; }

    /// <summary>The command.</summary>
    public required ServerCommand Command { get; init; }

    /// <summary>The id of the command. Sending it again returns this result without executing the command.</summary>
    public required string Seq { get; init; }

    /// <summary>The manager that forwarded the command.</summary>
    public required ServerAddress Manager { get; init; }

    /// <summary>
    /// The old value: a number of threads or event loops, the open client ports separated by commas, or 0 or 1 for drain.
    /// <see langword="null"/> from a CshBBrain server.
    /// </summary>
    public string? Before { get; init; }

    /// <summary>The new value, like <see cref="Before"/>.</summary>
    public string? After { get; init; }

    /// <summary>The duration at the worker, or <see langword="null"/> if it was not reported.</summary>
    public TimeSpan? Took { get; init; }

    /// <summary>For drain: the number of connected clients.</summary>
    public int? Clients { get; init; }

    /// <summary>For disconnect: the number of clients that were disconnected.</summary>
    public int? Closed { get; init; }

    /// <summary>The number of removed threads that are still finishing their work.</summary>
    public int Finishing { get; init; }

    /// <summary>For an exchange: the reply of the other worker's handler.</summary>
    public string? Answer { get; init; }

    /// <summary>
    /// For a transfer of entries: the number that arrived. <see cref="After"/> is the key at which to continue.
    /// </summary>
    public int? Entries { get; init; }

    /// <summary>For a transfer of entries: the total number, reported at the start if it is known.</summary>
    public int? AllEntries { get; init; }

    /// <summary>
    /// For a transfer by key: the keys up to <see cref="After"/> that have no entry, or <see langword="null"/> if all exist.
    /// </summary>
    public KeyList? Missing { get; init; }

    /// <summary>For a transfer of entries: whether more remain.</summary>
    public bool HasMore { get; init; }

    /// <summary>False if the change was applied but could not be saved, so that a restart reverts it.</summary>
    public bool IsKept { get; init; } = true;
}

/// <summary>Creates command ids. A worker executes each id only once (PROTOCOL.md section 4.4).</summary>
internal static class CommandSeq
{
    private const int Bytes = 12;

    /// <summary>
    /// Returns a unique id: 96 random bits as 24 hex digits, which cannot be mistaken for a command-line option.
    /// </summary>
    public static string New()
    {
        Span<byte> bits = stackalloc byte[Bytes];
        RandomNumberGenerator.Fill(bits);
        return Convert.ToHexStringLower(bits);
    }
}
