var builder = DistributedApplication.CreateBuilder(args);

// Replicas can get other ports, and so other node ids, in the next run. Each run is therefore a new fleet with its own data.
// The nodes stop after this program does, so the next run deletes that data.
var runs = Path.Combine(builder.AppHostDirectory, "obj", "fleet");
if (Directory.Exists(runs))
    Directory.Delete(runs, recursive: true);
var data = Path.Combine(runs, Path.GetRandomFileName());

// Replicas share one configuration, so none of them can have the known address that a manager needs.
var manager = builder.AddProject<Projects.ClusterActors_Node>("manager")
    .WithEndpoint(name: "cluster", isProxied: false, env: "ClusterActors__clustersPort")
    .WithHttpEndpoint(name: "dashboard", isProxied: false, env: "ClusterActors__http__port")
    .WithArgs("run", "--env", "--set", "node=manager", "--set", "clustersRole=2", "--set", "port=[0]", "--set", "akkaPort=0")
    .WithEnvironment("ClusterActors__dataDirectory", data)
    .WithHttpHealthCheck("/readyz", endpointName: "dashboard");
var managers = ReferenceExpression.Create($"127.0.0.1:{manager.GetEndpoint("cluster").Property(EndpointProperty.TargetPort)}");
manager.WithEnvironment("ClusterActors__clustersServer", managers);

// Aspire gives each replica its own port for an endpoint. The default node id, <machine>-<clustersPort>, is then unique too.
builder.AddProject<Projects.Chat>("chat")
    .WithReplicas(3)
    .WithEndpoint(name: "cluster", env: "ClusterActors__clustersPort")
    .WithEnvironment("ClusterActors__akkaPort", "0")
    .WithEnvironment("ClusterActors__clustersRole", "1")
    .WithEnvironment("ClusterActors__clustersServer", managers)
    .WithEnvironment("ClusterActors__dataDirectory", data)
    .WaitFor(manager);

builder.Build().Run();
