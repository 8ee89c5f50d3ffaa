using Akka.Actor;

namespace ClusterActors.Transport;

/// <summary>Says on the event stream whether a node can work without an actor. The node ends when a vital one has stopped.</summary>
internal sealed record VitalMark(IActorRef Actor, bool IsVital) : INoSerializationVerificationNeeded;
