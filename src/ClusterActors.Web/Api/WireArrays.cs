using System.ComponentModel;

namespace ClusterActors.Web.Api;

/// <summary>
/// Describes each <see cref="Client.WireArray"/> for the OpenAPI document, by the name of its field. The protocol layer writes
/// these arrays, so the records below are never serialized. A test validates its output against them.
/// </summary>
internal sealed record WireArrays(
    ServerJson[] Nodes, VoterJson[] Voters, EventJson[] Events, OriginJson[] Origins, ClientJson[] Clients, CandidateJson[] Explain,
    StoreJson[] Partitions, StoreJson[] LocalStores, DataWorkerJson[] Workers);

[Description("A server and its latest report. See PROTOCOL.md sections 4.1 and 4.3.")]
internal sealed record ServerJson(
    string Node, [OneOf("up, late, unreachable, draining or gone")] string State, string Ip, int ClustersPort, int Role, long LastReport,
    int? OutstandingLeases, string? Member, bool? Left, string[]? Notes, int CoreCount, int ReaderWriterCount, int WorkerCount, int ClientCount,
    int ClustersCount, int Port, int LocalCount, string? Version, long? Epoch, double? CpuUsage, double? ProcessCpuUsage,
    long? MemoryTotal, long? MemoryUsed, long? ProcessMemory, int? MaxClientCount, long? ClientTotal, long? MessageTotal,
    int? AcceptorCount, int[]? Ports, string[]? Urls, int? QueueLength, int Draining, int? Decommissioned, string[]? Leases, OriginJson[]? Origins,
    ReportedEventJson[]? Events, int? Movable, int? Moving, int? NotReady, int? LastResort, int? Starting, int? Hosted, string? Release,
    string? HandlerVersion, long? Uptime, long? FailureTotal, long? HandlerSamples, long? HandlerTime, long? FreeBytes, string? Impaired, string? Dashboard);

[Description("The result of a command, as its worker reported it. See PROTOCOL.md section 4.1.")]
internal sealed record ReportedEventJson(string Kind, string Text, string? By);

[Description("A voter in leader elections. See PROTOCOL.md section 4.3.")]
internal sealed record VoterJson(
    string Address, string? Node, int? Role, bool Linked, long? Seen, long? Promised, bool? Admitted, long? Silent, long? Lease,
    string? Holder, long? Epoch, string? Release, long? Uptime, string? Dashboard,
    double? CpuUsage, double? ProcessCpuUsage, long? MemoryTotal, long? MemoryUsed, long? ProcessMemory);

[Description("An event of the fleet. The time is Unix time in milliseconds. See PROTOCOL.md section 4.3.")]
internal sealed record EventJson(long Time, string Kind, string Node, string Text, string? By);

[Description("A local store. Its owner is the primary, and its copies are the replicas. See PROTOCOL.md section 4.1.")]
internal sealed record OriginJson(
    string Origin, string State, string? Why, string? Owner, string? Acks, int Wanted, long? Sequence, long? Committed, long? Scrubbed,
    int? Repaired, long? Done, long? Of, bool? Custody, ReplicaJson[]? Copies);

[Description("A partition or a local store, as the leader sees it. See PROTOCOL.md section 4.15.")]
internal sealed record StoreJson(
    string Name, string State, bool Served, string? Primary, bool? Custody, string? Acks, int Needed, int Wanted, long? Sequence,
    long? Scrubbed, int? Repaired, long? Done, ReplicaJson[] Replicas, string? Move, string? Problem, string? Action);

[Description("A worker that the leader knows or that holds data. See PROTOCOL.md section 4.15.")]
internal sealed record DataWorkerJson(string Node, string? Address, bool Live, bool Leaving, long? FreeBytes);

[Description("A replica of a partition or local store. See PROTOCOL.md section 4.1.")]
internal sealed record ReplicaJson(string Node, bool Counts, bool There, long Behind, long BehindMs);

[Description("A connected client. See PROTOCOL.md section 4.12.")]
internal sealed record ClientJson(long Id, string Address, string? User, int Port, long Since, bool WebSocket, bool Tls);

[Description("A worker, and why it was or was not chosen. See PROTOCOL.md section 4.2.")]
internal sealed record CandidateJson(string Node, string State, double? Load, double? CpuUsage, int Leases, bool Chosen, string Reason);
