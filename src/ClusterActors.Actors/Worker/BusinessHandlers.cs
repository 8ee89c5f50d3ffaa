using System.Collections.Immutable;
using System.Net;
using System.Reflection;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker.Chat;

namespace ClusterActors.Actors.Worker;

/// <summary>Finds the handler that <c>worker.handler</c> names.</summary>
public static class BusinessHandlers
{
    /// <summary>Creates a built-in handler, or one of the user's by the name of its type.</summary>
    /// <param name="name">
    /// <c>data</c>, <c>chat</c>, <c>echo</c>, <c>broadcast</c>; <c>Namespace.Type, Assembly</c> for an assembly beside the program; or <c>Namespace.Type, path/to/Assembly.dll</c>.
    /// </param>
    /// <param name="origins">What handler <c>data</c> serves.</param>
    /// <exception cref="ArgumentException">There is no such handler, or it cannot be created; the message says what was looked for, and what would be right.</exception>
    public static IBusinessHandler Create(string name, IDataOrigins origins) => name switch
    {
        "data" => new DataHandler(origins),
        "chat" => new ChatHandler(TimeProvider.System),
        "echo" => new EchoHandler(),
        "broadcast" => new BroadcastHandler(),
        _ => Load(name),
    };

    /// <summary>Whether a name is that of a built-in handler.</summary>
    internal static bool IsBuiltIn(string name) => name is "data" or "chat" or "echo" or "broadcast";

    /// <summary>The type of a handler that can be created only with services, because each of its constructors asks for some; null for all others.</summary>
    /// <param name="name">As for <see cref="Create"/>.</param>
    /// <exception cref="ArgumentException">There is no such handler.</exception>
    internal static Type? FindWithServices(string name) =>
        !IsBuiltIn(name)
        && Find(name) is { IsAbstract: false } type
        && typeof(IBusinessHandler).IsAssignableFrom(type)
        && type.GetConstructor([]) is null
        && type.GetConstructors().Length > 0
            ? type
            : null;

    private static IBusinessHandler Load(string name)
    {
        var type = Find(name);
        if (!typeof(IBusinessHandler).IsAssignableFrom(type))
            throw Wrong(name, "it does not implement IBusinessHandler");
        try
        {
            return (IBusinessHandler)Activator.CreateInstance(type)!;
        }
        catch (Exception failure) when (failure is MissingMethodException or MemberAccessException or TargetInvocationException)
        {
            var cause = failure.InnerException ?? failure;
            throw Wrong(name, $"it cannot be created: {HandlerLoadContext.ExplainMissingAssembly(cause) ?? cause.Message}");
        }
    }

    private static Type Find(string name)
    {
        var comma = name.IndexOf(',', StringComparison.Ordinal);
        var (type, assembly) = comma < 0 ? (name, "") : (name[..comma].Trim(), name[(comma + 1)..].Trim());
        return Find(name, type, assembly, out var why) ?? throw Wrong(name, $"no such type was found; {LookedFor(type, assembly)}{why}");
    }

    private static Type? Find(string name, string type, string assembly, out string? why)
    {
        why = null;
        try
        {
            return IsPath(assembly)
                ? HandlerLoadContext.LoadFile(assembly).GetType(type, throwOnError: true)
                : HandlerLoadContext.FindType(name);
        }
        catch (IOException failure) when (IsPath(assembly) && HandlerLoadContext.ExplainMissingAssembly(failure) is { } missing)
        {
            throw new ArgumentException($"worker.handler = \"{name}\": {missing}", failure);
        }
        catch (Exception failure) when (failure is ArgumentException or TypeLoadException or IOException or BadImageFormatException or UnauthorizedAccessException)
        {
            // What cannot even be read as the name of a type, or leads to a broken assembly, is thrown all the same.
            var isMissing = failure is FileNotFoundException or DirectoryNotFoundException || (failure as TypeLoadException)?.TypeName == type;
            why = isMissing ? null : $" ({failure.Message})";
            return null;
        }
    }

    private static bool IsPath(string assembly) => assembly.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);

    private static string LookedFor(string type, string assembly)
    {
        if (assembly.Length == 0)
            return $"looked for {type} in this program alone, since no assembly is named behind a comma";
        var file = IsPath(assembly)
            ? Path.GetFullPath(assembly)
            : Path.Combine(AppContext.BaseDirectory, $"{assembly.Split(',')[0]}.dll");
        return $"looked for {type} in {file}, {(File.Exists(file) ? "which has none" : "which is not there")}";
    }

    private static ArgumentException Wrong(string name, string why) =>
        new($"worker.handler = \"{name}\": {why}; allowed are data, chat, echo, broadcast, and the name of a class that implements IAsyncBusinessHandler or IBusinessHandler, as \"Shop.Orders, Shop\" or \"Shop.Orders, path/to/Shop.dll\"");
}

