using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Watching;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace ClusterActors.Rooms.Http;

/// <summary>A feature of a request that remembers its refusal, also after the application has caught the exception.</summary>
internal sealed class RequestOutcome(HttpResponse response)
{
    private static readonly HashSet<string> HeadersOfSuccess = new(StringComparer.OrdinalIgnoreCase)
    {
        HeaderNames.CacheControl, HeaderNames.Expires, HeaderNames.ETag, HeaderNames.LastModified,
        HeaderNames.ContentType, HeaderNames.ContentLength, HeaderNames.ContentEncoding, HeaderNames.ContentDisposition,
    };

    private KeyValuePair<string, StringValues>[] _headers = [];
    private Endpoint? _endpoint;
    private Exception? _thrown;
    private bool _hadStarted;

    /// <summary>The refusal that the client has not got yet.</summary>
    public RoomException? Refusal { get; private set; }

    /// <summary>Whether the application is replying to a refusal as if it were a failure of the server.</summary>
    public bool IsMistakenForFailure => Refusal is not null && response is { HasStarted: false, StatusCode: StatusCodes.Status500InternalServerError };

    /// <summary>Whether the refusal has interrupted a body.</summary>
    public bool IsCutShort => Refusal is not null && _hadStarted;

    /// <summary>Notes the headers of the middleware that has run so far, such as a request id. A refusal keeps them.</summary>
    public void KeepHeaders() => _headers = response.Headers.Count == 0 ? [] : [.. response.Headers];

    /// <summary>Notes that an endpoint begins. A retry has a new outcome, but an error page belongs to the old one.</summary>
    public void Enter(Endpoint endpoint)
    {
        if (Refusal is not null && endpoint != _endpoint)
            return;
        (_endpoint, _thrown, Refusal) = (endpoint, null, null);
        KeepHeaders();
    }

    /// <summary>Notes the exception that the request has now. A new failure replaces an earlier refusal.</summary>
    /// <returns>Whether the exception stands for a refusal.</returns>
    public bool Note(Exception failure)
    {
        // An error handler gets an InvalidOperationException if it sets the status of a response that has started.
        if (Refusal is not null && (Wraps(failure) || (_hadStarted && failure is InvalidOperationException)))
            return true;
        var isStop = failure is RoomException { Error: RoomError.Unavailable } && ResponseScope.Current is { HasStopped: true };
        (_thrown, _hadStarted, Refusal) = (failure, response.HasStarted, isStop ? (RoomException)failure : ClientRefusal.Of(failure));
        return Refusal is not null;
    }

    /// <summary>Returns the refusal in order to send it. As after any exception, the cookies and the cache headers of a success are dropped.</summary>
    public RoomException TakeRefusal()
    {
        if (!response.HasStarted)
        {
            response.Clear();
            foreach (var (name, value) in _headers.Where(header => !HeadersOfSuccess.Contains(header.Key)))
                response.Headers[name] = value;
        }

        var refusal = Refusal!;
        Refusal = null;
        return refusal;
    }

    private bool Wraps(Exception? failure) => failure is not null && (failure == _thrown || Wraps(failure.InnerException));
}
