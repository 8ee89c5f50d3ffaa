using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ClusterActors.Membership;

/// <summary>
/// Replaces the serializers of Akka.NET that create any type or actor that a peer names, and so let the peer run code. The
/// node's own messages have serializers of their own. Only users' actors may depend on the replaced ones.
/// </summary>
/// <param name="system">The membership system.</param>
/// <param name="config">Has the <c>identifier</c> of the replaced serializer.</param>
internal sealed class RefusingSerializer(ExtendedActorSystem system, Config config) : SerializerWithStringManifest(system)
{
    /// <inheritdoc/>
    public override int Identifier { get; } = config.GetInt("identifier");

    /// <summary>The settings that replace JSON with type names, Protobuf by type name, and remote deployment.</summary>
    public static Config Settings() => ConfigurationFactory.ParseString($$"""
        akka.actor {
          serializers { json = "{{Name}}", proto = "{{Name}}", daemon-create = "{{Name}}" }
          serialization-settings { json.identifier = 1, proto.identifier = 2, daemon-create.identifier = 3 }
        }
        """);

    private static string Name => $"{typeof(RefusingSerializer).FullName}, ClusterActors.Membership";

    /// <inheritdoc/>
    public override string Manifest(object o) => "";

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) =>
        throw new SerializationException($"Cannot send a {obj.GetType().Name} to another member, because it has no serializer of its own.");

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest) => throw new SerializationException(
        $"Refused a message on the Akka port that names the types to create (serializer {Identifier}). Only a node that calls AddFleetActors accepts those.");
}
