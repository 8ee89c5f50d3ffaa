using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using ClusterActors.Rooms;

namespace ClusterActors.CrowdedApp;

public sealed record Document(string Text = "");

/// <summary>Saves 100 KB that depend on the room's id and do not compress.</summary>
public sealed record Write : IRoomCall;

/// <summary>Returns whether the room has the text that <see cref="Write"/> saves.</summary>
public sealed record Check : IRoomCall<bool>;

[Room("document")]
public sealed class DocumentRoom : Room<Document>
{
    // It first waits, as for a database, so that it allocates only after many other rooms have started.
    public async Task HandleAsync(Write write, CancellationToken cancel)
    {
        await Task.Delay(50, cancel);
        Save(new Document(TextOf(Id)));
    }

    public bool Handle(Check check) => State.Text == TextOf(Id);

    protected override Document Initial() => new();

    private static string TextOf(string id)
    {
        using var cipher = Aes.Create();
        cipher.Key = SHA256.HashData(Encoding.UTF8.GetBytes(id));
        return Base64Url.EncodeToString(cipher.EncryptCbc(new byte[75_000], new byte[16]));
    }
}
