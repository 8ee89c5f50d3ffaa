namespace ClusterActors.Actors.Tests.Gateway.Clients;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class EchoOnThreadsSpecs() : EchoSpecs("threads");
