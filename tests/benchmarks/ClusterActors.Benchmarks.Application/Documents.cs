using System.Security.Cryptography;

namespace ClusterActors.Benchmarks.Application;

/// <summary>Large states that visitors read over HTTP, with the same routes on every stack.</summary>
internal static class Documents
{
    public static void Map(WebApplication app, Func<string, Task<string>> read, Func<string, string, Task> write)
    {
        app.MapGet("/documents/{id}", async (string id) => Results.Text(await read(id)));

        // Random text, because PostgreSQL would compress a pattern to almost nothing.
        app.MapPut("/documents/{id}", (string id, int size) => write(id, RandomNumberGenerator.GetHexString(size)));
    }
}
