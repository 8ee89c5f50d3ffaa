using Akka.Configuration;

namespace ClusterActors.Core.Configuration;

/// <summary>The node's defaults for Akka's own configuration. The user's <c>akka</c> section overrides them.</summary>
internal static class AkkaReference
{
    private const string Resource = "ClusterActors.reference-akka.hocon";

    public static Config Read()
    {
        using var resource = typeof(AkkaReference).Assembly.GetManifestResourceStream(Resource)
            ?? throw new InvalidOperationException($"The assembly lacks {Resource}.");
        using var reader = new StreamReader(resource);
        return ConfigurationFactory.ParseString(reader.ReadToEnd());
    }
}
