using System.Runtime.CompilerServices;

// Programs that were compiled against version 0.8 look for this type here.
[assembly: TypeForwardedTo(typeof(ClusterActors.Actors.Backup.OriginStatusTable))]
