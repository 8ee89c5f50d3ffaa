using System.Reflection;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Backup.Handler;
using ClusterActors.Worker;

namespace ClusterActors.Actors.Hosting;

/// <summary>Finds the handler that <c>worker.handler</c> names.</summary>
internal static class BusinessHandlers
{
    /// <summary>Creates a built-in handler, or a custom one from its type name.</summary>
    /// <param name="name">
    /// <c>data</c>, <c>chat</c>, <c>echo</c>, <c>broadcast</c>; <c>Namespace.Type, Assembly</c> for an assembly beside the program; or
    /// <c>Namespace.Type, path/to/Assembly.dll</c>.
    /// </param>
    /// <param name="origins">The stores that the <c>data</c> handler serves.</param>
    /// <exception cref="ArgumentException">The handler was not found or cannot be created.</exception>
    public static IBusinessHandler Create(string name, IDataOrigins origins) => name switch
    {
        "data" => new DataHandler(origins),
        "store" => throw InvalidHandler(name, "it needs a running node; set worker.handler instead of creating it"),
        "chat" => new ChatHandler(TimeProvider.System),
        "echo" => new EchoHandler(),
        "broadcast" => new BroadcastHandler(),
        _ => Load(name),
    };

    /// <summary>Whether a name is that of a built-in handler.</summary>
    internal static bool IsBuiltIn(string name) => name is "data" or "store" or "chat" or "echo" or "broadcast";

    /// <summary>Returns the handler's type if all its constructors need services; otherwise null.</summary>
    /// <param name="name">As for <see cref="Create"/>.</param>
    /// <exception cref="ArgumentException">There is no such handler, or the type of a constructor's parameter cannot be loaded.</exception>
    internal static Type? FindWithServices(string name)
    {
        if (IsBuiltIn(name) || Find(name) is not { IsAbstract: false } type || !typeof(IBusinessHandler).IsAssignableFrom(type))
            return null;
        try
        {
            return type.GetConstructor([]) is null && type.GetConstructors().Length > 0 ? type : null;
        }
        catch (IOException failure) when (HandlerLoadContext.ExplainMissingAssembly(failure) is { } missing)
        {
            // The search for a constructor loads the types of the parameters.
            throw new ArgumentException($"worker.handler = \"{name}\": {missing}", failure);
        }
    }

    private static IBusinessHandler Load(string name)
    {
        var type = Find(name);
        if (!typeof(IBusinessHandler).IsAssignableFrom(type))
            throw InvalidHandler(name, "it does not implement IBusinessHandler");
        try
        {
            return (IBusinessHandler)Activator.CreateInstance(type)!;
        }
        catch (Exception failure) when (failure is MissingMethodException or MemberAccessException or TargetInvocationException)
        {
            var cause = failure.InnerException ?? failure;
            throw InvalidHandler(name, $"it cannot be created: {HandlerLoadContext.ExplainMissingAssembly(cause) ?? cause.Message}");
        }
    }

    private static Type Find(string name)
    {
        var comma = name.IndexOf(',', StringComparison.Ordinal);
        var (type, assembly) = comma < 0 ? (name, "") : (name[..comma].Trim(), name[(comma + 1)..].Trim());
        return Find(name, type, assembly, out var why) ?? throw InvalidHandler(name, $"no such type was found; {DescribeSearch(type, assembly)}{why}");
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
        catch (Exception failure)
            when (failure is ArgumentException or TypeLoadException or IOException or BadImageFormatException or UnauthorizedAccessException)
        {
            // A malformed type name or a broken assembly throws despite throwOnError: false.
            var isMissing = failure is FileNotFoundException or DirectoryNotFoundException || (failure as TypeLoadException)?.TypeName == type;
            why = isMissing ? null : $" ({failure.Message})";
            return null;
        }
    }

    private static bool IsPath(string assembly) => assembly.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);

    private static string DescribeSearch(string type, string assembly)
    {
        if (assembly.Length == 0)
            return $"looked for {type} only in this program, because no assembly follows the type name";
        var file = IsPath(assembly)
            ? Path.GetFullPath(assembly)
            : Path.Combine(AppContext.BaseDirectory, $"{assembly.Split(',')[0]}.dll");
        return $"looked for {type} in {file}, {(File.Exists(file) ? "which has no such type" : "which does not exist")}";
    }

    private static ArgumentException InvalidHandler(string name, string why) =>
        new(
            $"worker.handler = \"{name}\": {why}; use data, store, chat, echo, broadcast, or the name of a class that implements "
                + "IAsyncBusinessHandler or IBusinessHandler, such as \"Shop.Orders, Shop\" or \"Shop.Orders, path/to/Shop.dll\"");
}

/// <summary>Sends every message to all clients of the worker, the sender included (PROTOCOL.md section 8): handler <c>broadcast</c>.</summary>
internal sealed class BroadcastHandler : IBusinessHandler
{
    private IBusinessHost? _host;

    /// <inheritdoc/>
    public bool NeverBlocks => true;

    /// <inheritdoc/>
    public void Start(IBusinessHost host) => _host = host;

    /// <inheritdoc/>
    public void OnMessage(IClient client, in ClientMessage message) => _host!.SendToAll(message.Kind, message.Payload);
}

/// <summary>Returns every message unchanged (PROTOCOL.md section 8): handler <c>echo</c>.</summary>
internal sealed class EchoHandler : IBusinessHandler
{
    /// <inheritdoc/>
    public bool NeverBlocks => true;

    /// <inheritdoc/>
    public void OnMessage(IClient client, in ClientMessage message) => client.Send(message.Kind, message.Payload);
}
