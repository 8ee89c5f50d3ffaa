using System.Globalization;
using ClusterActors.TestSupport;

namespace ClusterActors.Client.Tests;

/// <summary>Scripts of managers that do their part.</summary>
internal static class Managers
{
    /// <summary>Settings with which a slow handshake causes no second connection, which would use up a script.</summary>
    public static ClientSettings Patient { get; } = new() { HandshakeTimeout = Eventually.Limit };

    /// <summary>Creates a client with the <see cref="Patient"/> settings.</summary>
    public static ManagerClient ClientOf(params ServerAddress[] managers) => new(managers, Patient);

    /// <summary>Answers one allocation with a worker.</summary>
    public static Task Allocate(ScriptedConnection connection, ServerAddress worker) =>
        Reply(connection, Allocation(worker));

    /// <summary>Answers allocations until the close, for a client that reconnects by itself.</summary>
    public static async Task AllocateUntilClosed(ScriptedConnection connection, ServerAddress worker)
    {
        await connection.AcceptAsync();
        try
        {
            while ((await connection.ReadFrameAsync()).First != 0x88)
                await connection.SendTextAsync(Allocation(worker));
            await connection.SendAsync([0x88, 0x00]);
        }
        catch (IOException)
        {
            // A client that is disposed during an allocation drops the connection without a close frame.
        }
    }

    /// <summary>Answers one request with each of these, and then the close.</summary>
    public static async Task Reply(ScriptedConnection connection, params string[] replies)
    {
        await connection.AcceptAsync();
        foreach (var reply in replies)
        {
            await connection.ReadTextAsync();
            await connection.SendTextAsync(reply);
        }

        await connection.FinishAsync();
    }

    private static string Allocation(ServerAddress worker) =>
        string.Create(CultureInfo.InvariantCulture, $"action=1000&ip={worker.Host}&port={worker.Port}&node=alpha&lease=tok_1&expires=10");
}
