using System.Security.Cryptography;
using ClusterActors.Rooms;

namespace ClusterActors.LifeApp;

public sealed record Document(string Text = "");

/// <summary>Returns the text, and creates it first if there is none.</summary>
public sealed record OpenDocument : IRoomCall<string>;

/// <summary>Returns the text, and the id of the process that has read it.</summary>
public sealed record CopyDocument : IRoomCall<DocumentCopy>;

public sealed record DocumentCopy(string Text, int Process);

[Room("document")]
public sealed class DocumentRoom : Room<Document>
{
    public const int Bytes = 50_000;

    public string Handle(OpenDocument call)
    {
        if (State.Text.Length == 0)
            Save(new Document(RandomNumberGenerator.GetHexString(Bytes)));
        return State.Text;
    }

    public DocumentCopy Handle(CopyDocument call) => new(State.Text, Environment.ProcessId);

    protected override Document Initial() => new();
}

/// <summary>Rooms with a large state, which the handler and the hub share.</summary>
public sealed class Documents(IFleetStore store, IRooms rooms)
{
    /// <summary>Runs <c>read NAME</c>, which returns <c>ok LENGTH</c>, or <c>version NAME</c>, which returns <c>ok VERSION</c>.</summary>
    /// <remarks>The version is that of the room's record in the embedded store. Any write changes it. <c>read COUNT NAME...</c> reads each
    /// document that often at once, and returns <c>ok</c> with the number of reads that ran in another process than the first.</remarks>
    public async Task<string> RunAsync(string[] words)
    {
        try
        {
            if (words is ["read", var count, _, ..])
                return $"ok {await CountMovedReadsAsync(words[2..], int.Parse(count, null))}";
            if (words[0] == "read")
                return $"ok {(await rooms.Get<DocumentRoom>(words[1]).CallAsync(new OpenDocument())).Length}";
            return await store.WithReservedKeys().GetAsync($"$rooms/state/document/{words[1]}") is { } entry
                ? $"ok {entry.Version}"
                : "failed There is no record.";
        }
        catch (Exception failure) when (failure is RoomException or FleetStoreException)
        {
            return $"failed {failure.Message}";
        }
    }

    // The documents take turns, so that the first read of each is early.
    private async Task<int> CountMovedReadsAsync(string[] names, int times)
    {
        var copies = await Task.WhenAll(
            Enumerable.Range(0, times).SelectMany(_ => names).Select(name => rooms.Get<DocumentRoom>(name).CallAsync(new CopyDocument())));
        return copies.Where((copy, index) => copy.Process != copies[index % names.Length].Process).Count();
    }
}
