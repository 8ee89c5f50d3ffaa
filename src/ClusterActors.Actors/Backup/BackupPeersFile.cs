using System.Collections.Immutable;
using System.Text.Json;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Manager;
using ClusterActors.Store.Files;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// Where other workers were last, in <c>peers.json</c>: after a restart the copies are found without management authority. It may be lost; then they are
/// found with it.
/// </summary>
internal sealed class BackupPeersFile(string directory)
{
    private const string Name = "neighbours.json";
    private const int MaxBytes = 256 * 1024;

    private sealed record Kept(IReadOnlyList<BackupPeer> Peers);

    private readonly DurableFile _file = new(Path.Combine(directory, Name), MaxBytes);

    /// <summary>Reads it; none when it is not there or cannot be believed.</summary>
    public IReadOnlyList<BackupPeer> Load() => SealedJson.Load(_file, Read, Write) is Stored<Kept>.Found found ? found.Value.Peers : [];

    /// <summary>Writes it.</summary>
    /// <exception cref="IOException">It could not be written.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be written.</exception>
    public void Save(IReadOnlyList<BackupPeer> peers) => _file.Write(Write(new Kept(peers)));

    private static byte[] Write(Kept kept) => SealedJson.Write(json =>
    {
        json.WriteStartArray("workers");
        foreach (var peer in kept.Peers)
        {
            json.WriteStartObject();
            json.WriteString("node", peer.Node);
            json.WriteString("address", peer.Address.ToString());
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    private static Kept Read(JsonElement root) => new([.. root.List("workers").Select(worker => new BackupPeer(
        worker.Text("node"),
        HostAndPort.TryParse(worker.Text("address"), out var address) ? address : throw new FormatException("address must be host:port")))]);
}

/// <summary>Another worker, which could hold a copy.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="Address">Its cluster port.</param>
internal sealed record BackupPeer(string Node, HostAndPort Address);

/// <summary>In which order workers are chosen for the copies of an origin.</summary>
internal static class BackupPeerOrder
{
    /// <summary>
    /// By rendezvous hashing, so that the origins of a fleet are spread over it and few copies move when a worker comes or goes; those on other machines first,
    /// since two processes of one machine die together.
    /// </summary>
    /// <param name="origin">The origin.</param>
    /// <param name="host">The host of its owner.</param>
    /// <param name="peers">The workers.</param>
    /// <param name="holders">Workers that already have the data, best first. They come before other workers, but not before other machines.</param>
    public static ImmutableArray<string> Of(string origin, string host, IEnumerable<BackupPeer> peers, ImmutableArray<string> holders)
    {
        var key = Rendezvous.Hash(origin);
        return
        [
            .. from peer in peers
               let holderRank = holders.IndexOf(peer.Node)
               orderby peer.Address.Host == host, holderRank < 0, holderRank, Rendezvous.Score(key, Rendezvous.Hash(peer.Node)) descending
               select peer.Node,
        ];
    }
}
