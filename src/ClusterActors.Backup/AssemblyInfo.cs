using System.Runtime.CompilerServices;

// Programs that were compiled against version 0.8 look for this type here.
#pragma warning disable RS0016, RS0041 // ClusterActors.Replication lists its members.
[assembly: TypeForwardedTo(typeof(ClusterActors.Actors.Backup.OriginStatusTable))]
