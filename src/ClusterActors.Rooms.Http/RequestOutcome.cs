using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Watching;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace ClusterActors.Rooms.Http;

/// <summary>A feature of a request that remembers its refusal, also after the application has caught the exception.</summary>
internal sealed class RequestOutcome(HttpResponse response, Func<RoomException, int> statusOf)
{
    private static readonly HashSet<string> HeadersOfSuccess = new(StringComparer.OrdinalIgnoreCase)
    {
        HeaderNames.CacheControl, HeaderNames.Expires, HeaderNames.ETag, HeaderNames.LastModified,
        HeaderNames.ContentType, HeaderNames.ContentLength, HeaderNames.ContentEncoding, HeaderNames.ContentDisposition,
    };

    private KeyValuePair<string, StringValues>[] _headers = [];
    private (Endpoint Endpoint, PathString Path) _entered;
    private Exception? _thrown;
    private bool _hadStarted;
    private bool _isOverruled;

    /// <summary>The refusal that the client has not got yet.</summary>
    public RoomException? Refusal { get; private set; }

    /// <summary>Whether the refusal has interrupted a body.</summary>
    public bool IsCutShort => Refusal is not null && _hadStarted;

    /// <summary>Whether the application has called <see cref="HttpResponse.CompleteAsync"/>.</summary>
    public bool IsCompleted { get; set; }

    /// <summary>Replaces the status of a failure with that of the refusal, so that request logs further out see what the client gets.</summary>
    /// <returns>Whether the application's reply is void. It stays so, because a part of its body may be gone.</returns>
    public bool TryOverrule()
    {
        if (Refusal is null)
            return _isOverruled = false;
        if (!response.HasStarted && (response.StatusCode == StatusCodes.Status500InternalServerError || IsMethodRejected()))
            (_isOverruled, response.StatusCode) = (true, statusOf(Refusal));
        return _isOverruled;
    }

    /// <summary>Notes the headers of the middleware that has run so far, such as a request id. A refusal keeps them.</summary>
    public void KeepHeaders() => _headers = response.Headers.Count == 0 ? [] : [.. response.Headers];

    /// <summary>Notes that an endpoint begins. A retry has a new outcome, but an error page belongs to the old one.</summary>
    public void Enter(Endpoint endpoint)
    {
        var entered = (endpoint, response.HttpContext.Request.Path);
        if (Refusal is not null && entered != _entered)
            return;
        (_entered, _thrown, Refusal) = (entered, null, null);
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
        (_thrown, _hadStarted, Refusal) = (failure, response.HasStarted, isStop ? (RoomException)failure : ClientRefusal.OfStream(failure));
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

    // The router replies 405 if the error page does not accept the request's method. Only its own endpoint has no route and no metadata.
    private bool IsMethodRejected()
    {
        if (response.StatusCode != StatusCodes.Status405MethodNotAllowed)
            return false;
        var http = response.HttpContext;
        return (http.Features.Get<IStatusCodeReExecuteFeature>()?.Endpoint ?? http.GetEndpoint()) is { Metadata.Count: 0 } and not RouteEndpoint;
    }

    private bool Wraps(Exception? failure) => failure is not null && (failure == _thrown || Wraps(failure.InnerException));
}
