using ClusterActors.Actors.Data;
using ClusterActors.ActorTestKit;

namespace ClusterActors.Actors.Tests.Data;

/// <summary>The data of <c>worker-1</c>, and what it has adopted from others, in memory.</summary>
internal sealed class MemoryOrigins(MemoryStore own) : IDataOrigins
{
    private readonly MemoryStore _elsewhere = new()
    {
        ReadRefusal = DataRefusal.NotOwner("worker-9 owns it"),
        WriteRefusal = DataRefusal.NotOwner("worker-9 owns it"),
    };

    /// <summary>The data that began at <c>worker-2</c>.</summary>
    public MemoryStore Adopted { get; } = new();

    public IDataStore Own => own;

    public IDataStore Find(string origin) => origin switch
    {
        "worker-1" => own,
        "worker-2" => Adopted,
        _ => _elsewhere,
    };
}
