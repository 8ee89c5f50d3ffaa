namespace ClusterActors.Protocol.Messages;

/// <summary>The role numbers in reports and views.</summary>
internal static class ServerRole
{
    public const int Worker = 1;
    public const int Manager = 2;
    public const int Both = Worker | Manager;

    public static bool IsWorker(int role) => (role & Worker) != 0;

    public static bool IsManager(int role) => (role & Manager) != 0;
}
