using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Net.Http.Headers;

namespace ClusterActors;

/// <summary>Extension methods that serve the browser clients, so that a page needs neither npm nor a build step.</summary>
public static class ScriptEndpoints
{
    /// <summary>
    /// Serves two scripts to anonymous users. <c>/clusteractors/signalr.js</c> is Microsoft's SignalR client, which defines the global
    /// <c>signalR</c>. <c>/clusteractors/live.js</c> defines the global <c>ClusterActors</c>, with <c>connectRooms</c> and other functions.
    /// </summary>
    /// <param name="endpoints">The application, or a route group for another path prefix.</param>
    /// <returns>The conventions of both endpoints.</returns>
    public static IEndpointConventionBuilder MapClusterActorsScripts(this IEndpointRouteBuilder endpoints)
    {
        var scripts = endpoints.MapGroup("/clusteractors").AllowAnonymous().ExcludeFromDescription();
        scripts.MapGet("/signalr.js", Serve("signalr.js"));
        scripts.MapGet("/live.js", Serve("live.js"));
        return scripts;
    }

    private static RequestDelegate Serve(string name)
    {
        using var resource = typeof(ScriptEndpoints).Assembly.GetManifestResourceStream(name)!;
        var content = new byte[resource.Length];
        resource.ReadExactly(content);
        var tag = new EntityTagHeaderValue($"\"{Convert.ToHexString(SHA256.HashData(content), 0, 16)}\"");
        var script = Results.Bytes(content, "text/javascript; charset=utf-8", entityTag: tag);
        return http =>
        {
            // A browser checks the tag on each use, so it gets the new script after an upgrade.
            http.Response.Headers.CacheControl = "no-cache";
            return script.ExecuteAsync(http);
        };
    }
}