/// <summary>Sends every message to all clients of the worker, the sender included (PROTOCOL.md section 8): handler <c>broadcast</c>.</summary>
public sealed class BroadcastHandler : IBusinessHandler
{
    private IBusinessHost? _host;

    /// <inheritdoc/>
    public bool NeverBlocks => true;

    /// <inheritdoc/>
    public void Start(IBusinessHost host) => _host = host;

    /// <inheritdoc/>
    public void OnMessage(IClient client, in ClientMessage message) => _host!.SendToAll(message.Kind, message.Payload);
}

/// <summary>Returns every message as it came (PROTOCOL.md section 8): handler <c>echo</c>.</summary>
public sealed class EchoHandler : IBusinessHandler
{
    /// <inheritdoc/>
    public bool NeverBlocks => true;

    /// <inheritdoc/>
    public void OnMessage(IClient client, in ClientMessage message) => client.Send(message.Kind, message.Payload);
}

/// <summary>Logs what business code throws, and counts it. Safe to share.</summary>
/// <param name="log">Takes it.</param>
/// <param name="handler">Name of the handler's type.</param>
internal sealed class BusinessFailures(ILoggingAdapter log, string handler)
{
    // Types of exceptions that are told apart; all others are counted together, by the word that OpenTelemetry has for them.
    private const int MostTypes = 20;
    private const string Others = "_OTHER";

    private ImmutableDictionary<string, long> _byType = ImmutableDictionary.Create<string, long>(StringComparer.Ordinal);
    private long _count;
    private int _hasHeldLoop;

    /// <summary>Name of the handler's type.</summary>
    public string Handler => handler;

    /// <summary>How often business code has failed since the start, by the type of the exception.</summary>
    public ImmutableDictionary<string, long> ByType => Volatile.Read(ref _byType);

    /// <summary>How often business code has failed since the start.</summary>
    public long Count => Interlocked.Read(ref _count);

    /// <summary>It failed for a client, who is closed for it.</summary>
    public void Client(Exception failure, long client, IPEndPoint remote) => log.Error(
        failure, "Business code failed for client {Client} from {Remote}: the client is closed ({Handler}, failure {Count} since the start)",
        client, remote, handler, CountOne(failure));

    /// <summary>It failed when a client had gone.</summary>
    public void GoneClient(Exception failure, long client) => log.Error(
        failure, "Business code failed when client {Client} had gone ({Handler}, failure {Count} since the start)",
        client, handler, CountOne(failure));

    /// <summary>A scoped service failed when it was disposed after a call.</summary>
    public void Disposal(Exception failure, long client) => log.Error(
        failure, "A scoped service failed when it was disposed after a call for client {Client} ({Handler}, failure {Count} since the start)",
        client, handler, CountOne(failure));

    /// <summary>It failed at the end of a round of a reader-writer loop.</summary>
    public void Round(Exception failure) => log.Error(
        failure, "Business code failed at the end of a round; clients may wait for what it had gathered ({Handler}, failure {Count} since the start)",
        handler, CountOne(failure));

    /// <summary>It failed for content of another server.</summary>
    public void Exchange(Exception failure, string from) => log.Error(
        failure, "Business code failed for an exchange with {From} ({Handler}, failure {Count} since the start)",
        from, handler, CountOne(failure));

    /// <summary>It runs on a reader-writer and has held it for long. Said once: it will happen again.</summary>
    public void HeldLoop(TimeSpan time)
    {
        if (Interlocked.Exchange(ref _hasHeldLoop, 1) == 0)
            log.Warning(
                "Business code held a reader-writer for {Milliseconds} ms, while the other clients there waited: have it await what takes long, or run on worker threads with worker.execution = threads ({Handler}; this is said once)",
                (long)time.TotalMilliseconds, handler);
    }

    private long CountOne(Exception failure)
    {
        var type = failure.GetType().FullName!;
        ImmutableInterlocked.Update(
            ref _byType,
            static (types, type) =>
            {
                var counted = types.Count < MostTypes || types.ContainsKey(type) ? type : Others;
                return types.SetItem(counted, types.GetValueOrDefault(counted) + 1);
            },
            type);
        return Interlocked.Increment(ref _count);
    }
}
