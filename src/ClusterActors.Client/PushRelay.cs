using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Push;

namespace ClusterActors.Client;

/// <summary>
/// Forwards push requests to one worker, and to another when that one is gone. Managers and the console use it, because
/// only workers know the groups. Thread-safe.
/// </summary>
/// <param name="view">Returns the servers of the fleet.</param>
/// <param name="settings">Limits, and the key for operator access.</param>
/// <param name="time">The clock.</param>
internal sealed class PushRelay(Func<CancellationToken, Task<ViewReply>> view, ClientSettings settings, TimeProvider time) : IDisposable
{
    private const int MaxParameterBytes = 64;

    private static readonly TimeSpan DialQueueTimeout = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _dialing = new(1);
    private volatile PushLink? _link;

    /// <summary>Executes a request and returns its result.</summary>
    /// <exception cref="FleetException">The request failed. See <see cref="PushException.MayHaveBeenSent"/>.</exception>
    public async Task<T> ExecuteAsync<T>(PushRequest request, CancellationToken cancellation)
        where T : class
    {
        // A worker would close the link, and fail the other requests on it.
        var content = request.ToContent();
        if (content.Length + MaxParameterBytes > settings.MaxMessageBytes)
            throw new PushException(
                FailureCode.BadRequest,
                $"The request has {content.Length} bytes; the limit is {settings.MaxMessageBytes - MaxParameterBytes} (connection.maxMessageBytes).");
        var failures = new Dictionary<string, string>(StringComparer.Ordinal);
        while (true)
        {
            var link = _link is { IsUsable: true } open && IsCurrent(open) ? open : await DialAsync(failures, cancellation).ConfigureAwait(false);
            try
            {
                var reply = await link.AskAsync(content, cancellation).ConfigureAwait(false);
                return PushJson.Read<T>(reply.Span) ?? throw new PushException(FailureCode.Internal, $"{link.Worker} sent a malformed result.");
            }
            catch (PushException failure) when (failure.Code == FailureCode.Unreachable)
            {
                if (IsCurrent(link))
                    failures[link.Worker] = failure.Message;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _link?.End("is no longer used");
        _dialing.Dispose();
    }

    // Java servers report no version.
    private static IEnumerable<ServerView> Candidates(ViewReply fleet) => fleet.Nodes
        .Where(server => ServerRole.IsWorker(server.Role)
            && server is { State: ServerState.Up or ServerState.Draining, ClustersPort: > 0, Report.Version: not null })
        .OrderBy(server => server.State == ServerState.Draining)
        .ThenBy(_ => Random.Shared.Next());

    // After a rotation, both sides prove the current secrets on a new link.
    private bool IsCurrent(PushLink link) => link.Secrets.SequenceEqual(settings.Key?.Secrets ?? []);

    private async Task<PushLink> DialAsync(Dictionary<string, string> failures, CancellationToken cancellation)
    {
        if (!await _dialing.WaitAsync(DialQueueTimeout, cancellation).ConfigureAwait(false))
            throw new PushException(FailureCode.Unreachable, "No worker has accepted a connection yet. Nothing was done; try again.");
        try
        {
            if (_link is { IsUsable: true } open && IsCurrent(open))
                return open;
            _link?.Retire();
            var secrets = settings.Key?.Secrets ?? [];
            foreach (var worker in Candidates(await view(cancellation).ConfigureAwait(false)).Where(worker => !failures.ContainsKey(worker.Node)))
            {
                try
                {
                    var dialer = new LinkDialer(settings, settings.MaxReplyBytes, time, settings.Key);
                    var connection = await dialer.DialAsync(
                        new ServerAddress(worker.Ip, worker.ClustersPort), settings.Timeout, cancellation).ConfigureAwait(false);
                    return _link = new PushLink(worker.Node, connection) { Secrets = secrets };
                }
                catch (LinkException failure)
                {
                    failures[worker.Node] = $"{worker.Node} {failure.Message}.";
                }
            }

            throw new PushException(FailureCode.Unreachable, failures.Count == 0
                ? "The fleet has no running worker. Nothing was done."
                : $"No worker accepted the request. {string.Join(' ', failures.Values.Take(3))}");
        }
        finally
        {
            _dialing.Release();
        }
    }
}
