using System.Text.Json;
using ClusterActors.Core.Configuration;
using ClusterActors.Replication.Primaries;
using ClusterActors.Store.Files;

namespace ClusterActors.Backup.LocalStores;

/// <summary>
/// Stores the last known addresses of the other workers in <c>neighbours.json</c>, so that a restarted primary finds its
/// replicas without a leader. If the file is lost, the leader supplies the addresses.
/// </summary>
internal sealed class BackupPeersFile(string directory)
{
    private const string Name = "neighbours.json";
    private const int MaxBytes = 256 * 1024;

    private sealed record PeerList(IReadOnlyList<BackupPeer> Peers);

    private readonly DurableFile _file = new(Path.Combine(directory, Name), MaxBytes);

    /// <summary>Returns no peers if the file is missing or damaged.</summary>
    public IReadOnlyList<BackupPeer> Load() => SealedJson.Load(_file, Read, Write) is Stored<PeerList>.Found found ? found.Value.Peers : [];

    /// <exception cref="IOException">The write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Save(IReadOnlyList<BackupPeer> peers) => _file.Write(Write(new PeerList(peers)));

    private static byte[] Write(PeerList list) => SealedJson.Write(json =>
    {
        json.WriteStartArray("workers");
        foreach (var peer in list.Peers)
        {
            json.WriteStartObject();
            json.WriteString("node", peer.Node);
            json.WriteString("address", peer.Address.ToString());
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    private static PeerList Read(JsonElement root) => new([.. root.List("workers").Select(worker => new BackupPeer(
        worker.Text("node"),
        HostAndPort.TryParse(worker.Text("address"), out var address) ? address : throw new FormatException("address must be host:port")))]);
}
