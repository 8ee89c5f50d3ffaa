using System.IO.Hashing;
using System.Reflection;
using ClusterActors.Web.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Net.Http.Headers;

namespace ClusterActors.Web.Page;

/// <summary>Serves the embedded files of the dashboard. They get all data from the API.</summary>
internal static class PageEndpoints
{
    private const string Prefix = "page/";
    private const string IndexFile = "index.html";

    public static void MapPage(this IEndpointRouteBuilder routes)
    {
        var assembly = typeof(PageEndpoints).Assembly;
        foreach (var resource in assembly.GetManifestResourceNames().Where(name => name.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            var name = resource[Prefix.Length..].Replace('\\', '/');
            routes.MapRead(name == IndexFile ? "/" : $"/{name}", context => WriteAsync(context, assembly, resource));
        }
    }

    private static async Task WriteAsync(HttpContext context, Assembly assembly, string resource)
    {
        await using var file = assembly.GetManifestResourceStream(resource)!;
        var content = new byte[file.Length];
        await file.ReadExactlyAsync(content, context.RequestAborted);

        // The browser must revalidate each time, because the node may have been upgraded.
        var etag = $"\"{XxHash3.HashToUInt64(content):x}\"";
        var response = context.Response;
        response.Headers[HeaderNames.CacheControl] = "no-cache";
        response.Headers[HeaderNames.ETag] = etag;
        if (context.Request.Headers[HeaderNames.IfNoneMatch] == etag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        response.ContentType = TypeOf(Path.GetExtension(resource));
        response.ContentLength = content.Length;
        await response.Body.WriteAsync(content, context.RequestAborted);
    }

    private static string TypeOf(string extension) => extension switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        _ => "text/plain; charset=utf-8",
    };
}
