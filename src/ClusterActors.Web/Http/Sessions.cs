using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace ClusterActors.Web.Http;

/// <summary>The sessions of the dashboard. A cookie is a random id that is useless after its session ends. Thread-safe.</summary>
/// <param name="time">The clock.</param>
/// <param name="node">The node id, which distinguishes the cookies of several nodes behind one name.</param>
internal sealed class Sessions(TimeProvider time, string node)
{
    private sealed record Session(WebUser User, DateTimeOffset End);

    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);

    private const int MaxSessions = 1000;
    private const int Bytes = 32;

    private readonly ConcurrentDictionary<string, Session> _sessions = new(StringComparer.Ordinal);
    private readonly uint _nodeHash = XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(node));

    /// <summary>Returns the name of the session cookie. Browsers send it to every port and path of a host, so each port has its own.</summary>
    public string CookieOf(HttpContext context) =>
        $"{(context.Request.IsHttps ? "__Host-" : "")}clusteractors-{context.Connection.LocalPort}-{_nodeHash:x8}";

    /// <summary>Starts a session and returns its cookie value. At the limit, the oldest session ends.</summary>
    public string Begin(WebUser user)
    {
        var now = time.GetUtcNow();
        foreach (var ended in _sessions.Where(session => session.Value.End <= now))
            _sessions.TryRemove(ended);
        while (_sessions.Count >= MaxSessions && _sessions.MinBy(session => session.Value.End) is { Key: not null } oldest)
            _sessions.TryRemove(oldest);
        var id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(Bytes));
        _sessions[id] = new Session(user, now + Lifetime);
        return id;
    }

    /// <summary>Returns the user of a session, or <see langword="null"/> if it has ended.</summary>
    public WebUser? Find(string id) => _sessions.TryGetValue(id, out var session) && session.End > time.GetUtcNow() ? session.User : null;

    public void End(string id) => _sessions.TryRemove(id, out _);
}
