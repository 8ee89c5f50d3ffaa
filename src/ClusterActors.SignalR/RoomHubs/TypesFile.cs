using ClusterActors.Actors;
using ClusterActors.Actors.Hosting;
using ClusterActors.RoomHubs;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Writes the TypeScript types of a hub's offers, at a start in development and for <see cref="EntryProgram.RoomTypesArgument"/>.</summary>
internal static class TypesFile
{
    /// <summary>Updates the file of a hub that is being mapped. If the command line asks for that file, this ends the process.</summary>
    /// <param name="file">The path, relative to the content root.</param>
    /// <param name="offers">The hub's offers.</param>
    /// <param name="services">The application's services.</param>
    public static void Update(string file, RoomOffers offers, IServiceProvider services)
    {
        var host = services.GetRequiredService<IHostEnvironment>();
        var requested = services.GetRequiredService<EntryProgram>().RoomTypesFile;
        if (requested is null ? !host.IsDevelopment() : requested.Length > 0 && requested != file)
            return;
        var path = Path.GetFullPath(file, host.ContentRootPath);
        if (requested is not null)
        {
            Console.WriteLine(Write(path, offers.ToTypeScript()) ? $"Wrote {path}" : $"{path} is up to date.");

            // The rest of the program may need a database, a store or a port.
            Environment.Exit(0);
        }

        var log = services.GetRequiredService<ILogger<RoomHub>>();
        try
        {
            if (Write(path, offers.ToTypeScript()))
                log.LogInformation("Wrote the types of the offered rooms to {Path}", path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.LogWarning("Cannot write the types of the offered rooms to {Path}, so that file may be out of date: {Reason}", path, failure.Message);
        }
    }

    /// <summary>Fails the start if the command line has asked for a file. Call it when all hubs are mapped.</summary>
    /// <exception cref="StartupException">No hub has that file, because that hub would have ended the process.</exception>
    public static void CheckNotRequested(IServiceProvider services)
    {
        if (services.GetRequiredService<EntryProgram>().RoomTypesFile is not { } requested)
            return;
        var file = requested.Length > 0 ? $"the typesFile \"{requested}\". Spell it as in the code" : "a typesFile. Pass one to it";
        throw new StartupException($"{EntryProgram.RoomTypesArgument} has written nothing, because no call of MapRoomHub has {file}.");
    }

    /// <returns>Whether the file has differed.</returns>
    private static bool Write(string path, string types)
    {
        // Git may have changed the line endings.
        var existing = File.Exists(path) ? File.ReadAllText(path).ReplaceLineEndings("\n") : "";
        if (existing == types)
            return false;
        if (existing.Length > 0 && !existing.Contains(TypeScriptPrinter.Header, StringComparison.Ordinal))
            throw new InvalidOperationException($"MapRoomHub has not generated the file {path}, and does not replace it. Pass another typesFile.");

        // Several instances can start together, and none may see half a file.
        var draft = $"{path}.{Guid.NewGuid():N}.tmp";
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        try
        {
            File.WriteAllText(draft, types);
            File.Move(draft, path, overwrite: true);
        }
        finally
        {
            File.Delete(draft);
        }

        return true;
    }
}
