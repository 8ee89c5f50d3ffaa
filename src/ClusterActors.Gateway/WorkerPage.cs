using System.Buffers;
using System.Text;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Gateway;

/// <summary>The page and script that a worker's client port serves (PROTOCOL.md section 7).</summary>
/// <param name="page">The page, in UTF-8; <c>{managers}</c> in it becomes <paramref name="managers"/>.</param>
/// <param name="managers">The managers that the page asks for another worker.</param>
internal sealed class WorkerPage(byte[] page, IReadOnlyList<HostAndPort> managers)
{
    private readonly byte[] _page = Encoding.UTF8.GetBytes(
        Encoding.UTF8.GetString(page).Replace("{managers}", string.Join(' ', managers), StringComparison.Ordinal));

    private readonly byte[] _script = Resource("clusteractors.js");

    /// <summary>The page that <c>worker.page</c> names; <see langword="null"/> where there is none.</summary>
    public static WorkerPage? Of(WorkerSettings settings) =>
        settings.PageFile is { } file ? new WorkerPage(file.Length == 0 ? Resource("chat.html") : File.ReadAllBytes(file), settings.PageManagers) : null;

    /// <summary>Where browsers find the page of a node; <see langword="null"/> where it has none.</summary>
    public static string? AddressOf(NodeSettings settings, OpenPorts ports)
    {
        if (settings is not { RunsWorker: true, Worker.Page: true } || ports.BusinessPorts.IsEmpty)
            return null;
        var port = ports.BusinessPorts[0];
        var forClients = PublicAddress.Of(settings)([port]) is [var url] ? url : $"ws://{new HostAndPort(settings.Host, port)}/";
        return $"http{forClients["ws".Length..]}";
    }

    /// <summary>Writes the file at the requested path. Returns false if there is none.</summary>
    public bool TryWrite(PlainRequest request, IBufferWriter<byte> output)
    {
        if (request.Path == "/")
            WebSocketWriter.WriteFile(output, "text/html; charset=utf-8", _page, request.IsHead);
        else if (request.Path == "/clusteractors.js")
            WebSocketWriter.WriteFile(output, "text/javascript; charset=utf-8", _script, request.IsHead);
        else
            return false;
        return true;
    }

    private static byte[] Resource(string name)
    {
        using var resource = typeof(WorkerPage).Assembly.GetManifestResourceStream($"ClusterActors.{name}")
            ?? throw new InvalidOperationException($"The assembly lacks {name}.");
        var bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        return bytes;
    }
}
